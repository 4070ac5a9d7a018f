# SPDX-License-Identifier: Apache-2.0
"""The benchmarks of bench/run for access control, and for the calls behind the web pages."""

import functools
import pathlib
import re
import subprocess
from collections.abc import Callable
from typing import Any

MEASURE = pathlib.Path(__file__).resolve().parents[1] / "tests/console/measure.mjs"
QUEUES = 10_000
TASKS = 1_000_000


def figures(pattern: str, *command: object) -> list[float]:
    """Shows the output of a program, and returns the numbers that the pattern finds in it."""
    output = subprocess.run([str(part) for part in command], stdout=subprocess.PIPE, check=True, text=True).stdout
    for line in output.splitlines():
        print(f"    {line}", flush=True)
    return [float(number) for number in re.findall(pattern, output)]


def bench_access(b: Any, judge: Callable[..., None]) -> None:
    print("access: who calls, by a web token that was verified before, and may it publish")
    caller_ns, decision_ns = figures(r"(\d+) ns", b.tool("access"))
    judge("access check, us", (caller_ns + decision_ns) / 1000, 1, at_most=True)


def bench_pages(b: Any, judge: Callable[..., None]) -> None:
    print("pages: the calls behind them")
    medians = figures(r"overview.*: median ([\d.]+) ms", "node", MEASURE, "--server", b.build / "sluice",
                      "--queues", int(QUEUES * b.scale), "--tasks", int(TASKS * b.scale))
    judge("slowest kind of overview, ms", max(medians), 50, at_most=True)


def parts(judge: Callable[..., None]) -> dict[str, Callable[[Any], None]]:
    return {"access": functools.partial(bench_access, judge=judge), "pages": functools.partial(bench_pages, judge=judge)}
