# SPDX-License-Identifier: Apache-2.0
"""Runs the commands of the quick start in docs/clients/flink.md, in a new folder with the jar and Flink.

Only the addresses of the servers differ from those that a user types.
"""

import os
import pathlib
import re
import shutil
import subprocess
import tempfile

import distribution
import examples
import maven

PAGE = maven.FLINK.parent / "docs/clients/flink.md"
QUEUE = "projects/local/locations/local/queues/orders"
RECORDS = 1000
SECONDS = 300


def commands(address: str) -> str:
    block = re.search(r"## Quick start.*?```sh\n(.*?)```", PAGE.read_text(), re.DOTALL)
    assert block and examples.SQL_ADDRESS in block[1], f"{PAGE} has no commands"
    return block[1].replace(examples.SQL_ADDRESS, address)


def run(sink: maven.Sink) -> bool:
    """Whether the commands succeed and each record is one task."""
    sink.package()
    flink = distribution.install(sink.repository)
    with tempfile.TemporaryDirectory() as path:
        folder = pathlib.Path(path, "fresh")
        folder.mkdir()
        (folder / f"flink-{distribution.version()}").symlink_to(flink)
        shutil.copy(sink.jar(is_sql=True), folder)
        with examples.new_server(sink.build / "sluice", pathlib.Path(path)) as server:
            cluster = distribution.LocalCluster(flink, pathlib.Path(path))
            environment = {**cluster.environment, "SLUICE_SERVER": server.address,
                           "PATH": f"{sink.build}:{os.environ['PATH']}"}
            try:
                code = subprocess.run(["sh", "-e", "-c", commands(server.address)], cwd=folder, env=environment,
                                      timeout=SECONDS, check=False).returncode
            finally:
                cluster.stop()
            tasks = examples.count_tasks(server, QUEUE)
    print(f"{RECORDS} records, {tasks} tasks")
    return code == 0 and tasks == RECORDS
