# SPDX-License-Identifier: Apache-2.0
"""The benchmark of bench/run in which callers offer more than a server with a small share of a core can do.

A much higher load has no goal. Two retries turn five times the capacity into fifteen, and merely resetting those calls takes the whole CPU.
"""

import contextlib
import json
import os
import pathlib
import signal
import statistics
import threading
import time
from collections.abc import Callable, Iterator
from typing import Any

from broker_servers import data_folder
from calls import run_program, send_request
from pubsub import metric
from server import Server

QUEUES = "projects/p/locations/l/queues"
CPU_SHARE = 0.05
PERIOD_SECONDS = 0.1  # as for a container's CPU limit
OVERLOAD = 1.2
BURST_SECONDS = 30
RECOVERY_SECONDS = 15
CALM_SECONDS = 5  # measured before the burst, and again after the recovery
CALM_LOAD = 0.2  # of the capacity
WINDOW_SECONDS = 5


@contextlib.contextmanager
def rationed(server: Server) -> Iterator[None]:
    """Stops the process whenever it has used its share of the current period. Unlike a cgroup, this needs no root."""
    cpu_clock = (~server.process.pid << 3) | 2  # what clock_getcpuclockid returns on Linux
    has_ended = threading.Event()

    def ration() -> None:
        quota = CPU_SHARE * PERIOD_SECONDS
        allowed, period_end = time.clock_gettime(cpu_clock), time.monotonic()
        while not has_ended.wait(period_end - time.monotonic()):
            period_end += PERIOD_SECONDS
            allowed = min(allowed, time.clock_gettime(cpu_clock)) + quota  # debts carry over, and savings do not
            while time.clock_gettime(cpu_clock) < allowed and time.monotonic() < period_end:
                server.process.send_signal(signal.SIGCONT)
                time.sleep(0.001)
            server.process.send_signal(signal.SIGSTOP)
        server.process.send_signal(signal.SIGCONT)

    thread = threading.Thread(target=ration)
    thread.start()
    try:
        yield
    finally:
        has_ended.set()
        thread.join()


def cpu_by_thread(server: Server) -> dict[str, float]:
    seconds: dict[str, float] = {}
    for thread in pathlib.Path(f"/proc/{server.process.pid}/task").iterdir():
        name, fields = (thread / "stat").read_text().partition("(")[2].rsplit(")", 1)
        seconds[name] = seconds.get(name, 0) + sum(map(int, fields.split()[11:13])) / os.sysconf("SC_CLK_TCK")
    return seconds


def offer(b: Any, server: Server, rates: list[int]) -> list[dict[str, float]]:
    """Starts this many callers in each second, and returns the results of each second."""
    with rationed(server):
        done = run_program(b.tool("paced_load"), server.port, "--rates", ",".join(map(str, rates)), timeout=600)
    return [json.loads(line) for line in done.stdout.splitlines()]


def measure_capacity(b: Any, server: Server) -> float:
    """The creates per second with which the server clears a backlog of a few seconds, which is too short for any call to fail."""
    calls = 500
    while (seconds := 1 + offer(b, server, [calls])[0]["wait_max"]) < 4:
        calls = calls * 3 // 2
    return calls / seconds


def run_burst(b: Any, binary: pathlib.Path) -> tuple[float, float]:
    """Returns the lowest rate of confirmed calls during the burst over the capacity, and the longest wait after the recovery."""
    with data_folder(b.scratch) as folder:
        server = Server(binary, folder / "data")
        server.PROCESS_GROUP = 0  # a group of its own, because it is stopped with SIGSTOP
        server.start()
        try:
            send_request(server.address, "POST", f"/v2/{QUEUES}", {"name": f"{QUEUES}/bench"})
            send_request(server.address, "POST", f"/v2/{QUEUES}/bench:pause", {})
            capacity = measure_capacity(b, server)
            created_before, cpu_before = metric(server, "sluice_tasks_created_total"), cpu_by_thread(server)
            loads = [CALM_LOAD] * CALM_SECONDS + [OVERLOAD] * BURST_SECONDS + [CALM_LOAD] * (RECOVERY_SECONDS + CALM_SECONDS)
            seconds = offer(b, server, [int(load * capacity) for load in loads])
            cpu = {name: used - cpu_before.get(name, 0) for name, used in cpu_by_thread(server).items()}
            created = metric(server, "sluice_tasks_created_total") - created_before
            dropped, refused = (metric(server, f"sluice_commands_{kind}_total") for kind in ("dropped", "refused"))
            inside = metric(server, "sluice_rpc_duration_seconds_sum", "CreateTask") / metric(server, "sluice_rpcs_total", "CreateTask")
        finally:
            server.kill()
    confirmed, waits = [each["confirmed"] for each in seconds], [each["wait_max"] for each in seconds]
    shares = [statistics.mean(confirmed[begin:begin + WINDOW_SECONDS]) / capacity
              for begin in range(CALM_SECONDS, len(loads), WINDOW_SECONDS)]
    wait_after = max(waits[len(loads) - CALM_SECONDS:len(loads)])
    print(f"    {binary}: capacity {capacity:.0f}/s; {sum(confirmed)} tasks confirmed and {created:.0f} created")
    print(f"      confirmed / capacity in each {WINDOW_SECONDS} s from the start of the burst: " + " ".join(f"{each:.2f}" for each in shares))
    print(f"      longest wait: {max(waits[:CALM_SECONDS]):.2f} s before the burst, and {wait_after:.2f} s after the recovery")
    print(f"      {dropped:.0f} calls dropped and {refused:.0f} refused; on average, a call ended {inside:.2f} s after the server read it")
    print("      CPU by thread: " + ", ".join(f"{name} {used / sum(cpu.values()):.0%}" for name, used in cpu.items() if used > 0.05), flush=True)
    return min(shares[:BURST_SECONDS // WINDOW_SECONDS]), wait_after


def bench_overload(b: Any, judge: Callable[..., None]) -> None:
    print(f"overload: {CPU_SHARE:.0%} of a core, {OVERLOAD} times the capacity for {BURST_SECONDS} s, a deadline of 10 s and two retries")
    if b.baseline:
        run_burst(b, b.baseline)
    share, wait = run_burst(b, b.build / "sluice")
    judge(f"confirmed calls / capacity, in the worst {WINDOW_SECONDS} s of the burst", share, 0.5, at_most=False)
    judge(f"longest wait in seconds, {RECOVERY_SECONDS} s after the burst", wait, 1, at_most=True)
