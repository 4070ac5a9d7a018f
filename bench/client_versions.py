# SPDX-License-Identifier: Apache-2.0
"""The benchmarks of bench/run for `sluice consume`, `sluice work run`, and `sluice sink` with a file and with a subscription.

With `--baseline BINARY`, both builds run each command in alternating order, each against a new server of this build.
"""

import contextlib
import os
import pathlib
import statistics
import subprocess
import tempfile
import time
from collections.abc import Callable, Mapping
from typing import Any

import sinks

AT_LEAST = 0.95
TO_QUEUE = ["--queue", "bench", "--http.url", sinks.TARGET]
# A dead letter policy makes the clients limit what they lease, which is their slower path.
RESOURCES = ["topics create jobs dead", "subscriptions create dead --topic dead",
             "subscriptions create jobs --topic jobs --dead-letter-topic dead"]
# The number of records and the command of each load.
LOADS = {
    "consume": (4_000, ["consume", "jobs", "--until-empty", "--", "true"]),
    "sink from a file": (100_000, ["sink", "--from", "FILE", *TO_QUEUE]),
    "sink from Pub/Sub": (100_000, ["sink", "--from", "pubsub:jobs", "--until-empty", *TO_QUEUE]),
    "work run": (4_000, ["work", "run", "--concurrency", "8", "--until-empty", "--", "true"]),
}
# A worker that searched all processes after each command would be several times slower on a crowded machine.
OTHER_PROCESSES = 2_000
CROWDED_LOADS = {name: (10_000, LOADS[name][1]) for name in ("consume", "work run")}
CROWDED_AT_LEAST = 0.83  # the commands may take 20% longer


def rate(b: Any, binary: pathlib.Path, count: int, words: list[str]) -> float:
    """Returns the records per second, from the start of the command to its end."""
    records = sinks.write_records(b, count, 1024)
    server = b.server(sinks.paused(["bench"]))

    def run(program: pathlib.Path, *arguments: str) -> None:
        with records.open() as lines:
            subprocess.run([program, *arguments], stdin=lines, capture_output=True, check=True,
                           env={**os.environ, "SLUICE_SERVER": server.address})
    try:
        if "FILE" not in words:
            for line in [*RESOURCES, "publish jobs -"]:
                run(b.build / "sluice", *line.split())
        begin = time.monotonic()
        run(binary, *(str(records) if word == "FILE" else word for word in words))
        return count / (time.monotonic() - begin)
    finally:
        server.stop()


def work_rate(b: Any, binary: pathlib.Path, count: int, words: list[str]) -> float:
    """Returns the keys per second of a command of the work queue, which needs no server."""
    with tempfile.TemporaryDirectory(dir=b.scratch) as store:
        keys = "".join(f"key-{number}\n" for number in range(count))
        subprocess.run([binary, "work", "enqueue", "--store", store, "-"], input=keys, text=True, capture_output=True, check=True)
        begin = time.monotonic()
        subprocess.run([binary, *words[:2], "--store", store, *words[2:]], capture_output=True, check=True)
        return count / (time.monotonic() - begin)


def compare(b: Any, judge: Callable[..., None], loads: Mapping[str, tuple[int, list[str]]], at_least: float) -> None:
    builds = [("this", b.build / "sluice")]
    if b.has_peer("another build", b.baseline):
        builds.append(("baseline", b.baseline))
    for name, (count, words) in loads.items():
        measure = work_rate if words[0] == "work" else rate
        ratios = []
        for _ in range(b.pairs):
            builds.reverse()
            rates = {build: measure(b, binary, int(count * b.scale), words) for build, binary in builds}
            print(f"    {name:18}", *(f"{build} {rates[build]:8.0f}/s " for build in sorted(rates)), flush=True)
            if "baseline" in rates:
                ratios.append(rates["this"] / rates["baseline"])
        if ratios:
            judge(f"{name}: rate / baseline", statistics.median(ratios), at_least, at_most=False)


def parts(judge: Callable[..., None]) -> dict[str, Callable[[Any], None]]:
    def versions(b: Any) -> None:
        print("client-versions: the commands consume and sink with records of 1 KiB, and work run, beside another build")
        compare(b, judge, LOADS, AT_LEAST)

    def crowded(b: Any) -> None:
        print(f"client-crowded: short commands on a machine with {OTHER_PROCESSES} idle processes, beside another build")
        with contextlib.ExitStack() as others:
            for _ in range(OTHER_PROCESSES):
                process = others.enter_context(subprocess.Popen(["sleep", "1h"]))
                others.callback(process.kill)
            compare(b, judge, CROWDED_LOADS, CROWDED_AT_LEAST)

    return {"client-versions": versions, "client-crowded": crowded}
