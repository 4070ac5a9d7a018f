# SPDX-License-Identifier: Apache-2.0
"""The benchmarks of bench/run for the history of finished tasks and for signatures."""

import concurrent.futures
import json
import statistics
import subprocess
import time
from collections.abc import Callable, Mapping

from broker_rounds import OURS, Result, ratio
from flows import GOOD_RATE, Judge, fill, measure_backlog
from https import CONFIG, QUEUE, Load, Rig, call, peak_mb
from server import Server

OFF = {"history": {"retention": "0s"}}
LARGE = {"history": {"bytes_max": 2 << 30}}
CUSTOMERS = 1000
TASKS_PER_RUN = 100_000
TASKS_IN_FULL_HISTORY = 500_000  # more than the default size holds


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


def fill_history(rig: Rig, server: Server, url: str, count: int) -> None:
    """Delivers the orders of 20 customers. Only the newest orders have large bodies, because the history drops older bodies anyway."""
    for first in range(0, count, TASKS_PER_RUN):
        numbers = range(first, min(count, first + TASKS_PER_RUN))
        padding = "x" * 1000 if numbers.stop == count else ""
        records = "".join(json.dumps({"order": f"order-{n}", "key": f"customer-{n % 20}", "padding": padding}) + "\n" for n in numbers)
        subprocess.run([rig.builds[OURS], "sink", "--from", "-", "--server", server.address, "--queue", QUEUE, "--http.url", url,
                        "--task-id", "${order}", "--http.headers.Sluice-Key", "${key}"], input=records, text=True, check=True, capture_output=True)
        subprocess.run([rig.builds[OURS], "wait", "--timeout", "10m", "--server", server.address], check=True, capture_output=True)


def search_seconds(rig: Rig, server: Server, text: str, *flags: str) -> float:
    command: list[str] = [str(rig.builds[OURS]), "tasks", "find", text, "--queue", QUEUE, "--server", server.address, *flags]
    begin = time.monotonic()
    output = subprocess.run(command, check=True, capture_output=True, text=True).stdout
    if "The search covered" not in output:
        raise RuntimeError(f"the search has not finished: {output}")
    return time.monotonic() - begin


def measure_other_queue(rig: Rig, server: Server, queue: str, meanwhile: Callable[[], object]) -> float:
    """Returns the p99 from create to request in milliseconds, while `meanwhile` runs again and again."""
    count = int(10 * GOOD_RATE * rig.b.scale)
    with rig.receivers(Load("good", 0, 1)) as (urls, wait_for), concurrent.futures.ThreadPoolExecutor(1) as pool:
        sending = pool.submit(rig.send, count, f"-queue=http://{server.address}/v2/{queue}", f"-rate={GOOD_RATE}", *urls)
        while not sending.done():
            meanwhile()
        sending.result()
        return wait_for(count)["p99_ms"]


def bench_search(rig: Rig, judge: Judge) -> None:
    count = int(TASKS_IN_FULL_HISTORY * rig.b.scale)
    print(f"history-search: `tasks find --queue` in a history of the default size, after {count:,} tasks of 20 keys with history=full")
    other = QUEUE + "-other"
    queue = {"name": QUEUE, "rate_limits": {"max_dispatches_per_second": 1_000_000, "max_concurrent_dispatches": 100}, "history": "full"}
    with rig.server(rig.builds[OURS], {**CONFIG, "queues": [queue, {"name": other}]}) as server:
        with rig.receivers(Load("one host", 0, 1, ["-timeout=1h"])) as ([url], wait_for):
            fill_history(rig, server, url, count)
            wait_for(0)
        # A part of the newest body is the worst case: the search reads everything once for exact matches, and again for partial ones.
        text, key = f"rder-{count - 1}", f"customer-{(count - 1) % 20}"
        one_key = [search_seconds(rig, server, text, "--key", key) for _ in range(3)]
        whole = [search_seconds(rig, server, text) for _ in range(3)]
        alone = measure_other_queue(rig, server, other, lambda: time.sleep(0.1))
        beside = measure_other_queue(rig, server, other, lambda: search_seconds(rig, server, text))
    print(f"  p99 from create to request in another queue: {alone:.0f} ms alone, {beside:.0f} ms during searches")
    judge("slowest search of one key, s", max(one_key), 1, at_most=True)
    judge("slowest search of the queue, s", max(whole), 10, at_most=True)
    judge("added p99, ms", beside - alone, 25, at_most=True)


def bench_keys(rig: Rig, judge: Judge) -> None:
    count = int(1_000_000 * rig.b.scale)
    print(f"history-keys: the first page of {count:,} keys that have each had one delivery, after a restart")
    quiet = QUEUE + "-quiet"
    config = {**CONFIG, **LARGE}
    with rig.receivers(Load("one host", 0, 1, ["-timeout=20m"])) as (urls, wait_for), rig.server(rig.builds[OURS], config) as server:
        call(server, "POST", f"/v2/{QUEUE.rpartition('/')[0]}", {"name": quiet})
        call(server, "POST", f"/v2/{QUEUE}:resume", {})
        fill(rig, server, urls, count, "--http.headers.Sluice-Key", "${key}")
        wait_for(count)
        server.stop()
        server.start()
        # The other queue has no keys, so its page does the most work that a page may do.
        for title, queue, size in ("50 keys", QUEUE, 50), ("1,000 keys", QUEUE, 1000), ("another queue", quiet, 50):
            begin = time.monotonic()
            call(server, "POST", "/admin/v1/keys:list", {"queue": queue, "recent": True, "page_size": size})
            judge(f"first page of {title}, ms", 1e3 * (time.monotonic() - begin), 100, at_most=True)


PARTS = {"history-cost": bench_cost, "history-size": bench_size, "history-search": bench_search, "history-keys": bench_keys}
