# SPDX-License-Identifier: Apache-2.0
"""The benchmark of bench/run for a million dead letters with a key each, on a server that is shown a memory limit of 256 MiB."""

import concurrent.futures
import contextlib
import http.client
import json
import pathlib
import re
import threading
import time
from collections.abc import Callable, Iterator
from typing import Any

from broker_servers import data_folder
from calls import send_request, try_request
from server import Server, wait_until
from sharding import cpu_seconds
from small_machine import small_machine

QUEUES = "projects/p/locations/l/queues"
QUEUE = f"{QUEUES}/failing"
COUNT = 1_000_000
BATCH = 100
MEMORY_MIB = 256
FLAGS = ("--dispatch-throttle=false", "--limits-dispatches-per-second-max", "1000000")
NOWHERE = "http://127.0.0.1:1/refused"  # so each task becomes a dead letter after one attempt
# What an operator may ask. The filters match at most one dead letter, so each has to consider all of them.
CALLS: tuple[tuple[str, str, dict[str, object]], ...] = (
    ("a page of 1,000", "dead-letters:list", {"queue": QUEUE, "page_size": 1000, "view": "FULL"}),
    ("by key", "dead-letters:list", {"queue": QUEUE, "key": "customer-number-7"}),
    ("by task name", "dead-letters:list", {"queue": QUEUE, "tasks": ["order-7"]}),
    ("by status", "dead-letters:list", {"queue": QUEUE, "last_status": 418}),
    ("by text", "dead-letters:list", {"queue": QUEUE, "filter": "matches nothing"}),
    ("groups", "dead-letters:groups", {"queue": QUEUE}),
    ("find a task", "tasks:find", {"id": "order-7"}),
    ("a page of keys", "keys:list", {"queue": QUEUE, "idle": True}),
    ("retry one key", "keys:retry", {"queue": QUEUE, "key": "customer-number-8"}),
)


@contextlib.contextmanager
def highest(sample: Callable[[], float], interval: float) -> Iterator[list[float]]:
    """Samples on another thread. The only item of the list is the highest value so far."""
    peak, has_ended = [0.0], threading.Event()

    def watch() -> None:
        while not has_ended.wait(interval):
            peak[0] = max(peak[0], sample())

    thread = threading.Thread(target=watch)
    thread.start()
    try:
        yield peak
    finally:
        has_ended.set()
        thread.join()


def anonymous_mib(server: Server) -> float:
    with contextlib.suppress(OSError):  # between two processes
        if found := re.search(r"RssAnon:\s*(\d+)", pathlib.Path(f"/proc/{server.process.pid}/status").read_text()):
            return int(found[1]) / 1024
    return 0


def lane_clock(server: Server) -> Callable[[], float]:
    """A clock of the CPU time of the lane's thread, in seconds."""
    [lane] = (each for each in pathlib.Path(f"/proc/{server.process.pid}/task").iterdir() if (each / "comm").read_text() == "lane\n")
    return lambda: int((lane / "schedstat").read_text().split()[0]) / 1e9


def read_ms(connection: http.client.HTTPConnection, clock: Callable[[], float]) -> float:
    """Times a call that does nothing but wait for its turn on the lane."""
    begin = clock()
    connection.request("GET", f"/v2/{QUEUE}")
    connection.getresponse().read()
    return 1000 * (clock() - begin)


def fill(server: Server, count: int) -> None:
    def create(first: int) -> None:
        tasks = [{"name": f"{QUEUE}/tasks/order-{n}", "httpRequest": {"url": NOWHERE, "body": "eHh4" * 70, "headers": {"Sluice-Key": f"customer-number-{n}"}}}
                 for n in range(first, first + BATCH)]
        batch = {"requests": [{"parent": QUEUE, "task": task} for task in tasks]}
        wait_until(lambda: try_request(server.address, "POST", f"/v2beta3/{QUEUE}/tasks:batchCreate", batch)[0] == 200, 120, server.output)

    send_request(server.address, "POST", f"/v2/{QUEUES}", {
        "name": QUEUE, "retryConfig": {"maxAttempts": 1}, "rateLimits": {"maxDispatchesPerSecond": 1_000_000, "maxConcurrentDispatches": 100}})
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        list(pool.map(create, range(0, count, BATCH)))
    wait_until(lambda: kept(server) == count, 3600, lambda: f"{kept(server)} of {count} are dead letters")


def kept(server: Server) -> int:
    return int(send_request(server.address, "GET", f"/admin/v1/explain/{QUEUE}").json()["dead_letters"])


def bench_dead_letters(b: Any, judge: Callable[..., None]) -> None:
    count = int(COUNT * b.scale)
    print(f"dead-letters: {count} dead letters with a key each, a restart, and lists, with {MEMORY_MIB} MiB of memory")
    with data_folder(b.scratch) as folder, contextlib.ExitStack() as cleanup:
        server = Server(b.build / "sluice", folder / "data", *FLAGS, environment=small_machine(b.build, MEMORY_MIB)).start()
        cleanup.callback(server.kill)
        memory = cleanup.enter_context(highest(lambda: anonymous_mib(server), 0.01))
        fill(server, count)
        server.kill()
        begin = time.monotonic()
        server.start()
        assert kept(server) == count
        start_seconds = time.monotonic() - begin
        print(f"    the restart took {cpu_seconds(server):.1f} s of CPU time, and left {anonymous_mib(server):.0f} MiB in use", flush=True)
        clock = lane_clock(server)  # Other programs on the machine do not count as pauses.
        connection = cleanup.enter_context(contextlib.closing(http.client.HTTPConnection(server.address)))
        slowest_ms = 0.0
        for label, call, body in CALLS:
            # The response is not parsed, which would keep the other thread from measuring.
            caller = cleanup.enter_context(contextlib.closing(http.client.HTTPConnection(server.address)))
            with highest(lambda: read_ms(connection, clock), 0.001) as beside:
                begin, cpu_before = time.monotonic(), cpu_seconds(server)
                caller.request("POST", f"/admin/v1/{call}", json.dumps(body), {"Content-Type": "application/json"})
                response = caller.getresponse()
                text = response.read()
                seconds = time.monotonic() - begin
            assert response.status == 200, text
            print(f"    {label}: {seconds:.2f} s, {cpu_seconds(server) - cpu_before:.2f} s of CPU time; a read waited for up to {beside[0]:.1f} ms of the lane's", flush=True)
            slowest_ms = max(slowest_ms, beside[0])
    judge(f"anonymous memory / {MEMORY_MIB} MiB", memory[0] / MEMORY_MIB, 0.85, at_most=True)
    judge("start after a kill, s", start_seconds, 5, at_most=True)
    judge("CPU time of the lane during a read beside a list, ms", slowest_ms, 20, at_most=True)
