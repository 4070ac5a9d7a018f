# SPDX-License-Identifier: Apache-2.0
"""Uses the packages as a user would: installs them into a new Maven repository, builds a project that depends on
them, and runs the examples with both deliveries, in the version of Flink that the project chooses.
"""

import os
import pathlib
import shutil
import subprocess
import tempfile

import examples
import maven
import packages

PROJECT = maven.FLINK / "consumer/pom.xml"
INSTALL = "org.apache.maven.plugins:maven-install-plugin:3.2.0:install-file"
RECORDS = examples.SQL_RECORDS


def _new_repository(downloaded: pathlib.Path, repository: pathlib.Path) -> None:
    """Links what is already downloaded. Maven adds the rest here, and never writes to a release that it has."""
    for file in downloaded.rglob("*"):
        if file.suffix in (".jar", ".pom"):
            link = repository / file.relative_to(downloaded)
            link.parent.mkdir(parents=True, exist_ok=True)
            os.symlink(file, link)


def _build(sink: maven.Sink, flink_version: str, folder: pathlib.Path, is_sql: bool) -> str:
    """Returns the class path of the project."""
    project = folder / sink.artifact(is_sql)
    (project / "src/main/java").mkdir(parents=True)
    shutil.copy(PROJECT, project)
    shutil.copy(examples.EXAMPLES / ("SqlFile.java" if is_sql else "OrdersToTasks.java"), project / "src/main/java")
    jar, pom, repository = folder / "dist" / sink.jar(is_sql).name, project / "pom.xml", folder / "repository"
    options = (f"-Dsink.artifact={sink.artifact(is_sql)}", f"-Dsink.version={maven.version()}",
               f"-Dflink.version={flink_version}")
    maven.run_maven(pom, repository, *options, INSTALL, f"-Dfile={jar}", f"-DpomFile={jar.with_suffix('.pom')}")
    maven.run_maven(pom, repository, *options, "compile", maven.BUILD_CLASSPATH, f"-Dmdep.outputFile={project / 'path'}")
    return f"{project / 'target/classes'}:{(project / 'path').read_text()}"


def _run(sink: maven.Sink, classpath: str, is_sql: bool, mode: str) -> int:
    """Returns the number of tasks."""
    with tempfile.TemporaryDirectory() as path, examples.new_server(sink.build / "sluice", pathlib.Path(path)) as server:
        queue = examples.create_paused_queue(server, examples.PLACE)
        program = (["SqlFile", str(examples.sql_statements(server, pathlib.Path(path)))] if is_sql
                   else ["OrdersToTasks", server.address, *examples.PLACE, str(RECORDS)])
        subprocess.run(["java", *examples.JVM_OPTIONS, f"-D{maven.MODE_PROPERTY}={mode}", "-cp", classpath, *program],
                       check=True)
        return examples.count_tasks(server, queue)


def run(sink: maven.Sink, flink_version: str) -> bool:
    """Whether each record became one task in each run."""
    counts = []
    with tempfile.TemporaryDirectory() as path:
        folder = pathlib.Path(path)
        packages.write(sink, folder / "dist")
        _new_repository(sink.repository, folder / "repository")
        for is_sql in (False, True):
            classpath = _build(sink, flink_version, folder, is_sql)
            for mode in ("native", "java"):
                counts.append(_run(sink, classpath, is_sql, mode))
                print(f"{sink.artifact(is_sql)}, Flink {flink_version}, {mode}: {RECORDS} records, {counts[-1]} tasks",
                      flush=True)
    return all(count == RECORDS for count in counts)
