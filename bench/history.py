# SPDX-License-Identifier: Apache-2.0
"""The benchmarks of bench/run for the history of finished tasks and for signatures."""

from __future__ import annotations

import json
import statistics
import subprocess
import time
from collections.abc import Callable, Mapping

from broker_rounds import OURS, Result, ratio
from flows import Judge, measure_backlog
from https import CONFIG, QUEUE, Load, Rig, call, peak_mb
from server import Server

OFF = {"history": {"retention": "0s"}}
LARGE = {"history": {"bytes_max": 2 << 30}}
CUSTOMERS = 1000
TASKS_PER_RUN = 100_000


def seconds_of(action: Callable[[], object]) -> float:
    begin = time.monotonic()
    action()
    return time.monotonic() - begin


def bench_cost(rig: Rig, judge: Judge) -> None:
    print("history-cost: CPU time to create a task and deliver it over HTTPS")
    count = int(50_000 * rig.b.scale)
    rounds = rig.compare("tasks", {OURS: lambda: measure_backlog(rig, rig.builds[OURS], count, "X-Customer"),
                                   "no history": lambda: measure_backlog(rig, rig.builds[OURS], count, "X-Customer", OFF)})
    judge("CPU / no history", ratio(rounds, "no history", "tasks", "cpu_us"), 1.1, at_most=True)
    judge("signature of 1 KiB, us", float(subprocess.check_output([rig.b.build / "bench/sluice_bench_signature"])), 5, at_most=True)


def finish_tasks(rig: Rig, server: Server, url: str, count: int) -> None:
    """Delivers tasks in several runs, so that the backlog stays small."""
    records = "".join(json.dumps({"key": f"customer-{n % CUSTOMERS}"}) + "\n" for n in range(TASKS_PER_RUN))
    for _ in range(count // TASKS_PER_RUN):
        subprocess.run([rig.builds[OURS], "sink", "--from", "-", "--server", server.address, "--queue", QUEUE, "--http.url", url,
                        "--http.headers.Sluice-Key", "${key}"], input=records, text=True, check=True, capture_output=True)
        subprocess.run([rig.builds[OURS], "wait", "--timeout", "10m", "--server", server.address], check=True, capture_output=True)


def measure_size(rig: Rig, settings: Mapping[str, object], count: int) -> Result:
    config = {**CONFIG, **settings}
    with rig.receivers(Load("one host", 0, 1, ["-timeout=1h"])) as ([url], wait_for), rig.server(rig.builds[OURS], config) as server:
        call(server, "POST", f"/v2/{QUEUE}:resume", {})
        call(server, "POST", f"/v2/{QUEUE}/tasks", {"task": {"name": f"{QUEUE}/tasks/oldest", "httpRequest": {"url": url}}})
        finish_tasks(rig, server, url, count)
        wait_for(0)
        result = {"peak_mb": peak_mb(server.process.pid)}
        restarts = []
        for _ in range(5):
            server.stop()
            restarts.append(seconds_of(server.start))
        result["restart_ms"] = 1e3 * statistics.median(restarts)
        if settings is LARGE:
            result["name_ms"] = 1e3 * seconds_of(lambda: call(server, "GET", f"/admin/v1/explain/{QUEUE}/tasks/oldest", None))
            result["key_ms"] = 1e3 * seconds_of(lambda: call(server, "POST", "/admin/v1/tasks:history", {"queue": QUEUE, "key": "customer-7"}))
        return result


def bench_size(rig: Rig, judge: Judge) -> None:
    count = max(TASKS_PER_RUN, int(5_000_000 * rig.b.scale))
    print(f"history-size: {count:,} finished tasks, beside a server without a history after a fifth of them")
    large, off = measure_size(rig, LARGE, count), measure_size(rig, OFF, max(TASKS_PER_RUN, count // 5))
    print(f"  {large['peak_mb']:.0f} MB and a restart in {large['restart_ms']:.0f} ms, beside {off['peak_mb']:.0f} MB and {off['restart_ms']:.0f} ms")
    judge("first lookup of the oldest name, ms", large["name_ms"], 50, at_most=True)
    judge("first page of a key, ms", large["key_ms"], 50, at_most=True)
    judge("more memory, MiB", large["peak_mb"] - off["peak_mb"], 32, at_most=True)
    judge("longer restart, ms", large["restart_ms"] - off["restart_ms"], 20, at_most=True)


PARTS = {"history-cost": bench_cost, "history-size": bench_size}
