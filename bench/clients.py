# SPDX-License-Identifier: Apache-2.0
"""The benchmarks of bench/run for what a record costs the process of the sink."""

import functools
import json
import pathlib
import shutil
import statistics
import subprocess
from collections.abc import Callable
from typing import Any

import sinks

ROOT = pathlib.Path(__file__).resolve().parents[1]
JARS = ROOT / ".deps" / "java" / "lib"
SOURCES = ROOT / "bench" / "java"
RECORDS = 200_000
JAVA = {"google": "Google's Java client", "grpc": "grpc-java"}  # the clients of CreateLoad


def run(command: list[str]) -> dict[str, float]:
    done = subprocess.run(command, capture_output=True, check=False, text=True)
    if done.returncode != 0:
        raise RuntimeError(f"{command[0]} failed: {done.stderr}")
    return json.loads(done.stdout)


def compile_java(b: Any) -> pathlib.Path | None:
    """The folder with the classes of bench/java, or nothing without a JDK or the jars of tools/bootstrap."""
    if not shutil.which("javac") or not any(JARS.glob("google-cloud-tasks-*.jar")):
        return None
    classes = b.scratch / "classes"
    subprocess.run(["javac", "-d", classes, "-cp", f"{JARS}/*", *SOURCES.glob("*.java")], check=True)
    return classes


def bench_client(b: Any, judge: Callable[..., None]) -> None:
    print("sink-client: client CPU of an eager sink, 1 KiB, 64 outstanding on 4 channels, beside clients in Java")
    records = str(int(RECORDS * b.scale))
    server = b.server(sinks.paused([sinks.QUEUE]))
    # Creates as many tasks as the sink, which measures two runs.
    commands = {"sink": [b.tool("sink_routes"), server.address, str(int(records) // 2), sinks.QUEUE]}
    classes = compile_java(b)
    for client, name in JAVA.items():
        if b.has_peer(name, classes):
            commands[name] = ["java", "-cp", f"{classes}:{JARS}/*", "CreateLoad", client, str(server.port), records,
                              sinks.QUEUE]
    cpu: dict[str, list[float]] = {name: [] for name in commands}
    for _ in range(b.pairs):
        for name, command in commands.items():
            result = run(command)
            rate = result.get("rate", result.get("even"))
            print(f"    {name:20} {rate:8.0f}/s  cpu {result['cpu_us']:6.1f} us", flush=True)
            cpu[name].append(result["cpu_us"])
    server.stop()
    judge("eager sink, client CPU a record, us", statistics.median(cpu["sink"]), 12, at_most=True)
    for name in JAVA.values():
        if name in cpu:
            ratio = statistics.median(cpu["sink"]) / statistics.median(cpu[name])
            judge(f"eager sink / {name}, client CPU", ratio, 0.5, at_most=True)


def bench_versions(b: Any, judge: Callable[..., None]) -> None:
    print("sink-versions: `sluice sink` beside that of another build, with the same server")
    if not b.has_peer("another build", b.baseline):
        return
    count = int(100_000 * b.scale)
    records = sinks.write_records(b, count, 1024)
    server = b.server(sinks.paused([sinks.QUEUE]))
    ratios = []
    for _ in range(b.pairs):
        command = sinks.command(b, server.port, records, "at-least-once", *sinks.FOUR)
        baseline = sinks.rate([str(b.baseline), *command[1:]], count)
        this = sinks.rate(command, count)
        print(f"    baseline {baseline:8.0f}/s  this {this:8.0f}/s", flush=True)
        ratios.append(this / baseline)
    server.stop()
    judge("sluice sink / baseline, rate", statistics.median(ratios), 0.95, at_most=False)


def parts(judge: Callable[..., None]) -> dict[str, Callable[[Any], None]]:
    return {"sink-client": functools.partial(bench_client, judge=judge),
            "sink-versions": functools.partial(bench_versions, judge=judge)}
