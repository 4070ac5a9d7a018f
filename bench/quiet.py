# SPDX-License-Identifier: Apache-2.0
"""The benchmark of bench/run for a quiet server: what one task or message a second costs per day, beside a backlog.

fast_forward.cc skips the time between the flushes of the store. Large compactions are hours apart and differ in size,
so the benchmark goes through a whole day. It then runs for a minute in real time, to measure the log, the CPU time and
the memory.
"""

import base64
import contextlib
import http.client
import json
import os
import pathlib
import shutil
import time
from collections.abc import Callable, Iterator
from typing import Any

from buckets import MockS3
from flows import Judge
from server import Server, Target, wait_until

QUEUES = "projects/local/locations/local/queues"
TOPIC, SUBSCRIPTION = "projects/local/topics/events", "projects/local/subscriptions/reader"
STORE_MB = 20, 200, 2000
BACKLOG_BODY_BYTES = 50_000
SMALL_BODY = base64.b64encode(os.urandom(100)).decode()
MINUTE, DAY = 60, 86_400
STEP_SECONDS = 5  # a topic releases its messages this often
# They write the tables and the manifest, and a backup's copy of the manifest.
STORE_THREADS = "rocksdb", "store-flush", "store-reclaim", "backups"
COMPACTION_THREAD = "rocksdb:low"


class QuietServer:
    def __init__(self, b: Any, data: pathlib.Path, target: Target, bucket: MockS3 | None) -> None:
        self.target, self.bucket, self.uploaded_bytes, self.sent_tasks = target, bucket, 0, 0
        pipes = data.with_suffix(".pipes")
        pipes.mkdir()
        for name in "skip", "done":
            os.mkfifo(pipes / name)
        self.skip_pipe, self.done_pipe = (os.open(pipes / name, os.O_RDWR) for name in ("skip", "done"))
        environment = {**(bucket.environment if bucket else {}), "SLUICE_FAST_FORWARD": str(pipes),
                       "LD_PRELOAD": str(b.build / "bench/libsluice_bench_fast_forward.so")}
        flags = ["--backup-to", bucket.url, "--backup-interval", "240h"] if bucket else []
        self.server = Server(b.build / "sluice", data, "--queues", "mail,backlog", *flags, environment=environment).start()
        self.connection = http.client.HTTPConnection(self.server.address)
        self.process = pathlib.Path(f"/proc/{self.server.process.pid}")

    def close(self) -> None:
        self.connection.close()
        self.server.kill()
        os.close(self.skip_pipe)
        os.close(self.done_pipe)

    def call(self, path: str, body: object, method: str = "POST") -> Any:
        self.connection.request(method, path, json.dumps(body).encode(), {"Content-Type": "application/json"})
        response = self.connection.getresponse()
        text = response.read()
        assert response.status == 200, text
        return json.loads(text)

    def create(self, queue: str, task: object, count: int) -> None:
        parent = f"{QUEUES}/{queue}"
        self.call(f"/v2beta3/{parent}/tasks:batchCreate", {"requests": [{"parent": parent, "task": task}] * count})

    def add_backlog(self, count: int) -> None:
        body = base64.b64encode(os.urandom(BACKLOG_BODY_BYTES)).decode()
        due = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + 20 * DAY))
        self.create("backlog", {"scheduleTime": due, "httpRequest": {"url": self.target.url, "body": body}}, count)

    def send_tasks(self, count: int) -> None:
        self.create("mail", {"httpRequest": {"url": self.target.url, "body": SMALL_BODY}}, count)
        self.sent_tasks += count

    def send_messages(self, count: int) -> None:
        self.call(f"/v1/{TOPIC}:publish", {"messages": [{"data": SMALL_BODY}] * count})
        received = self.call(f"/v1/{SUBSCRIPTION}:pull", {"maxMessages": count})["receivedMessages"]
        self.call(f"/v1/{SUBSCRIPTION}:acknowledge", {"ackIds": [each["ackId"] for each in received]})

    def back_up(self) -> None:
        if self.bucket is not None:
            self.call("/admin/v1/backup", {"dir": self.bucket.url})
            self.uploaded_bytes += sum(map(len, self.bucket.target.bodies()))
            self.bucket.target.requests.clear()

    def skip(self, seconds: int) -> None:
        os.write(self.skip_pipe, bytes([seconds]))
        os.read(self.done_pipe, 1)

    def per_thread(self, file: str) -> Iterator[tuple[str, list[str]]]:
        """The name of each thread, and the words of one of its files in /proc."""
        for thread in (self.process / "task").iterdir():
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):
                yield (thread / "comm").read_text().strip(), (thread / file).read_text().split()

    def written(self, counter: str, is_chosen: Callable[[str], bool]) -> int:
        return sum(int(words[words.index(f"{counter}:") + 1]) for name, words in self.per_thread("io") if is_chosen(name))

    def store_bytes(self) -> int:
        return self.written("wchar", lambda name: name.startswith(STORE_THREADS))

    def log_bytes(self) -> int:
        """Each sync writes a whole page, so this is far more than the size of the records."""
        return self.written("write_bytes", lambda name: not name.startswith(STORE_THREADS))

    def cpu_seconds(self) -> float:
        """Without the daily check for damage, which runs right after a start."""
        return sum(int(words[0]) for name, words in self.per_thread("schedstat") if name != "scrubber") / 1e9

    def memory_mb(self) -> float:
        return int((self.process / "statm").read_text().split()[1]) * os.sysconf("SC_PAGE_SIZE") / 1e6

    def finish_compactions(self) -> None:
        """In real time, a compaction would end long before the next flush."""
        wait_until(lambda: all(words[2] == "S" for name, words in self.per_thread("stat") if name == COMPACTION_THREAD),
                   600, lambda: "a compaction does not end")

    def compacted_bytes(self) -> int:
        self.finish_compactions()
        return self.written("wchar", lambda name: name == COMPACTION_THREAD)


def fill(server: QuietServer, store_mb: int) -> None:
    """Ends with a compaction, so that the day does not pay for storing the backlog."""
    server.call(f"/v1/{TOPIC}", {}, "PUT")
    server.call(f"/v1/{SUBSCRIPTION}", {"topic": TOPIC}, "PUT")
    for _ in range(store_mb * 1_000_000 // BACKLOG_BODY_BYTES // 100):
        server.add_backlog(100)
    before = server.compacted_bytes()
    while server.compacted_bytes() == before:
        server.add_backlog(10)
        server.skip(MINUTE)


def fast_forward(server: QuietServer, send: Callable[[int], None], minutes: int) -> tuple[int, int]:
    """Returns the bytes that the store has written, and those that were uploaded."""
    server.back_up()  # the first one uploads everything
    store, uploaded = server.store_bytes(), server.uploaded_bytes
    for _ in range(minutes):
        for _ in range(MINUTE // STEP_SECONDS):
            send(STEP_SECONDS)
            server.skip(STEP_SECONDS)
        server.target.wait_for(server.sent_tasks)  # the queue's rate limit runs on the real clock
        server.back_up()
        server.finish_compactions()
    return server.store_bytes() - store, server.uploaded_bytes - uploaded


def measure(b: Any, server: QuietServer, kind: str, judge: Judge, name: str) -> None:
    send = server.send_tasks if kind == "task" else server.send_messages
    store_gb, uploaded_gb = (each / b.scale / 1e9 for each in fast_forward(server, send, int(DAY // MINUTE * b.scale)))
    log, cpu, begin = server.log_bytes(), server.cpu_seconds(), time.monotonic()
    seconds = int(MINUTE * b.scale)
    for second in range(1, seconds + 1):
        send(1)
        time.sleep(max(0.0, begin + second - time.monotonic()))
    server.back_up()
    print(f"    {name}: per day, the store writes {store_gb:.2f} GB and the log {(server.log_bytes() - log) * DAY / seconds / 1e9:.2f} GB, "
          f"and {uploaded_gb:.2f} GB are uploaded; "
          f"{100 * (server.cpu_seconds() - cpu) / seconds:.2f}% of a core, {server.memory_mb():.0f} MB of memory", flush=True)
    judge(f"{name}: GB of tables and manifest per day", store_gb, 2, at_most=True)


def copy_or_link(source: str, copy: str) -> None:
    (os.link if source.endswith(".sst") else shutil.copy)(source, copy)


def bench_quiet(b: Any, judge: Judge) -> None:
    print("quiet: one task or message of 100 bytes a second beside scheduled tasks, with and without a backup each minute")
    for store_mb in STORE_MB:
        folder = b.scratch / f"quiet-{store_mb}"
        folder.mkdir()
        with Target() as target:
            with contextlib.closing(QuietServer(b, folder / "filled", target, None)) as server:
                fill(server, store_mb)
            for kind in "task", "message":
                for has_backups in False, True:
                    data = shutil.copytree(folder / "filled", folder / f"{kind}-{has_backups}", copy_function=copy_or_link)
                    with (contextlib.closing(MockS3()) as bucket,
                          contextlib.closing(QuietServer(b, data, target, bucket if has_backups else None)) as server):
                        measure(b, server, kind, judge, f"{store_mb} MB, {kind}s, {'backups' if has_backups else 'no backups'}")
                    target.requests.clear()
        shutil.rmtree(folder)
