# SPDX-License-Identifier: Apache-2.0
"""Runs the programs of docs/examples/flink in a mini cluster, and counts the tasks that they create."""

import contextlib
import hashlib
import json
import pathlib
import subprocess
import sys
import tempfile
import urllib.request
from typing import Any
from collections.abc import Iterator

import maven

ROOT = pathlib.Path(__file__).resolve().parents[1]
sys.path.insert(0, str(ROOT / "tests/support"))
from server import Server  # noqa: E402

EXAMPLES = ROOT / "docs/examples/flink"
SQL_ADDRESS, SQL_RECORDS = "127.0.0.1:8085", 1000  # in orders.sql
PLACE = ("demo", "local", "orders")
TOPIC = "orders"
KAFKA = maven.FLINK / "kafka-source/pom.xml"
JVM_OPTIONS = ("-Xmx512m", *maven.SHORT_RUN, "-Dorg.slf4j.simpleLogger.defaultLogLevel=error",
               "-Dorg.slf4j.simpleLogger.log.sluice.flink.delivery=info")


def call(server: Server, method: str, path: str, body: dict[str, Any] | None = None) -> dict[str, Any]:
    request = urllib.request.Request(f"http://{server.address}/v2/{path}", method=method,
                                     data=None if body is None else json.dumps(body).encode(),
                                     headers={"Content-Type": "application/json"})
    with urllib.request.urlopen(request) as response:
        return json.load(response)


def create_paused_queue(server: Server, place: tuple[str, str, str]) -> str:
    """Its tasks wait until they are counted. Returns its path."""
    project, location, name = place
    parent = f"projects/{project}/locations/{location}"
    queue = f"{parent}/queues/{name}"
    call(server, "POST", f"{parent}/queues", {"name": queue})
    call(server, "POST", f"{queue}:pause", {})
    return queue


def count_tasks(server: Server, queue: str) -> int:
    count, token = 0, ""
    while True:
        page = call(server, "GET", f"{queue}/tasks?pageSize=1000&pageToken={token}")
        count += len(page.get("tasks", []))
        token = page.get("nextPageToken", "")
        if not token:
            return count


def run_program(sink: maven.Sink, program: str, classpath: str, *arguments: str) -> None:
    """Compiles and runs a program of the examples."""
    classes = sink.output / "example"
    subprocess.run(["javac", "-cp", classpath, "-d", classes, EXAMPLES / f"{program}.java"], check=True)
    subprocess.run(["java", *JVM_OPTIONS, "-cp", f"{classes}:{classpath}", program, *arguments], check=True)


def sql_statements(server: Server, folder: pathlib.Path) -> pathlib.Path:
    """Writes the example in SQL, with the address of the server."""
    statements = folder / "orders.sql"
    statements.write_text((EXAMPLES / "orders.sql").read_text().replace(SQL_ADDRESS, server.address))
    return statements


class Examples:
    """Each method runs one example, and returns how many records it has read."""

    def __init__(self, sink: maven.Sink, records: int):
        self._sink = sink
        self._records = records

    def stream(self, server: Server, folder: pathlib.Path) -> int:
        run_program(self._sink, "OrdersToTasks", self._sink.classpath(is_sql=False), server.address, *PLACE, str(self._records))
        return self._records

    def sql(self, server: Server, folder: pathlib.Path) -> int:
        """With the jar for SQL clients alone."""
        run_program(self._sink, "SqlFile", self._sink.classpath(is_sql=True), str(sql_statements(server, folder)))
        return SQL_RECORDS

    def kafka(self, server: Server, folder: pathlib.Path) -> int:
        sys.path += map(str, ROOT.glob(".deps/venv/lib/*/site-packages"))  # for the client of Kafka
        from kafka import Brokers, Record
        connector = self._kafka_libraries(f"flink-{self._sink.flink}")
        with Brokers(count=1) as broker:
            broker.create_topic(TOPIC, partitions=2, replicas=1)
            broker.produce(TOPIC, (Record(f'{{"order": {number}}}', partition=number % 2) for number in range(self._records)))
            run_program(self._sink, "KafkaToTasks", f"{self._sink.classpath(is_sql=False)}:{connector}/*", server.address,
                        *PLACE, broker.address, TOPIC)
        return self._records

    def _kafka_libraries(self, profile: str) -> pathlib.Path:
        """Downloads them the first time, and when their versions change."""
        versions = hashlib.sha256(KAFKA.read_bytes()).hexdigest()[:12]
        folder = self._sink.repository.parent / f"kafka-{versions}" / profile
        if not folder.is_dir():
            print(f"installing the libraries for Kafka into {folder}", file=sys.stderr)
            unfinished = folder.with_name(f"{profile}.new")
            maven.run_maven(KAFKA, self._sink.repository, maven.COPY_LIBRARIES, f"-P{profile}",
                            f"-DoutputDirectory={unfinished}")
            unfinished.rename(folder)
        return folder


NAMES = ("stream", "sql", "kafka")


@contextlib.contextmanager
def new_server(binary: pathlib.Path, folder: pathlib.Path) -> Iterator[Server]:
    server = Server(binary, folder / "data").start()
    try:
        yield server
    except BaseException:
        server.kill()  # before its folder is removed
        raise
    server.stop()


def run(name: str, sink: maven.Sink, records: int) -> bool:
    """Whether each record became one task. The last line says how many."""
    with tempfile.TemporaryDirectory() as path, new_server(sink.build / "sluice", pathlib.Path(path)) as server:
        queue = create_paused_queue(server, PLACE)
        read = getattr(Examples(sink, records), name)(server, pathlib.Path(path))
        tasks = count_tasks(server, queue)
    print(f"{read} records, {tasks} tasks")
    return tasks == read
