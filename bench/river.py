# SPDX-License-Identifier: Apache-2.0
"""The benchmark of bench/run that compares a task queue with River, a job queue on PostgreSQL.

Sluice sends its requests itself. River's CPU time is that of its workers, which the driver (bench/driver/river) starts,
and of PostgreSQL. The callers and the receivers count for neither.
"""

import contextlib
import functools
import json
import os
import pathlib
import ssl
import subprocess
from collections.abc import Callable
from typing import Any

from broker_rounds import OURS, Load, Result, choose, print_table, ratio, run_rounds
from broker_servers import PROGRAMS, Broker, River, Sluice, data_folder, output_of

DRIVER = PROGRAMS / "river-driver"
PEERS = (River(),)
# The driver defines their sizes.
LOADS = (Load("single", "64 callers, one task per call", 0, {}), Load("batch", "8 callers, 100 tasks per call", 0, {}),
         Load("paced", "about 100 tasks per second", 0, {}))
COLUMNS = {"count": ("count", 0), "rate": ("per second", 0), "cpu_us": ("CPU us", 0), "p50_ms": ("p50 ms", 2),
           "p99_ms": ("p99 ms", 2), "connections": ("connections", 0)}
GOALS = (("single", "rate", 6), ("batch", "rate", 3), ("paced", "connections", 2.2), ("paced", "p50_ms", 0.6))


def cpu_seconds_with_children(pid: int) -> float:
    """Returns the CPU time of a process and of its children, whether or not they have exited."""
    children = pathlib.Path(f"/proc/{pid}/task/{pid}/children")
    while True:  # A child that exits meanwhile would count twice, or not at all.
        before = children.read_text()
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            stats = [pathlib.Path(f"/proc/{each}/stat").read_text() for each in (pid, *before.split())]
            if children.read_text() == before:
                return sum(int(ticks) for each in stats for ticks in each.rsplit(")", 1)[1].split()[11:15]) / os.sysconf("SC_CLK_TCK")


def measure(b: Any, broker: Broker) -> dict[str, Result]:
    results = {}
    for load in LOADS:
        with data_folder(b.scratch) as folder, broker.running(folder):
            is_ours = isinstance(broker, Sluice)
            address = broker.address if is_ours else f"postgres://postgres@{broker.address}/postgres?sslmode=disable"
            at_start = cpu_seconds_with_children(broker.pids[0])
            done = subprocess.run([DRIVER, broker.protocol, load.name, address], stdout=subprocess.PIPE, check=True)
            result = results[load.name] = json.loads(done.stdout)
            seconds = cpu_seconds_with_children(broker.pids[0]) - at_start + result["workers_cpu_s"]
            result["cpu_us"] = 1e6 * seconds / result["count"]
    return results


def bench_river(b: Any, judge: Callable[..., None]) -> None:
    print("river: webhooks of 1 KiB accepted, signed and sent to 200 HTTPS hosts; latency from create to the request's arrival")
    if not b.has_peer("the driver, which `tools/bootstrap bench` builds", DRIVER.exists()):
        return
    with data_folder(b.scratch) as folder:
        system = pathlib.Path(ssl.get_default_verify_paths().cafile or os.devnull).read_text()
        (folder / "ca.pem").write_text(f"{system}\n{output_of(DRIVER, 'certificate')}\n")
        (folder / "secrets").write_text(f"hooks * {output_of(b.build / 'sluice', 'secret', 'create')}\n")
        brokers = choose(b, PEERS, OURS, ("--limits-dispatches-per-second-max", "1000000", "--dispatch-ca", str(folder / "ca.pem"),
                                          "--dispatch-signing-secrets", str(folder / "secrets")))
        rounds = run_rounds(b, brokers, functools.partial(measure, b))
    for load in LOADS:
        print_table(rounds, brokers, load, COLUMNS)
        for peer in rounds[0].keys() - {OURS}:
            print(f"    CPU time / {peer}: {ratio(rounds, peer, load.name, 'cpu_us'):.2f}")
    for name, figure, goal in GOALS if River.name in rounds[0] else ():
        judge(f"{name} / River, {figure}", ratio(rounds, River.name, name, figure), goal, at_most=figure != "rate")


def parts(judge: Callable[..., None]) -> dict[str, Callable[[Any], None]]:
    return {"river": functools.partial(bench_river, judge=judge)}
