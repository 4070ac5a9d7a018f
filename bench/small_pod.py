# SPDX-License-Identifier: Apache-2.0
"""The benchmark of bench/run that checks the memory of a server in a small container on a large node.

The server is shown the limit and 64 cores. Nothing enforces the limit, so the benchmark can report any excess.
"""

import base64
import concurrent.futures
import contextlib
import functools
import os
import pathlib
import re
import threading
import time
from collections.abc import Callable
from typing import Any

import grpc
from broker_servers import data_folder
from calls import run_program, send_request, try_request
from pubsub import metric
from server import Request, Server, Target, wait_until
from small_machine import open_channel, small_machine, stream_messages

PROJECT = "projects/local"
QUEUES = f"{PROJECT}/locations/local/queues"
TOPICS = 20  # each with one stream
PUSHES_PER_TOPIC = 3
BODY_BYTES = 1_000_000
ID_BYTES = 6  # a multiple of three, so that base64 of the rest can be appended
SLOW_SECONDS = 5  # for each request, and for each message of a stream
# The memory limit in MiB, and the number of tasks, which is also that of the messages.
CASES = ((256, 100), (512, 100), (1024, 100), (256, 1000), (512, 1000), (1024, 1000))


class Pod:
    def __init__(self, build: pathlib.Path, folder: pathlib.Path, mib: int):
        self.folder = folder
        self.server = Server(build / "sluice", folder / "data", environment=small_machine(build, mib))
        self.arrived: set[tuple[str, bytes]] = set()
        self.is_fast = threading.Event()
        self.has_ended = threading.Event()
        self.phase = "fill"
        self.peak_mib: dict[str, int] = {}
        self.filler = base64.b64encode(os.urandom(BODY_BYTES - ID_BYTES)).decode()

    def watch_memory(self) -> None:
        while not self.has_ended.wait(0.01):
            with contextlib.suppress(OSError):  # between two processes
                status = pathlib.Path(f"/proc/{self.server.process.pid}/status").read_text()
                if found := re.search(r"RssAnon:\s*(\d+)", status):
                    self.peak_mib[self.phase] = max(self.peak_mib.get(self.phase, 0), int(found[1]) // 1024)

    def receive(self, request: Request) -> int:
        is_whole, request.body = len(request.body) == BODY_BYTES, request.body[:ID_BYTES]
        self.is_fast.wait(SLOW_SECONDS)
        if is_whole:
            self.arrived.add((request.path, request.body))
        return 200

    def read_stream(self, topic: int) -> None:
        with open_channel(self.server.address) as channel, contextlib.suppress(grpc.RpcError):  # the server stops
            for data in stream_messages(channel, f"{PROJECT}/subscriptions/stream{topic}"):
                self.arrived.add(("stream", data[:ID_BYTES]))
                self.is_fast.wait(SLOW_SECONDS)

    def start_streams(self) -> None:
        for topic in range(TOPICS):
            threading.Thread(target=self.read_stream, args=(topic,), daemon=True).start()

    def create_resources(self, url: str) -> None:
        call = functools.partial(send_request, self.server.address)
        call("POST", f"/v2/{QUEUES}", {"name": f"{QUEUES}/mail"})
        for number in range(TOPICS):
            topic = f"{PROJECT}/topics/topic{number}"
            call("PUT", f"/v1/{topic}", {})
            call("PUT", f"/v1/{PROJECT}/subscriptions/stream{number}", {"topic": topic})
            for push in range(PUSHES_PER_TOPIC):
                call("PUT", f"/v1/{PROJECT}/subscriptions/push{number}-{push}",
                     {"topic": topic, "ackDeadlineSeconds": 120, "pushConfig": {"pushEndpoint": f"{url}/{push}", "noWrapper": {}}})

    def post_until_accepted(self, path: str, body: object) -> None:
        wait_until(lambda: try_request(self.server.address, "POST", path, body)[0] == 200, 120, self.server.output)

    def add_work(self, url: str, number: int) -> None:
        data = base64.b64encode(number.to_bytes(ID_BYTES)).decode() + self.filler
        self.post_until_accepted(f"/v2/{QUEUES}/mail/tasks", {"task": {"httpRequest": {"url": f"{url}/task", "body": data}}})
        self.post_until_accepted(f"/v1/{PROJECT}/topics/topic{number % TOPICS}:publish", {"messages": [{"data": data}]})

    def run(self, count: int) -> float:
        """Returns the number of connections that the server closed for lack of memory."""
        with Target(self.receive) as target, contextlib.ExitStack() as cleanup:
            self.server.start()
            cleanup.callback(self.server.kill)
            cleanup.callback(self.has_ended.set)
            threading.Thread(target=self.watch_memory, daemon=True).start()
            self.create_resources(target.url)
            self.start_streams()
            with concurrent.futures.ThreadPoolExecutor(8) as callers:
                list(callers.map(functools.partial(self.add_work, target.url), range(count)))
            self.phase = "backup"
            run_program(self.server.binary, "backup", self.folder / "backup", "--server", self.server.address, timeout=600)
            closed = self.closed()
            self.server.kill()
            self.phase = "restart"
            self.server.start()
            self.start_streams()
            time.sleep(SLOW_SECONDS)
            self.phase = "drain"
            self.is_fast.set()
            expected = count * (PUSHES_PER_TOPIC + 2)
            wait_until(lambda: len(self.arrived) == expected, 600, lambda: f"{len(self.arrived)} of {expected} have arrived")
            return closed + self.closed()

    def closed(self) -> float:
        return float(metric(self.server, "sluice_connections_closed_for_memory_total"))


def bench_small_pod(b: Any, judge: Callable[..., None]) -> None:
    print("small-pod: tasks and messages of 1 MB, a slow receiver, 60 pushes, 20 slow streams, a backup and a restart")
    for mib, full_count in CASES:
        count = int(full_count * b.scale)
        with data_folder(b.scratch) as folder:
            pod = Pod(b.build, folder, mib)
            closed = pod.run(count)
        print("    peaks in MiB: " + ", ".join(f"{phase} {peak}" for phase, peak in pod.peak_mib.items()))
        judge(f"anonymous memory / {mib} MiB, with {2 * count} MB of work", max(pod.peak_mib.values()) / mib, 0.85, at_most=True)
        judge("connections closed for memory", closed, 0, at_most=True)
