# SPDX-License-Identifier: Apache-2.0
"""The benchmark of bench/run that compares a task queue with a job table in PostgreSQL.

The table's workers run in the driver (bench/driver/postgresql.go), while Sluice sends its requests itself. So only the
CPU time of driver and server together is comparable.
"""

from __future__ import annotations

import functools
from collections.abc import Callable
from typing import Any

from broker_rounds import COLUMNS, Load, choose, print_table, ratio, run_loads, run_rounds
from broker_servers import PostgreSql

PEERS = (PostgreSql(),)
LOADS = (
    Load("light", "100 tasks per second", 300, {"rate": 100}),
    Load("full", "64 callers, one task per call", 30_000, {"callers": 64}),
)
WITHOUT_RATE_LIMIT = ("--limits-dispatches-per-second-max", "1000000")


def bench_job_table(b: Any, judge: Callable[..., None]) -> None:
    print("job-table: 1 KiB tasks created and executed by HTTP, 100 in flight; latency from create to the request's arrival")
    brokers = choose(b, PEERS, "sluice-tasks", WITHOUT_RATE_LIMIT)
    if not brokers:
        return
    print("    - PostgreSQL: an INSERT per task. Workers wait with LISTEN, delete batches in the order of the primary key\n"
          "      with FOR UPDATE SKIP LOCKED, send the requests, and commit. It has no schedule, backoff or rate limit.")
    rounds = run_rounds(b, brokers, lambda broker: run_loads(b, broker, LOADS))
    for load in LOADS:
        print_table(rounds, brokers, load, {**COLUMNS, "total_cpu_us": ("with driver us", 1)})
    if PostgreSql.name in rounds[0]:
        judge("full / PostgreSQL, rate", ratio(rounds, PostgreSql.name, "full", "rate"), 2, at_most=False)


def parts(judge: Callable[..., None]) -> dict[str, Callable[[Any], None]]:
    return {"job-table": functools.partial(bench_job_table, judge=judge)}
