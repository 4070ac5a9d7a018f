# SPDX-License-Identifier: Apache-2.0
"""Runs loads of the driver in bench/driver on several servers in turn, and prints the medians of the rounds."""

import dataclasses
import json
import statistics
import subprocess
from collections.abc import Callable, Mapping, Sequence
from typing import Any

from broker_servers import PROGRAMS, Broker, Sluice, data_folder

DRIVER = PROGRAMS / "broker-driver"
OURS = "sluice"
BASELINE = "baseline"

Result = dict[str, float]  # the output of the driver
Round = dict[str, dict[str, Result]]  # by server and load

# Key of a result: heading and decimal places.
COLUMNS = {"count": ("count", 0), "rate": ("per second", 0), "cpu_us": ("server CPU us", 1),
           "driver_cpu_us": ("client CPU us", 1), "p50_ms": ("p50 ms", 2), "p99_ms": ("p99 ms", 2),
           "resident_mb": ("resident MB", 0), "disk_read_mb": ("disk read MB", 0)}


@dataclasses.dataclass(frozen=True)
class Load:
    name: str
    title: str
    messages: int
    flags: Mapping[str, int | str]  # of the driver
    notes: Sequence[str] = ()

    def count(self, scale: float, broker: Broker) -> int:
        divisor = 1 if "rate" in self.flags else broker.count_divisor
        return max(1, int(self.messages * scale / divisor))


def choose(b: Any, peers: Sequence[Broker], protocol: str = "sluice", arguments: Sequence[str] = ()) -> list[Broker]:
    """Prints and returns the builds of Sluice and the selected peers that are installed; none without the driver."""
    if not b.has_peer("the driver, which `tools/bootstrap bench` builds", DRIVER.exists()):
        return []
    brokers: list[Broker] = [Sluice(OURS, b.build / "sluice", protocol, arguments)]
    if b.baseline:
        brokers.append(Sluice(BASELINE, b.baseline.resolve(), protocol, arguments))
    brokers += [peer for peer in peers
                if (b.peers is None or peer.name in b.peers) and b.has_peer(peer.name, peer.is_installed())]
    for broker in brokers:
        print(f"    {label(broker):12} {broker.version()}: {broker.settings}")
    print("    * syncs to disk before it confirms", flush=True)
    return brokers


def label(broker: Broker) -> str:
    return broker.name + " *" * broker.syncs


def drive(broker: Broker, name: str, messages: int, flags: Mapping[str, int | str]) -> Result:
    """One run of the driver, which has a timeout of its own, on a server that is running."""
    command = [str(DRIVER), *(f"-pid={pid}" for pid in broker.pids)]
    options = {"broker": broker.protocol, "address": broker.address, "name": name, "messages": messages, **flags}
    done = subprocess.run(command + [f"-{key}={value}" for key, value in options.items()], stdout=subprocess.PIPE,
                          check=True, text=True)
    result: Result = json.loads(done.stdout)
    result["total_cpu_us"] = result["cpu_us"] + result["driver_cpu_us"]
    return result


def run_loads(b: Any, broker: Broker, loads: Sequence[Load]) -> dict[str, Result]:
    """Runs the loads in their order on a new server. So its memory includes what earlier loads have left."""
    with data_folder(b.scratch) as folder, broker.running(folder):
        return {load.name: drive(broker, load.name, load.count(b.scale, broker), load.flags) for load in loads}


def run_rounds(b: Any, brokers: Sequence[Broker], measure: Callable[[Broker], dict[str, Result]]) -> list[Round]:
    rounds: list[Round] = []
    for number in range(1, b.pairs + 1):
        rounds.append({})
        # The order alternates, so that a machine that speeds up or slows down favours no server.
        for broker in brokers if number % 2 else reversed(brokers):
            results = rounds[-1][broker.name] = measure(broker)
            print(f"    round {number} {broker.name:10}" + "".join(
                f"  {load} {r['rate']:.0f}/s {r['cpu_us']:.1f} us" for load, r in results.items()), flush=True)
    return rounds


def median(rounds: Sequence[Round], server: str, load: str, figure: str) -> float:
    return statistics.median(each[server][load][figure] for each in rounds)


def ratio(rounds: Sequence[Round], peer: str, load: str, figure: str, ours: str = OURS) -> float:
    """The median of Sluice's figure divided by the peer's of the same round."""
    return statistics.median(each[ours][load][figure] / each[peer][load][figure] for each in rounds)


def print_table(rounds: Sequence[Round], brokers: Sequence[Broker], load: Load,
                columns: Mapping[str, tuple[str, int]] = COLUMNS) -> None:
    print(f"  {load.name}: {load.title}")
    for note in load.notes:
        print(f"    - {note}")
    shown = {key: column for key, column in columns.items() if key in rounds[0][OURS][load.name]}
    print(f"    {'':12}" + "".join(f"{heading:>15}" for heading, _ in shown.values()))
    for broker in brokers:
        row = "".join(f"{median(rounds, broker.name, load.name, key):15.{places}f}" for key, (_, places) in shown.items())
        duplicates = sum(each[broker.name][load.name]["duplicates"] for each in rounds)
        print(f"    {label(broker):12}{row}" + (f"  ({duplicates} duplicates)" if duplicates else ""), flush=True)
    if BASELINE in rounds[0]:
        print(f"    rate / baseline: {ratio(rounds, BASELINE, load.name, 'rate'):.2f}", flush=True)
