# SPDX-License-Identifier: Apache-2.0
"""The benchmark of bench/run that compares a server on a journal with one on its local log.

Three brokers of Apache Kafka run on the same machine, and their CPU time counts for the journal. Records are not
compressed. Standbys run only for the take-over: in use they have machines of their own.
"""

from __future__ import annotations

import functools
import statistics
import time
from collections.abc import Callable
from typing import Any

from cluster import Cluster
from messages import clear, run_driver
from server import wait_until
from versions import CONFIG, QUEUE, serve, subscribe

WARM_UP_CALLS = 20_000  # one at a time: brokers compile their code only after so many requests
LOADS: dict[str, dict[str, Any]] = {
    "one create": {"calls": 2_000, "kind": "unnamed", "outstanding": 1, "channels": 1},
    "creates": {"calls": 50_000, "kind": "unnamed", "outstanding": 1024},
    "publishes": {"calls": 2_000, "kind": "publish", "messages": 100, "per_call": 100, "outstanding": 64,
                  "channels": 2},
}
Result = dict[str, float]


def measure(b: Any, server: Any, cpu_seconds: Callable[[], float], load: dict[str, Any]) -> Result:
    before = cpu_seconds()
    result: Result = run_driver(b, server.address, "create_load", **{**load, "calls": int(load["calls"] * b.scale)})
    result["cpu_us"] = (cpu_seconds() - before) / result["messages"] * 1e6
    clear(server)
    return result


def compare(b: Any, sides: dict[str, tuple[Any, Callable[[], float]]], kind: str) -> list[list[Result]]:
    pairs = [[measure(b, *side, LOADS[kind]) for side in sides.values()] for _ in range(1 + b.pairs)][1:]
    for pair in pairs:
        print(f"    {kind:10}" + "".join(
            f"   {name} {r['message_rate']:7.0f}/s, cpu {r['cpu_us']:6.1f} us, p50 {r['p50_us']:6.0f} us"
            for name, r in zip(sides, pair)), flush=True)
    return pairs


def take_over_seconds(cluster: Any) -> float:
    """From `kill -9` of the owner to the next acknowledged create."""
    owner = cluster.start().owner()
    standby = cluster.standbys()[0]
    create = functools.partial(standby.http, "POST", f"/v2/{QUEUE}/tasks",
                               {"task": {"httpRequest": {"url": "http://127.0.0.1:9/"}}})
    create()  # the worst case: the owner has just written
    begin = time.monotonic()
    owner.kill()
    wait_until(lambda: create()[0] == 200, 60, cluster.output)
    return time.monotonic() - begin


def bench_journal(b: Any, judge: Callable[..., None], cpu_seconds: Callable[[int], float]) -> None:
    from kafka import Brokers  # of the virtual environment, into which bench/run moves after its imports

    print("journal: 1 KiB through three brokers on this machine, beside the local log")
    binary = b.build / "sluice"
    with Brokers(for_speed=True) as brokers:
        brokers.create_topic("journal")
        with Cluster(binary, brokers.url("journal"), "--config", str(b.config(CONFIG)), size=1) as cluster:
            local, owner = serve(b, binary, "local"), cluster.owner()
            subscribe(owner)
            b.load(owner.port, "unnamed", WARM_UP_CALLS * b.scale, outstanding=1, channels=1)
            sides = {"local": (local, lambda: cpu_seconds(local.process.pid)),
                     "journal": (owner, lambda: sum(map(cpu_seconds, [owner.process.pid, *brokers.pids()])))}
            judge("one create through the journal, p50, ms",
                  statistics.median(ours["p50_us"] / 1e3 for _, ours in compare(b, sides, "one create")),
                  3, at_most=True)
            judge("CPU that the journal adds to a create, brokers included, us",
                  statistics.median(ours["cpu_us"] - peer["cpu_us"] for peer, ours in compare(b, sides, "creates")),
                  30, at_most=True)
            judge("publishes, journal / local log, rate",
                  statistics.median(ours["rate"] / peer["rate"] for peer, ours in compare(b, sides, "publishes")),
                  0.6, at_most=False)
            local.stop()
            cluster.add()
            cluster.add()
            judge("longest take-over after kill -9, s", max(take_over_seconds(cluster) for _ in range(b.pairs)),
                  4, at_most=True)


def parts(judge: Callable[..., None], cpu_seconds: Callable[[int], float]) -> dict[str, Callable[[Any], None]]:
    return {"journal": functools.partial(bench_journal, judge=judge, cpu_seconds=cpu_seconds)}
