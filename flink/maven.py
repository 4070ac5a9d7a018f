# SPDX-License-Identifier: Apache-2.0
"""Runs Maven. What it downloads and builds stays out of the source tree."""

from __future__ import annotations

import os
import pathlib
import subprocess
import sys

FLINK = pathlib.Path(__file__).resolve().parent
COPY_LIBRARIES = "org.apache.maven.plugins:maven-dependency-plugin:3.8.1:copy-dependencies"
# For a JVM that ends before its optimising compiler would pay.
SHORT_RUN = ("-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1")


def run_maven(pom: pathlib.Path, repository: pathlib.Path, *arguments: str) -> None:
    """Ends this program with Maven's exit code if that is not 0."""
    command = ["mvn", "--batch-mode", "--quiet", "-f", str(pom), f"-Dmaven.repo.local={repository}", *arguments]
    options = " ".join([*SHORT_RUN, os.environ.get("MAVEN_OPTS", "")])
    code = subprocess.run(command, env={**os.environ, "MAVEN_OPTS": options}, check=False).returncode
    if code != 0:
        sys.exit(code)


class Sink:
    """The Maven project of the sink, for one major version of Flink."""

    def __init__(self, flink: str, build: pathlib.Path, repository: pathlib.Path):
        self.flink = flink
        self.build = build
        self.repository = repository
        self.output = build / "flink" / flink
        self._options = [f"-Dsluice.output={self.output}", f"-Dsluice.bridge.folder={build / 'lib/bridge'}",
                         f"-Dsluice.server={build / 'sluice'}"]
        if flink != "2":
            self._options.append(f"-Pflink-{flink}")

    def run(self, *arguments: str, is_offline: bool = True) -> None:
        if is_offline and not self.repository.is_dir():
            sys.exit(f"Apache Flink is not installed in {self.repository}: run tools/bootstrap flink")
        network = ["--offline"] if is_offline else []
        run_maven(FLINK / "pom.xml", self.repository, *network, *self._options, *arguments)

    def jar(self, is_sql: bool) -> pathlib.Path:
        """The newest jar, or that for SQL clients, without building it."""
        jars = [jar for jar in self.output.glob("sluice-flink-*.jar") if jar.name.endswith("-sql.jar") == is_sql]
        return max(jars, key=lambda jar: jar.stat().st_mtime)

    def classpath(self, is_sql: bool) -> str:
        """Builds the jars. The jar and its libraries, with Flink; the jar for SQL clients needs none."""
        listed = self.output / "classpath.txt"
        self.run("package", "-DskipTests", "dependency:build-classpath", f"-Dmdep.outputFile={listed}")
        libraries = [path for path in listed.read_text().split(":") if not is_sql or "/com/google/" not in path]
        return ":".join([str(self.jar(is_sql)), *libraries])
