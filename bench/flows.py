# SPDX-License-Identifier: Apache-2.0
"""The benchmarks of bench/run for flow control: bad receivers among good ones, many keys, and slow push handlers."""

import concurrent.futures
import contextlib
import functools
import json
import pathlib
import socket
import statistics
import subprocess
import time
from collections.abc import Callable, Mapping
from typing import Any

from broker_rounds import OURS, Result, median, ratio
from https import CONFIG, GO, QUEUE, TOPIC, Load, Rig, call, peak_mb, timed
from server import Server

Judge = Callable[..., None]
GOOD_HOSTS = 180
GOOD_RATE = 200
SLOW = ["-delay=200ms"]
# Each kind of bad receiver has four hosts: their flags, and the tasks that wait for each of them.
BAD_RECEIVERS = ((SLOW, 100_000), (["-delay=1h"], 500), (["-refuse"], 500), (["-status=429"], 500), (["-status=503"], 500))


def fill(rig: Rig, server: Server, urls: list[str], count: int, *flags: str, keys: int = 2**32) -> None:
    """Creates tasks with `sluice sink`, whose records have the fields `url` and `key`. Keys are in no particular order."""
    records = "".join(json.dumps({"url": urls[n % len(urls)], "key": f"customer-{n % keys * 2654435761 % 2**32}"}) + "\n"
                      for n in range(count))
    subprocess.run([rig.builds[OURS], "sink", "--from", "-", "--server", server.address, "--queue", QUEUE, "--http.url", "${url}",
                    *flags], input=records, text=True, check=True, capture_output=True)


def measure_good_receivers(rig: Rig, has_bad_ones: bool, count: int) -> Result:
    with contextlib.ExitStack() as stack:
        urls, wait_for = stack.enter_context(rig.receivers(Load("good", 0, GOOD_HOSTS, SLOW)))
        server = stack.enter_context(rig.server(rig.builds[OURS], {"queues": [{"name": QUEUE, "state": "PAUSED"}]}))
        for flags, backlog in BAD_RECEIVERS if has_bad_ones else ():
            bad_urls, finish = stack.enter_context(rig.receivers(Load("bad", 0, 4, flags)))
            stack.callback(finish, 0)
            fill(rig, server, bad_urls, 4 * max(500, int(backlog * rig.b.scale)))
        call(server, "POST", f"/v2/{QUEUE}:resume", {})
        rig.send(count, f"-queue=http://{server.address}/v2/{QUEUE}", f"-rate={GOOD_RATE}", *urls)
        return wait_for(count)


def bench_bad_receivers(rig: Rig, judge: Judge) -> None:
    print(f"flow-receivers: {GOOD_RATE} tasks per second for {GOOD_HOSTS} HTTPS receivers that take 200 ms; default settings")
    count = int(30 * GOOD_RATE * rig.b.scale)
    pairs = [[measure_good_receivers(rig, has_bad_ones, count) for has_bad_ones in (False, True)] for _ in range(rig.b.pairs)]
    for alone, beside in pairs:
        print(f"  p99 from create to request: {alone['p99_ms']:.0f} ms alone, {beside['p99_ms']:.0f} ms beside 20 bad receivers"
              f" ({beside['warm_p99_ms']:.0f} ms without the first tenth of the run)")
    judge("share of tasks that arrived", min(beside["count"] for _, beside in pairs) / count, 1, at_most=False)
    judge("added p99, ms", statistics.median(beside["p99_ms"] - alone["p99_ms"] for alone, beside in pairs), 25, at_most=True)


def measure_backlog(rig: Rig, binary: pathlib.Path, count: int, header: str, settings: Mapping[str, object] | None = None,
                    keys: int = 2**32) -> Result:
    """Creates a backlog whose tasks have different values of `header`, restarts the server, and delivers it."""
    config = {**CONFIG, **(settings or {})}
    with rig.receivers(Load("one host", 0, 1, ["-timeout=20m"])) as (urls, wait_for), rig.server(binary, config) as server:
        fill(rig, server, urls, count, f"--http.headers.{header}", "${key}", keys=keys)
        create_cpu, create_mb = rig.cpu_seconds(server.process.pid), peak_mb(server.process.pid)
        server.stop()
        begin = time.monotonic()
        server.start()
        restart_seconds = time.monotonic() - begin
        with timed(lambda: rig.cpu_seconds(server.process.pid)) as result:
            call(server, "POST", f"/v2/{QUEUE}:resume", {})
            result.update(wait_for(count), peak_mb=max(create_mb, peak_mb(server.process.pid)), restart=restart_seconds)
        result["cpu_us"] += create_cpu / count * 1e6
        return result


def bench_one_destination(rig: Rig, judge: Judge) -> None:
    print("flow-one: CPU time to create a task and deliver it over HTTPS; --baseline names the build to compare with")
    count = int(50_000 * rig.b.scale)
    for title, header in ("one destination", "X-Customer"), ("200 busy keys", "Sluice-Key"):
        rounds = rig.compare(title, {name: functools.partial(measure_backlog, rig, binary, count, header, keys=200)
                                     for name, binary in rig.builds.items()})
        if "baseline" in rig.builds:
            judge("CPU / baseline", ratio(rounds, "baseline", title, "cpu_us"), 1.03, at_most=True)


def bench_many_keys(rig: Rig, judge: Judge) -> None:
    print("flow-keys: a backlog with a key for each task, beside the same backlog without keys")
    count = int(1_000_000 * rig.b.scale)
    title = f"{count:,} tasks"
    measure = functools.partial(measure_backlog, rig, rig.builds[OURS], count)
    rounds = rig.compare(title, {OURS: lambda: measure("Sluice-Key"), "plain": lambda: measure("X-Customer")})
    judge("CPU / plain", ratio(rounds, "plain", title, "cpu_us"), 2, at_most=True)
    judge("more memory, MiB", median(rounds, OURS, title, "peak_mb") - median(rounds, "plain", title, "peak_mb"), 64, at_most=True)
    judge("restart, s", median(rounds, OURS, title, "restart"), 1, at_most=True)


def measure_drain(rig: Rig, binary: pathlib.Path, count: int, delay: str, limits: Mapping[str, int], header: str) -> Result:
    config = {**CONFIG, "queues": [{"name": QUEUE, "state": "PAUSED", "rate_limits": limits}]}
    load = Load("one host", 0, 1, [f"-delay={delay}", "-timeout=5m"])
    with rig.receivers(load) as (urls, wait_for), rig.server(binary, config) as server:
        fill(rig, server, urls, count, f"--http.headers.{header}", "${key}")
        with timed(lambda: rig.cpu_seconds(server.process.pid)) as result:
            call(server, "POST", f"/v2/{QUEUE}:resume", {})
            result.update(wait_for(count))
        return result


def bench_drain(rig: Rig, judge: Judge) -> None:
    print("flow-drain: a backlog with a key for each task, beside the same backlog without keys, when the queue is the limit")
    unlimited = {"max_dispatches_per_second": 1_000_000, "max_concurrent_dispatches": 100}
    for title, count, delay, limits in (("5,000 tasks of 2 s in a default queue", 5000, "2s", {}),
                                        ("15,000 tasks of 50 ms, with 100 slots and no rate limit", 15_000, "50ms", unlimited)):
        measure = functools.partial(measure_drain, rig, rig.builds[OURS], count, delay, limits)
        rounds = rig.compare(title, {OURS: functools.partial(measure, "Sluice-Key"), "plain": functools.partial(measure, "X-Customer")})
        judge("duration / plain", 1 / ratio(rounds, "plain", title, "rate"), 1.25, at_most=True)


def measure_newcomer(rig: Rig, count: int, is_scheduled: bool) -> float:
    """Returns how many seconds a new key waits while a backlog at another host has just become due."""
    config = {"queues": [{"name": QUEUE, "state": "PAUSED"}]}
    with (rig.receivers(Load("backlog", 0, 1)) as (urls, finish), rig.receivers(Load("new", 0, 1, ["-timeout=10m"])) as (new, wait_for),
          rig.server(rig.builds[OURS], config) as server):
        # A key joins its host's line when its task is created, unless that task is scheduled for later.
        due = time.time() + 5 + count / 3000
        fill(rig, server, urls, count, "--http.headers.Sluice-Key", "${key}", *(["--schedule-time", str(int(due))] if is_scheduled else []))
        if is_scheduled:
            time.sleep(max(0, due - time.time()))
        begin = time.monotonic()
        call(server, "POST", f"/v2/{QUEUE}:resume", {})
        call(server, "POST", f"/v2/{QUEUE}/tasks", {"task": {"httpRequest": {"url": new[0], "headers": {"Sluice-Key": "new"}}}})
        wait_for(1)
        seconds = time.monotonic() - begin
        finish(0)
        return seconds


def bench_newcomer(rig: Rig, judge: Judge) -> None:
    print("flow-newcomer: the first attempt of a new key, beside a backlog of keys at another host; default settings")
    judge("wait beside 100,000 keys, s", measure_newcomer(rig, 100_000, False), 5, at_most=True)
    judge("wait while 100,000 scheduled keys are sorted, s", measure_newcomer(rig, 100_000, True), 5, at_most=True)
    if (count := int(1_000_000 * rig.b.scale)) > 100_000:
        print(f"  wait while {count:,} scheduled keys are sorted: {measure_newcomer(rig, count, True):.1f} s")


def bench_purge(rig: Rig, judge: Judge) -> None:
    print(f"flow-purge: {GOOD_RATE} tasks per second in one queue, before and while another with named tasks is purged")
    other = QUEUE + "-other"
    count = 10 * GOOD_RATE
    results = []
    with rig.server(rig.builds[OURS], {"queues": [{"name": QUEUE, "state": "PAUSED"}, {"name": other}]}) as server:
        fill(rig, server, ["http://127.0.0.1:1/"], int(1_000_000 * rig.b.scale), "--task-id", "${key}")
        for purges in (False, True):
            with rig.receivers(Load("good", 0, 1)) as (urls, wait_for):
                if purges:
                    call(server, "POST", f"/v2/{QUEUE}:purge", {})
                rig.send(count, f"-queue=http://{server.address}/v2/{other}", f"-rate={GOOD_RATE}", *urls)
                results.append(wait_for(count)["p99_ms"])
    print(f"  p99 from create to request: {results[0]:.0f} ms before, {results[1]:.0f} ms in the 10 s after the purge")
    judge("added p99, ms", results[1] - results[0], 25, at_most=True)


def store_keys(address: str, numbers: range) -> None:
    host, port = address.split(":")
    with socket.create_connection((host, int(port))) as connection:
        for number in numbers:
            body = json.dumps({"queue": QUEUE, "key": f"customer-{number * 2654435761 % 2**32}", "url": f"https://{number}.example/hook"})
            connection.sendall(f"POST /admin/v1/keys:update HTTP/1.1\r\nHost: {address}\r\nContent-Type: application/json\r\n"
                               f"Content-Length: {len(body)}\r\n\r\n{body}".encode())
            response = connection.recv(4096)
            while response.count(b"{") != response.count(b"}") or b"{" not in response:
                response += connection.recv(4096)
            assert response.startswith(b"HTTP/1.1 200"), response


def bench_stored_keys(rig: Rig, judge: Judge) -> None:
    count = int(1_000_000 * rig.b.scale)
    print(f"flow-settings: a restart and the first lookups with {count:,} keys that have settings, beside 1,000")
    results = []
    with rig.server(rig.builds[OURS], {"queues": [{"name": QUEUE}]}) as server, concurrent.futures.ThreadPoolExecutor(48) as pool:
        # A start reads the last segment of the log, whatever it contains. Segments grow to their full size of 64 MiB first.
        call(server, "PUT", f"/v1/{TOPIC}", {})
        call(server, "PUT", "/v1/projects/p/subscriptions/filler", {"topic": TOPIC})
        for _ in range(50):
            call(server, "POST", f"/v1/{TOPIC}:publish", {"messages": [{"data": "AAAA" * 1_000_000}]})
        call(server, "DELETE", "/v1/projects/p/subscriptions/filler", None)
        for first, end in (0, 1000), (1000, count):
            list(pool.map(functools.partial(store_keys, server.address), (range(first + n, end, 48) for n in range(48))))
            server.stop()
            times = [time.monotonic()]
            server.start()
            times.append(time.monotonic())
            for selection in {"key": "customer-0", "idle": True}, {"failing": True}:
                call(server, "POST", "/admin/v1/keys:list", {"queue": QUEUE, **selection})
                times.append(time.monotonic())
            restart, one, failing = (1000 * (b - a) for a, b in zip(times, times[1:]))
            results.append((restart, peak_mb(server.process.pid), max(one, failing)))
            print(f"  {end:,} keys: restart {restart:.0f} ms, {results[-1][1]:.0f} MB, one key {one:.1f} ms, failing keys {failing:.1f} ms")
    judge("added restart time, ms", results[1][0] - results[0][0], 100, at_most=True)
    judge("added memory, MB", results[1][1] - results[0][1], 16, at_most=True)
    judge("slower lookup, ms", results[1][2], 100, at_most=True)


def bench_slow_push(rig: Rig, judge: Judge) -> None:
    print("flow-push: 5,000 pushes to an HTTPS handler that takes 2 s")
    with rig.receivers(Load("slow", 0, 1, ["-delay=2s", "-timeout=2m"])) as ([url], wait_for), rig.server(rig.builds[OURS], {}) as server:
        call(server, "PUT", f"/v1/{TOPIC}", {})
        call(server, "PUT", "/v1/projects/p/subscriptions/slow", {"topic": TOPIC, "pushConfig": {"pushEndpoint": url}})
        begin = time.monotonic()
        for _ in range(5):
            call(server, "POST", f"/v1/{TOPIC}:publish", {"messages": [{"data": "eA=="}] * 1000})
        wait_for(5000)
        judge("duration, s", time.monotonic() - begin, 60, at_most=True)


PARTS = {"flow-receivers": bench_bad_receivers, "flow-one": bench_one_destination, "flow-keys": bench_many_keys,
         "flow-drain": bench_drain, "flow-newcomer": bench_newcomer,
         "flow-purge": bench_purge, "flow-settings": bench_stored_keys, "flow-push": bench_slow_push}


def with_rig(parts: Mapping[str, Callable[[Rig, Judge], None]], judge: Judge,
             cpu_seconds: Callable[[int], float]) -> dict[str, Callable[[Any], None]]:
    def part(run: Callable[[Rig, Judge], None]) -> Callable[[Any], None]:
        return lambda b: run(Rig(b, cpu_seconds), judge) if b.has_peer("Go", GO) else None

    return {name: part(run) for name, run in parts.items()}
