# SPDX-License-Identifier: Apache-2.0
"""The benchmark of bench/run that compares Pub/Sub with other brokers, from light to full load."""

import functools
import os
import unittest.mock
from collections.abc import Callable
from typing import Any

from broker_rounds import OURS, Load, choose, median, print_table, ratio, run_loads, run_rounds
from broker_servers import Nats, RabbitMq, Valkey

PEERS = (Valkey(), Nats(syncs=True), Nats(syncs=False), RabbitMq())
# Light loads come first, so that they see neither the memory nor the background work of the others.
LOADS = (
    Load("light", "100 messages per second", 300, {"rate": 100}),
    Load("moderate", "1,000 messages per second", 3_000, {"rate": 1_000}),
    Load("single", "64 callers, one message per call", 60_000, {"callers": 64}),
    Load("batches", "8 callers, 100 messages per call", 200_000, {"callers": 8, "batch": 100}),
)
# Load, figure, its name, and the goal relative to Valkey: a minimum for rates, otherwise a maximum.
GOALS = (
    ("light", "p50_ms", "p50", 1.1),
    ("light", "cpu_us", "server CPU", 1.25),
    ("moderate", "p99_ms", "p99", 1.25),
    ("moderate", "cpu_us", "server CPU", 1.25),
    ("single", "cpu_us", "server CPU", 0.8),
    ("single", "rate", "rate", 1.0),
    ("batches", "cpu_us", "server CPU", 0.42),
    ("batches", "rate", "rate", 2.1),
)


def bench_brokers(b: Any, judge: Callable[..., None]) -> None:
    print("brokers: 1 KiB messages published, delivered and acknowledged; latency from publish to delivery")
    brokers = choose(b, PEERS)
    if not brokers:
        return
    rounds = run_rounds(b, brokers, lambda broker: run_loads(b, broker, LOADS))
    for each in LOADS:
        print_table(rounds, brokers, each)
    if Valkey.name in rounds[0]:
        for load, figure, what, goal in GOALS:
            judge(f"{load} / Valkey, {what}", ratio(rounds, Valkey.name, load, figure), goal, at_most=figure != "rate")
    else:
        print("    the goals relative to Valkey are not judged without it")
    memory = {load.name: median(rounds, OURS, load.name, "resident_mb") for load in LOADS}
    judge("memory at light load, MB", memory["light"], 29, at_most=True)
    judge("memory at full load, MB", max(memory["single"], memory["batches"]), 160, at_most=True)


def bench_slow_disk(b: Any) -> None:
    print("slow-disk: the full loads of `brokers` beside Valkey, with a simulated delay of 2 ms in each sync")
    brokers = choose(b, [Valkey()])
    if not brokers:
        return
    loads = [load for load in LOADS if "rate" not in load.flags]
    with unittest.mock.patch.dict(os.environ, LD_PRELOAD=str(b.build / "tests" / "libother_machine.so"), SYNC_DELAY_MS="2"):
        rounds = run_rounds(b, brokers, lambda broker: run_loads(b, broker, loads))
    for load in loads:
        print_table(rounds, brokers, load)


def parts(judge: Callable[..., None]) -> dict[str, Callable[[Any], None]]:
    return {"brokers": functools.partial(bench_brokers, judge=judge), "slow-disk": bench_slow_disk}
