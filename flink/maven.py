# SPDX-License-Identifier: Apache-2.0
"""Runs Maven. What it downloads and builds stays out of the source tree."""

import os
import pathlib
import shutil
import subprocess
import sys
from xml.etree import ElementTree

import helpers

FLINK = pathlib.Path(__file__).resolve().parent
COPY_LIBRARIES = "org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies"
BUILD_CLASSPATH = "org.apache.maven.plugins:maven-dependency-plugin:3.11.0:build-classpath"
MODE_PROPERTY = "sluice.sink.delivery-mode"
# Folders of the repository with libraries that the SQL jar contains.
BUNDLED = ("com/google/", "io/grpc/", "io/opencensus/", "io/perfmark/", "org/threeten/")
# For a JVM that ends before its optimising compiler would pay.
SHORT_RUN = ("-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1")


def project() -> ElementTree.Element:
    return ElementTree.parse(FLINK / "pom.xml").getroot()


def version() -> str:
    """That of the sink."""
    return project().findtext("version", "")


def run_maven(pom: pathlib.Path, repository: pathlib.Path, *arguments: str) -> None:
    """Ends this program with Maven's exit code if that is not 0."""
    command = ["mvn", "--batch-mode", "--quiet", "-f", str(pom), f"-Dmaven.repo.local={repository}", *arguments]
    options = " ".join([*SHORT_RUN, os.environ.get("MAVEN_OPTS", "")])
    code = subprocess.run(command, env={**os.environ, "MAVEN_OPTS": options}, check=False).returncode
    if code != 0:
        sys.exit(code)


class Sink:
    """The Maven project of the sink, for one major version of Flink.

    The jars get the helpers of `helper_folder`, by default that of the build. Packages are built in a folder of their own.
    """

    def __init__(self, flink: str, build: pathlib.Path, repository: pathlib.Path, *,
                 helper_folder: pathlib.Path | None = None, is_package: bool = False):
        self.flink = flink
        self.build = build
        self.repository = repository
        self.helpers = helpers.of_folder(helper_folder) if helper_folder else helpers.of_build(build)
        self.output = build / "flink" / (f"package-{flink}" if is_package else flink)
        self._options = [f"-Dsluice.output={self.output}", f"-Dsluice.server={build / 'sluice'}"]
        if flink != "2":
            self._options.append(f"-Pflink-{flink}")

    def flink_version(self) -> str:
        """That of the libraries it is compiled with."""
        profile = "" if self.flink == "2" else f"profiles/profile[id='flink-{self.flink}']/"
        return project().findtext(f"{profile}properties/flink.version", "")

    def run(self, *arguments: str, is_offline: bool = True) -> None:
        if is_offline and not self.repository.is_dir():
            sys.exit(f"Apache Flink is not installed in {self.repository}: run tools/bootstrap flink")
        helpers.stage(self.helpers, self.output)
        network = ["--offline"] if is_offline else []
        run_maven(FLINK / "pom.xml", self.repository, *network, *self._options, *arguments)

    def artifact(self, is_sql: bool) -> str:
        """The SQL jar is an artifact of its own, since a classifier would share the dependencies of the other."""
        return f"sluice-flink-{self.flink}{'-sql' if is_sql else ''}"

    def jar(self, is_sql: bool) -> pathlib.Path:
        """The jar, or that for SQL clients, without building it."""
        return self.output / f"{self.artifact(is_sql)}-{version()}.jar"

    def package(self, with_sql: bool = True) -> None:
        """Builds the jars. That for SQL clients takes longer, and is also kept under Maven's name with a classifier."""
        self.run("package", "-Dmaven.test.skip", f"-Dsluice.sql.skip={str(not with_sql).lower()}", BUILD_CLASSPATH,
                 f"-Dmdep.outputFile={self.output / 'classpath.txt'}")
        if with_sql:
            shutil.copy(self.output / f"{self.artifact(is_sql=False)}-{version()}-sql.jar", self.jar(is_sql=True))

    def libraries(self) -> list[pathlib.Path]:
        """Those of the last `package`, with Flink and those of tests."""
        return [pathlib.Path(path) for path in (self.output / "classpath.txt").read_text().split(":")]

    def classpath(self, is_sql: bool) -> str:
        """Builds the jar. The jar and its libraries, with Flink; the jar for SQL clients needs none."""
        self.package(with_sql=is_sql)
        libraries = [path for path in self.libraries()
                     if not is_sql or not str(path.relative_to(self.repository)).startswith(BUNDLED)]
        return ":".join(map(str, [self.jar(is_sql), *libraries]))
