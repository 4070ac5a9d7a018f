# SPDX-License-Identifier: Apache-2.0
"""Start time, idle memory and size of the server, beside Google's emulator for Pub/Sub.

The emulator is a component of gcloud and needs Java. `gcloud beta emulators pubsub start` runs the program that is
started here; gcloud itself would take longer, and download the component if it is missing.
"""

import pathlib
import statistics
import subprocess
import time
from collections.abc import Callable
from typing import Any

from messages import tree_bytes
from pubsub_emulator import answers, emulator_folder, running_emulator
from server import Server

ROOT = pathlib.Path(__file__).resolve().parents[1]


def start_seconds(b: Any, data: pathlib.Path | None, config: str) -> tuple[float, Server]:
    """Starts a server, with the data of an earlier one if given."""
    begin = time.monotonic()
    server: Server = b.server(config, data)
    return time.monotonic() - begin, server


def program_mb(binary: pathlib.Path, scratch: pathlib.Path) -> tuple[float, float]:
    """The stripped program, alone and with the libraries that packages bring along."""
    bundle = scratch / "bundle"
    subprocess.run([ROOT / "packaging" / "bundle", binary, bundle], check=True)
    return (bundle / "bin" / "sluice").stat().st_size / 1e6, tree_bytes(bundle) / 1e6


def show(name: str, ready: list[float], memory: list[float], size: str) -> None:
    print(f"    {name:9} ready in {statistics.median(ready) * 1e3:5.0f} ms   {statistics.median(memory):4.0f} MB idle   "
          f"{size}", flush=True)


def measure_emulator(b: Any, resident_mb: Callable[[int], float]) -> tuple[float, float] | None:
    """Median seconds and megabytes."""
    folder = emulator_folder()
    if not b.has_peer("Google's Pub/Sub emulator", folder) or folder is None:
        return None
    ready, memory = [], []
    for _ in range(min(3, b.pairs)):
        with running_emulator(folder) as emulator:
            ready.append(emulator.start_seconds)
            memory.append(resident_mb(emulator.process_id))
    show("emulator", ready, memory, f"{tree_bytes(folder) / 1e6:.0f} MB, and Java")
    return statistics.median(ready), statistics.median(memory)


def bench_start(b: Any, judge: Callable[..., None], resident_mb: Callable[[int], float]) -> None:
    print("start: ready on an empty store and after a kill, idle memory, size, beside Google's emulator")
    empty, killed, memory = [], [], []
    for _ in range(max(5, b.pairs)):
        took, server = start_seconds(b, None, "{}\n")
        empty.append(took)
        assert answers(server.port)  # a first call, as for the emulator, which needs a third more memory after it
        memory.append(resident_mb(server.process.pid))
        server.kill()
        took, server = start_seconds(b, pathlib.Path(server.data_dir), "{}\n")
        killed.append(took)
        server.stop()
    program, bundle = program_mb(b.build / "sluice", b.scratch)
    show("sluice", empty, memory, f"{bundle:.0f} MB with all libraries")
    emulator = measure_emulator(b, resident_mb)
    judge("ready on an empty store, ms", statistics.median(empty) * 1e3, 40, at_most=True)
    judge("ready after a kill, ms", statistics.median(killed) * 1e3, 40, at_most=True)
    judge("idle memory, MB", statistics.median(memory), 25, at_most=True)
    judge("stripped program, MB", program, 18, at_most=True)
    if emulator is not None:
        judge("start time / emulator", statistics.median(empty) / emulator[0], 0.1, at_most=True)
        judge("idle memory / emulator", statistics.median(memory) / emulator[1], 0.5, at_most=True)


def parts(judge: Callable[..., None], resident_mb: Callable[[int], float]) -> dict[str, Callable[[Any], None]]:
    def start(b: Any) -> None:
        bench_start(b, judge, resident_mb)

    return {"start": start}
