# SPDX-License-Identifier: Apache-2.0
"""The benchmark of bench/run that compares this build with another one, `--baseline BINARY`.

Both servers run at the same time with their own data, and get the same load alternately.
"""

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


def bench_streams(b: Any, judge: Callable[..., None], cpu_seconds: Callable[[int], float]) -> None:
    """Replays one backlog, so that neither publishing nor the disk hides a change in the cost of delivery."""
    print("versions-streams: healthy subscribers that read a backlog, beside another build")
    if not b.has_peer("another build", b.baseline):
        return
    for body, count, batch in ((1024, 100_000, 100), (1_000_000, 300, 1)):
        servers = [serve(b, b.baseline, f"baseline-{body}"), serve(b, b.build / "sluice", f"this-{body}")]
        for server in servers:
            call(server.port, "PATCH", SUBSCRIPTION, {"subscription": {"retainAckedMessages": True}, "updateMask": "retainAckedMessages"})
            drive(b, cpu_seconds, server, "deliver_load", messages=count, body=body, batch=batch)
        for name, streams, is_shared in (("1 stream", 1, 0), ("8 streams", 8, 0), ("8 on one connection", 8, 1)):
            runs: dict[Server, list[Any]] = {server: [] for server in servers}
            for pair in range(b.pairs):
                for server in servers[::-1 if pair % 2 else 1]:
                    call(server.port, "POST", SUBSCRIPTION + ":seek", {"time": "2000-01-01T00:00:00Z"})
                    runs[server].append(drive(b, cpu_seconds, server, "deliver_load", messages=count, batch=batch, publishers=0,
                                              streams=streams, one_connection=is_shared))
            for field, goal in (("cpu_us", 1.03), ("rate", 0.97)):
                ratio = statistics.median(new[field] / old[field] for old, new in zip(*runs.values()))
                judge(f"{body} bytes, {name}: {field} / baseline", ratio, goal, at_most=goal > 1)
        for server in servers:
            server.stop()


def parts(judge: Callable[..., None], cpu_seconds: Callable[[int], float]) -> dict[str, Callable[[Any], None]]:
    return {"versions": functools.partial(bench_versions, judge=judge, cpu_seconds=cpu_seconds),
            "versions-streams": functools.partial(bench_streams, judge=judge, cpu_seconds=cpu_seconds)}
