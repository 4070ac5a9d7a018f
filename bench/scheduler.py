# SPDX-License-Identifier: Apache-2.0
"""The benchmark of bench/run for recurring jobs that are all due in the same minute."""

import pathlib
import statistics
import time

from flows import Judge
from https import OURS, Load, Rig, call, peak_mb

JOBS = Load("jobs", 10_000)
IDLE_SECONDS = 10  # a multiple of the periods of the server's maintenance


def idle_wakeups(pid: int) -> float:
    """How often the threads of a process wake up in a second."""
    def switches() -> int:
        return sum(int(path.read_text().split("\nvoluntary_ctxt_switches:")[1].split()[0])
                   for path in pathlib.Path(f"/proc/{pid}/task").glob("*/status"))

    def sample() -> float:
        before = switches()
        time.sleep(IDLE_SECONDS)
        return (switches() - before) / IDLE_SECONDS

    time.sleep(2)
    # The store is flushed once within 30 seconds of the last write. Polling would show in both samples.
    return min(sample(), sample())


def measure(rig: Rig) -> tuple[float, float, float]:
    """Returns the seconds until the last request, and the memory and idle wakeups that the jobs add."""
    with rig.receivers(JOBS) as (urls, wait_for), rig.server(rig.builds[OURS], {}) as server:
        pid = server.process.pid
        wakeups_before, memory_before = idle_wakeups(pid), peak_mb(pid)
        due = (time.time() + 120) // 60 * 60
        for index in range(JOBS.count):
            call(server, "POST", "/v1/projects/p/locations/l/jobs",
                 {"schedule": f"{time.gmtime(due).tm_min} * * * *", "timeZone": "Europe/Berlin", "httpTarget": {"uri": urls[index % len(urls)]}})
        wakeups = idle_wakeups(pid)
        assert time.time() < due, "creating the jobs took too long"
        time.sleep(due - time.time())
        wait_for(JOBS.count)
        return time.time() - due, peak_mb(pid) - memory_before, wakeups - wakeups_before


def bench_jobs(rig: Rig, judge: Judge) -> None:
    print(f"jobs: {JOBS.count:,} jobs are due in the same minute, for {JOBS.hosts} HTTPS hosts")
    rounds = [(JOBS.count / rig.measure_go(JOBS, JOBS.count)["rate"], *measure(rig)) for _ in range(rig.b.pairs)]
    control, seconds, memory, wakeups = map(statistics.median, zip(*rounds, strict=True))
    print(f"    a plain Go client needs {control:.2f} s for as many requests; Sluice / Go: {seconds / control:.2f}")
    judge("until the last request, s", seconds, 5, at_most=True)
    judge("extra memory, MiB", memory, 64, at_most=True)
    judge("extra wakeups per idle second", wakeups, 0.5, at_most=True)


PARTS = {"jobs": bench_jobs}
