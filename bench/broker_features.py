# SPDX-License-Identifier: Apache-2.0
"""The benchmark of bench/run that compares features of Pub/Sub with their closest equivalents in other brokers.

It has no goals, since the equivalents guarantee less than the features do.
"""

import os
import pathlib
from collections.abc import Callable
from typing import Any

from broker_rounds import Load, Result, choose, drive, print_table, run_loads, run_rounds
from broker_servers import Broker, Nats, Valkey, data_folder

PEERS = (Valkey(), Nats(syncs=True), Nats(syncs=False))
LOADS = (
    Load("ordered", "1,024 ordering keys, 64 callers, 10 messages of one key per call; the order is verified",
         60_000, {"callers": 64, "batch": 10, "keys": 1_024},
         ("Valkey has no order by key. Closest: one stream with a single consumer, which cannot be scaled out.",
          "NATS has no order by key. Closest: a subject per key and a single consumer; a redelivery breaks the order.")),
    Load("exactly-once", "64 callers, one message per call; latency until the acknowledgement is confirmed",
         30_000, {"callers": 64, "confirm-acks": "true"},
         ("Valkey: the response to XACK. It also accepts XACK from a consumer whose entry another has claimed.",
          "NATS: double acknowledgements, each with a request of its own.")),
    Load("fan-out", "one topic with 100 subscriptions, 8 callers, 10 messages per call; figures per delivery",
         1_000, {"callers": 8, "batch": 10, "subscriptions": 100},
         ("Valkey: 100 consumer groups of one stream.", "NATS: 100 durable consumers of one stream.")),
)
BACKLOG = Load("backlog", "drained after a restart, with the server's files evicted from the page cache",
               100_000, {"callers": 8, "batch": 100},
               ("Valkey has no equivalent: it loads the whole stream into memory at its start, which is not counted.",
                "NATS reads the stream from its files. For both of its settings, the backlog is written without syncs."))


def evict(folder: pathlib.Path) -> None:
    """Removes the files of a folder from the page cache. That has no effect on tmpfs."""
    for path in folder.rglob("*"):
        try:
            file = os.open(path, os.O_RDONLY)
        except FileNotFoundError:  # the server has deleted it
            continue
        try:
            os.fsync(file)  # dirty pages would stay
            os.posix_fadvise(file, 0, 0, os.POSIX_FADV_DONTNEED)
        finally:
            os.close(file)


def drain_backlog(b: Any, broker: Broker) -> Result:
    writer = broker.for_filling()
    count = BACKLOG.count(b.scale, writer)
    with data_folder(b.scratch) as folder:
        with writer.running(folder):
            drive(writer, BACKLOG.name, count, {**BACKLOG.flags, "phase": "fill"})
        with broker.running(folder):
            evict(folder)
            return drive(broker, BACKLOG.name, count, {"phase": "drain"})


def bench_features(b: Any) -> None:
    print("brokers-features: ordering, exactly-once delivery, many subscriptions and a backlog on disk, with 1 KiB messages")
    brokers = choose(b, PEERS)
    if not brokers:
        return
    rounds = run_rounds(b, brokers, lambda broker: {**run_loads(b, broker, LOADS), BACKLOG.name: drain_backlog(b, broker)})
    for load in (*LOADS, BACKLOG):
        print_table(rounds, brokers, load)


def parts() -> dict[str, Callable[[Any], None]]:
    return {"brokers-features": bench_features}
