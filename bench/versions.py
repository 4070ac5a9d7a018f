# SPDX-License-Identifier: Apache-2.0
"""The benchmark of bench/run that compares this build with another one, `--baseline BINARY`.

Both servers run at the same time with their own data, and get the same load alternately.
"""

from __future__ import annotations

import functools
import statistics
from collections.abc import Callable
from typing import Any

from messages import SUBSCRIPTION, TOPIC, call, clear, drive
from server import Server

QUEUE = "projects/p/locations/l/queues/bench"
CONFIG = f"queues: [{{name: {QUEUE}, state: PAUSED}}]\n"
AT_MOST = 1.05  # relative CPU time; repeated runs of one build differ by this much
SHARED_AT_MOST = 1.1  # streams that share a burst get more, smaller responses

# Name: the load generator and its options. `scale` multiplies the first option.
LOADS: dict[str, tuple[str, dict[str, Any]]] = {
    "create": ("create_load", {"calls": 40_000, "kind": "unnamed"}),
    "publish": ("create_load", {"calls": 10_000, "kind": "publish", "messages": 100, "per_call": 100,
                                "outstanding": 8, "channels": 2}),
    "deliver": ("deliver_load", {"messages": 500_000, "streams": 4}),
    "1 stream": ("deliver_load", {"messages": 500_000, "streams": 1}),
    "8 streams": ("deliver_load", {"messages": 500_000, "streams": 8}),
}


def subscribe(server: Server) -> None:
    call(server.port, "PUT", TOPIC)
    call(server.port, "PUT", SUBSCRIPTION, {"topic": TOPIC})


def serve(b: Any, binary: Any, name: str) -> Server:
    server = Server(binary, b.scratch / f"version-{name}", "--config", str(b.config(CONFIG))).start()
    subscribe(server)
    return server


def bench_versions(b: Any, judge: Callable[..., None], cpu_seconds: Callable[[int], float]) -> None:
    print("versions: server CPU of creates, publishes and deliveries, beside another build")
    if not b.has_peer("another build", b.baseline):
        return
    servers = {"baseline": serve(b, b.baseline, "baseline"), "this": serve(b, b.build / "sluice", "this")}
    for kind, (tool, options) in LOADS.items():
        first = next(iter(options))
        load = {**options, first: max(100, int(options[first] * b.scale))}
        ratios = []
        for pair in range(b.pairs + 1):
            cpu = {}
            for name, server in servers.items():
                cpu[name] = drive(b, cpu_seconds, server, tool, **load)["cpu_us"]
                clear(server)
            if pair > 0:  # the first is a warm-up
                print(f"    {kind:8} baseline {cpu['baseline']:6.2f} us   this {cpu['this']:6.2f} us", flush=True)
                ratios.append(cpu["this"] / cpu["baseline"])
        judge(f"{kind}: CPU / baseline", statistics.median(ratios), SHARED_AT_MOST if kind == "8 streams" else AT_MOST, at_most=True)
    for server in servers.values():
        server.stop()


def parts(judge: Callable[..., None], cpu_seconds: Callable[[int], float]) -> dict[str, Callable[[Any], None]]:
    return {"versions": functools.partial(bench_versions, judge=judge, cpu_seconds=cpu_seconds)}
