# SPDX-License-Identifier: Apache-2.0
"""The work queue in a folder: rates, and what a large backlog costs a new dispatcher."""

import json
import statistics
import subprocess
from collections.abc import Callable
from typing import Any


def load(b: Any, what: str, folder: Any, *count: int) -> dict[str, float]:
    done = subprocess.run([b.tool("work_queue"), what, str(folder), *map(str, count)], stdout=subprocess.PIPE,
                          check=True, text=True)
    result = json.loads(done.stdout)
    print(f"    {what:8} {result['rate']:8.0f}/s  {result['seconds']:.2f} s  peak {result['peak_mb']:.0f} MB",
          flush=True)
    return result


def parts(judge: Callable[..., None]) -> dict[str, Callable[[Any], None]]:
    def work(b: Any) -> None:
        print("work: durable keys in a folder, 16 producers, then 16 runs of an empty handler at a time")
        keys = int(30_000 * b.scale)
        rates: dict[str, list[float]] = {"enqueue": [], "run": []}
        for pair in range(b.pairs):
            for what, values in rates.items():
                values.append(load(b, what, b.scratch / f"work{pair}", keys)["rate"])
        judge("enqueues a second", statistics.median(rates["enqueue"]), 5_000, at_most=False)
        judge("runs a second", statistics.median(rates["run"]), 2_000, at_most=False)

        backlog = int(300_000 * b.scale)
        print(f"  a new dispatcher with {backlog} queued keys, beside one with 3000")
        small, large = b.scratch / "work-small", b.scratch / "work-large"
        load(b, "enqueue", small, 3_000)
        load(b, "enqueue", large, backlog)
        few, many = ([load(b, "first", folder) for _ in range(3)] for folder in (small, large))
        judge("first run with the backlog, s", statistics.median(r["seconds"] for r in many), 1.0, at_most=True)
        judge("peak memory with the backlog / without",
              statistics.median(r["peak_mb"] for r in many) / statistics.median(r["peak_mb"] for r in few), 1.5,
              at_most=True)

    return {"work": work}
