# SPDX-License-Identifier: Apache-2.0
"""The benchmark of bench/run that measures shards, and the costs from which their capacity is calculated.

All shards run on this machine and share its cores, so their rate says nothing. What they cost does: both sides of a
comparison do the same work, in alternating turns.
"""

import concurrent.futures
import ctypes
import functools
import json
import pathlib
import re
import shutil
import statistics
import time
import urllib.request
from collections.abc import Callable, Sequence
from typing import Any

from messages import call, run_driver, tree_bytes
from server import Server
from shards import Layout, Shards

Judge = Callable[..., None]
Load = dict[str, Any]

TURNS = 3  # for each of --pairs: short turns, since the speed of a machine drifts
SHARE_MAX = 0.4
# Of each client. So many calls are in flight that a shard, too, always finds work, and syncs many of them at once.
EVEN_LOADS: dict[str, Load] = {
    "creates": {"calls": 10_000, "kind": "unnamed", "outstanding": 512},
    "publishes": {"calls": 1_200, "kind": "publish", "messages": 100, "outstanding": 16, "channels": 2},
}
CREATES: Load = {"calls": 6_000, "kind": "unnamed", "outstanding": 64}
ONE_CREATE: Load = {"calls": 300, "kind": "unnamed", "outstanding": 1, "channels": 1}
# Half of a backlog, which is larger than the caches.
BACKLOGS: dict[str, Load] = {
    "task": {"calls": 80_000, "kind": "unnamed", "outstanding": 512},
    "message": {"calls": 2_000, "kind": "publish", "messages": 100, "per_call": 100, "outstanding": 8, "channels": 2},
}
IDLE_SECONDS = 4


def cpu_seconds(server: Server) -> float:
    """From the clock of the process: the ticks in /proc are too coarse for short turns and idle nodes."""
    clock = ctypes.c_int()
    if ctypes.CDLL(None).clock_getcpuclockid(server.process.pid, ctypes.byref(clock)) != 0:
        raise RuntimeError("the server has ended:\n" + server.output())
    return time.clock_gettime(clock.value)


def layout_of(count: int) -> Layout:
    """Each shard has the project with its name."""
    return {f"s{i}": [f"projects/s{i}"] if i < count - 1 else None for i in range(count)}


def names_in(project: str) -> dict[str, str]:
    return {"queue": f"projects/{project}/locations/l/queues/bench", "topic": f"projects/{project}/topics/bench"}


def declared(projects: Sequence[str]) -> dict[str, Any]:
    return {"queues": [{"name": names_in(project)["queue"], "state": "PAUSED"} for project in projects]}


def subscribe(server: Server, project: str) -> None:
    topic = names_in(project)["topic"]
    call(server.port, "PUT", topic)
    call(server.port, "PUT", f"projects/{project}/subscriptions/bench", {"topic": topic})


def single_server(b: Any, projects: Sequence[str]) -> Server:
    server: Server = b.server(json.dumps(declared(projects)))
    for project in projects:
        subscribe(server, project)
    return server


def new_shards(b: Any, count: int) -> Shards:
    layout = layout_of(count)
    return Shards(str(b.build / "sluice"), layout, settings=declared(list(layout)))


def send(b: Any, server: Server, project: str, load: Load, content: str = "json") -> dict[str, float]:
    options = {**load, **names_in(project), "calls": int(load["calls"] * b.scale), "content": content}
    result: dict[str, float] = run_driver(b, server.address, "create_load", **options)
    return result


def even_turn(b: Any, homes: dict[str, Server], load: Load) -> list[float]:
    """One client for each project, all at once. Returns the CPU time of each project's server."""
    before = [cpu_seconds(server) for server in homes.values()]
    with concurrent.futures.ThreadPoolExecutor(len(homes)) as clients:
        list(clients.map(lambda project: send(b, homes[project], project, load), homes))
    return [cpu_seconds(server) - then for server, then in zip(homes.values(), before)]


def folder_bytes(server: Server, folder: str = "") -> int:
    size: int = tree_bytes(pathlib.Path(server.data_dir, folder))
    return size


def fetch(server: Server, path: str) -> str:
    with urllib.request.urlopen(f"http://{server.address}{path}") as response:
        return str(response.read().decode())


def await_keys(servers: Sequence[Server]) -> None:
    """A new shard generates its signing key in the background, which must not be measured."""
    for server in servers:
        fetch(server, "/jwks")


def metric(server: Server, name: str) -> float:
    return float(re.findall(rf"^{name} (\S+)$", fetch(server, "/metrics"), re.M)[0])


def logged_bytes(server: Server) -> float:
    """What was written to the log. Its files are larger, by up to two segments that are allocated in advance."""
    return metric(server, "sluice_frame_bytes_total")


def compare_even_load(b: Any, judge: Judge) -> None:
    print("  equal total work, at a concurrency that saturates each server: three clients, each with its own shard, "
          "or all with one server")
    with new_shards(b, 3) as shards:
        homes: dict[str, Server] = {node.shard: node for node in shards.nodes}
        single = single_server(b, list(homes))
        for project, node in homes.items():
            subscribe(node, project)
        servers = [single, *homes.values()]
        await_keys(servers)
        for name, load in EVEN_LOADS.items():
            turns, frames = [], [metric(server, "sluice_frames_total") for server in servers]
            for _ in range(b.pairs):
                whole, each = even_turn(b, dict.fromkeys(homes, single), load)[0], even_turn(b, homes, load)
                print(f"    {name:10} cpu of one server {whole:5.2f} s, of the shards "
                      + ", ".join(f"{seconds:.2f}" for seconds in each) + " s", flush=True)
                turns.append((whole, *each))
            frames = [metric(server, "sluice_frames_total") - before for server, before in zip(servers, frames)]
            print(f"    {name:10} syncs of one server {frames[0]:.0f}, of the shards at most {max(frames[1:]):.0f}")
            # Sums, since the stores compact, but not in the same turns.
            whole, *each = (float(sum(seconds)) for seconds in zip(*turns))
            judge(f"{name}: busiest shard / one server, CPU", max(each) / whole, SHARE_MAX, at_most=True)
        sizes = {"written to the log": [logged_bytes(server) for server in servers]}
        for server in servers:
            server.stop()  # flushes
        sizes["data directory"] = [folder_bytes(server) for server in servers]
        for title, (whole, *each) in sizes.items():
            print(f"    {title:18} of one server {whole / 1e6:5.0f} MB, of the shards "
                  + ", ".join(f"{size / 1e6:.0f}" for size in each) + " MB")
            judge(f"{title}: largest shard / one server, bytes", max(each) / whole, SHARE_MAX, at_most=True)
        shutil.rmtree(single.data_dir)


def compare_forwarding(b: Any, judge: Judge) -> None:
    print("  creates sent to the shard of their queue, or to another one; CPU of both nodes together")
    with new_shards(b, 2) as shards:
        home, other = shards.nodes

        def turn(entry: Server, load: Load) -> dict[str, float]:
            before = cpu_seconds(home) + cpu_seconds(other)
            result = send(b, entry, home.shard, load)
            return {**result, "cpu_us": (cpu_seconds(home) + cpu_seconds(other) - before) / result["calls"] * 1e6}

        def added(load: Load, figure: str) -> float:
            pairs = [(turn(home, load), turn(other, load)) for _ in range(1 + TURNS * b.pairs)][1:]
            for pair in pairs:
                print(f"    {load['outstanding']:2} in flight" + "".join(
                    f"   {name} {r['rate']:6.0f}/s, cpu {r['cpu_us']:6.1f} us, p50 {r['p50_us']:6.0f} us"
                    for name, r in zip(("direct", "forwarded"), pair)), flush=True)
            return statistics.median(forwarded[figure] - direct[figure] for direct, forwarded in pairs)

        judge("CPU that forwarding adds to a create, us", added(CREATES, "cpu_us"), 20, at_most=True)
        print(f"       p50 that it adds to one create at a time: {added(ONE_CREATE, 'p50_us'):.0f} us", flush=True)


def show_backlog_costs(b: Any, resident_mb: Callable[[int], float]) -> None:
    print("  a backlog on one server, random bytes. Tasks stay in the store, and messages in the log. "
          "Memory is the growth during the second half")
    for name, load in BACKLOGS.items():
        server = single_server(b, ["p"])
        count, memory = 0.0, []
        for _ in range(2):
            count += send(b, server, "p", load, "random")["messages"]
            memory.append(resident_mb(server.process.pid))
        logged = logged_bytes(server)
        server.stop()
        print(f"    {count:7.0f} {name + 's':8}  bytes each: store {folder_bytes(server, 'store') / count:4.0f}, "
              f"log {logged / count:4.0f}, memory {(memory[1] - memory[0]) * 2**20 / (count / 2):4.0f}   in all: "
              f"disk {folder_bytes(server) / 1e6:.0f} MB, memory {memory[1]:.0f} MB", flush=True)
        shutil.rmtree(server.data_dir)


def idle_cpu_ms(servers: Sequence[Server], seconds: float) -> float:
    """Per server and second."""
    await_keys(servers)
    before, begin = sum(map(cpu_seconds, servers)), time.monotonic()
    time.sleep(seconds)
    return (sum(map(cpu_seconds, servers)) - before) / (time.monotonic() - begin) / len(servers) * 1e3


def show_idle_costs(b: Any) -> None:
    print("  CPU time of an idle node, which polls all shards")
    seconds = max(1, IDLE_SECONDS * b.scale)
    single = b.server(json.dumps(declared(["p"])))
    print(f"    no shards {idle_cpu_ms([single], seconds):5.2f} ms/s", flush=True)
    single.stop()
    for count in (3, 10):
        with new_shards(b, count) as shards:
            print(f"    {count:2} shards {idle_cpu_ms(shards.nodes, seconds):5.2f} ms/s", flush=True)


def bench_shards(b: Any, judge: Judge, resident_mb: Callable[[int], float]) -> None:
    print("shards: tasks and messages of 1 KiB on shards of one server each, beside a server without shards")
    compare_even_load(b, judge)
    compare_forwarding(b, judge)
    show_backlog_costs(b, resident_mb)
    show_idle_costs(b)


def parts(judge: Judge, resident_mb: Callable[[int], float]) -> dict[str, Callable[[Any], None]]:
    return {"shards": functools.partial(bench_shards, judge=judge, resident_mb=resident_mb)}
