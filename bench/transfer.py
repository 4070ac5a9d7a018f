# SPDX-License-Identifier: Apache-2.0
"""The benchmark of bench/run for `sluice tasks export` and `import`, beside `sluice sink` creating the same tasks."""

import os
import pathlib
import shutil
import statistics
import subprocess
import time
from typing import Any, NamedTuple

import sinks
from flows import Judge
from server import Server

POLL_SECONDS = 0.01


class Run(NamedTuple):
    rate: float
    peak_mb: float


def measure(command: list[str], count: int, source: str | pathlib.Path = os.devnull, output: str | pathlib.Path = os.devnull) -> Run:
    """Polls the peak memory, because the figure of wait4 is never below that of this Python process."""
    peak_mb = 0.0
    with open(source, "rb") as stdin, open(output, "wb") as stdout:
        begin = time.monotonic()
        process = subprocess.Popen(command, stdin=stdin, stdout=stdout, stderr=subprocess.DEVNULL)
        while process.poll() is None:
            _, found, rest = pathlib.Path(f"/proc/{process.pid}/status").read_text().partition("VmHWM:")
            if found:  # a process that is exiting has no memory
                peak_mb = int(rest.split()[0]) * 1024 / 1e6
            time.sleep(POLL_SECONDS)
        seconds = time.monotonic() - begin
    assert process.returncode == 0, command
    return Run(count / seconds, peak_mb)


def discard(server: Server) -> None:
    server.stop()
    shutil.rmtree(server.data_dir)


def bench_transfer(b: Any, judge: Judge) -> None:
    count = int(b.transfer_tasks * b.scale)
    print(f"transfer: export and import of {count} unordered tasks of 1 KiB, beside the sink that creates them")
    records = sinks.write_records(b, count, 1024)
    exported = b.scratch / "exported.jsonl"

    def tasks_command(verb: str, server: Server) -> list[str]:
        return [str(b.build / "sluice"), "tasks", verb, sinks.QUEUE, "--server", server.address]

    pairs = []
    for _ in range(b.pairs):
        source = b.server(sinks.paused([sinks.QUEUE]))
        runs = {"sink": measure(sinks.command(b, source.port, records, "at-least-once"), count),
                "export": measure(tasks_command("export", source), count, output=exported)}
        discard(source)
        with exported.open("rb") as lines:
            assert sum(1 for _ in lines) == count
        destination = b.server(sinks.paused([sinks.QUEUE]))
        runs["import"] = measure(tasks_command("import", destination), count, source=exported)
        discard(destination)
        print("    " + "   ".join(f"{name} {run.rate:7.0f}/s in {run.peak_mb:3.0f} MB" for name, run in runs.items()), flush=True)
        pairs.append(runs)
    exported.unlink()
    for name in "export", "import":
        judge(f"{name} / sink, rate", statistics.median(runs[name].rate / runs["sink"].rate for runs in pairs), 0.25, at_most=False)
        judge(f"{name}, peak memory, MB", max(runs[name].peak_mb for runs in pairs), 100, at_most=True)
