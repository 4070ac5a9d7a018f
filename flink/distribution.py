# SPDX-License-Identifier: Apache-2.0
"""Flink as its users unpack it: programs, configuration and libraries.

Apache publishes the archive on its own servers alone. The same files are in its two packages on PyPI, except one
library, which is on Maven Central.
"""

import os
import pathlib
import re
import shutil
import subprocess
import sys

import maven

sys.path.insert(0, str(maven.FLINK.parent / "tests/support"))
from ports import free_ports  # noqa: E402

PACKAGES = ("apache-flink", "apache-flink-libraries")
# Any will do: nothing of them runs in Python.
WHEELS = ("--only-binary", ":all:", "--platform", "manylinux2014_x86_64", "--python-version", "3.11")
COPY = "org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy"


def version() -> str:
    """That of flink/pom.xml."""
    found = re.search("<flink.version>(.*?)<", (maven.FLINK / "pom.xml").read_text())
    assert found
    return found[1]


def install(repository: pathlib.Path) -> pathlib.Path:
    """Downloads it the first time, 330 MB, beside the repository. Returns its folder."""
    folder = repository.parent / f"flink-{version()}"
    if not folder.is_dir():
        print(f"installing the distribution of Flink into {folder}", file=sys.stderr)
        unfinished = folder.with_name(folder.name + ".new")
        subprocess.run([sys.executable, "-m", "pip", "install", "--quiet", "--disable-pip-version-check", "--no-deps",
                        *WHEELS, "--upgrade", "--target", unfinished,
                        *(f"{package}=={version()}" for package in PACKAGES)], check=True)
        maven.run_maven(maven.FLINK / "kafka-source/pom.xml", repository, COPY,
                        f"-Dartifact=org.apache.flink:flink-sql-gateway:{version()}",
                        f"-DoutputDirectory={unfinished / 'pyflink/opt'}")
        unfinished.rename(folder)
    return folder / "pyflink"


class LocalCluster:
    """A job manager and a task manager, with free ports. Their logs and process ids are in the folder.

    `environment` is for Flink's programs, which start and stop it.
    """

    def __init__(self, flink: pathlib.Path, folder: pathlib.Path, settings: str = ""):
        self._flink = flink
        self.environment = {**os.environ, "HOME": str(folder)}
        for what in ("conf", "log", "pid"):
            (folder / what).mkdir()
            self.environment[f"FLINK_{what.upper()}_DIR"] = str(folder / what)
        shutil.copytree(flink / "conf", folder / "conf", dirs_exist_ok=True)
        manager, web = free_ports(2)
        self.web = f"127.0.0.1:{web}"
        file = folder / "conf/config.yaml"
        text = file.read_text().replace("port: 6123", f"port: {manager}")
        file.write_text(text.replace("\nrest:\n", f"\nrest:\n  port: {web}\n") + settings)

    def run(self, program: str, *arguments: str) -> None:
        subprocess.run([self._flink / "bin" / program, *arguments], env=self.environment, check=True,
                       stdout=subprocess.DEVNULL)

    def stop(self) -> None:
        self.run("stop-cluster.sh")
