# SPDX-License-Identifier: Apache-2.0
"""The benchmark of bench/run for queues with results: the CPU time with small answers, and the memory with large ones."""

import concurrent.futures
import json
import os
import pathlib
import re
import statistics
import subprocess
import time
from collections.abc import Callable, Mapping
from typing import Any

from broker_servers import data_folder
from calls import run_program, send_request
from server import Server, Target
from small_machine import small_machine

QUEUE = "projects/p/locations/l/queues/bench"
SUBSCRIPTION = "projects/p/subscriptions/answers"
MEMORY_MIB = 512


def start_paused(b: Any, folder: pathlib.Path, has_results: bool, environment: Mapping[str, str] | None = None) -> Server:
    queue = {"name": QUEUE, "state": "PAUSED", "rate_limits": {"max_dispatches_per_second": 1e6, "max_concurrent_dispatches": 200}}
    config = {"limits": {"dispatches_per_second_max": 1e6}, "topics": [{"name": "projects/p/topics/answers"}],
              "subscriptions": [{"name": SUBSCRIPTION, "topic": "projects/p/topics/answers"}],
              "queues": [{**queue, **({"results": "answers"} if has_results else {})}]}
    (folder / "config.yaml").write_text(json.dumps(config))
    return Server(b.build / "sluice", folder / "data", "--config", folder / "config.yaml", environment=environment).start()


def deliver(b: Any, server: Server, url: str, count: int, results: int) -> None:
    b.load(server.port, "unnamed", count, schedule_in=0, url=url)
    send_request(server.address, "POST", f"/v2/{QUEUE}:resume", {})
    run_program(server.binary, "wait", QUEUE, "--timeout", "10m", "--server", server.address, timeout=None)
    backlog = send_request(server.address, "GET", f"/admin/v1/explain/{SUBSCRIPTION}").json()["backlog"]
    if backlog != results:
        raise RuntimeError(f"the topic has {backlog} results instead of {results}")


def measure_cpu(b: Any, url: str, has_results: bool, cpu_seconds: Callable[[int], float]) -> float:
    count = int(100_000 * b.scale)
    with data_folder(b.scratch) as folder:
        server = start_paused(b, folder, has_results)
        before = cpu_seconds(server.process.pid)
        deliver(b, server, url, count, count if has_results else 0)
        spent = cpu_seconds(server.process.pid) - before
        server.stop()
    return spent / count * 1e6


def measure_memory(b: Any) -> float:
    """Returns the peak of anonymous memory in MiB. The server is only shown its limit, so any excess can be reported."""
    count, answer, peak = int(2000 * b.scale), os.urandom(1 << 20), 0
    with data_folder(b.scratch) as folder, Target(lambda _: (200, {}, answer)) as provider, concurrent.futures.ThreadPoolExecutor(1) as pool:
        server = start_paused(b, folder, True, small_machine(b.build, MEMORY_MIB))
        delivering = pool.submit(deliver, b, server, provider.url, count, count)
        while not delivering.done():
            if found := re.search(r"RssAnon:\s*(\d+)", pathlib.Path(f"/proc/{server.process.pid}/status").read_text()):
                peak = max(peak, int(found[1]))
            time.sleep(0.01)
        server.stop()
        delivering.result()
    return peak / 1024


def bench_results(b: Any, judge: Callable[..., None], cpu_seconds: Callable[[int], float]) -> None:
    print("results: CPU time to create and deliver a task whose answer has 1 KiB, and memory with answers of 1 MiB")
    ratios = []
    with subprocess.Popen([b.tool("http_sink"), "--answer-bytes", "1024"], stdout=subprocess.PIPE, text=True) as sink:
        try:
            url = f"http://127.0.0.1:{int(sink.stdout.readline().split()[1] if sink.stdout else 0)}/"
            for _ in range(b.pairs):
                plain, with_results = (measure_cpu(b, url, each, cpu_seconds) for each in (False, True))
                print(f"    without results {plain:.1f} us, with results {with_results:.1f} us", flush=True)
                ratios.append(with_results / plain)
        finally:
            sink.terminate()
    judge("CPU / without results", statistics.median(ratios), 1.2, at_most=True)
    judge(f"anonymous memory / {MEMORY_MIB} MiB", measure_memory(b) / MEMORY_MIB, 0.85, at_most=True)
