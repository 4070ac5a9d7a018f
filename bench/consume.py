# SPDX-License-Identifier: Apache-2.0
"""The benchmarks of bench/run for consumers and publishers: one process handles a backlog, or publishes."""

import functools
import json
import os
import pathlib
import statistics
import subprocess
from collections.abc import Callable, Mapping
from typing import Any

import messages

ROOT = pathlib.Path(__file__).resolve().parents[1]
MESSAGES = 500_000
OUTSTANDING = 10_000


def run(command: list[str], environment: Mapping[str, str] | None = None) -> dict[str, float]:
    """The output of a consumer, with its CPU time for each message."""
    process = subprocess.Popen(command, stdout=subprocess.PIPE, env={**os.environ, **(environment or {})})
    assert process.stdout is not None
    output = process.stdout.read()
    _, status, usage = os.wait4(process.pid, 0)
    process.returncode = os.waitstatus_to_exitcode(status)
    if process.returncode != 0:
        raise RuntimeError(f"{command[0]} ended with {process.returncode}")
    result: dict[str, float] = json.loads(output)
    result["cpu_us"] = (usage.ru_utime + usage.ru_stime) / result["calls"] * 1e6
    return result


def build_go(b: Any, name: str = "consume_load") -> str:
    """The program with Google's Go client; empty without Go and the modules of tools/bootstrap."""
    program = b.scratch / name
    folder = ROOT / "tests" / "conformance" / "go"
    built = subprocess.run([folder / "run", ROOT / ".deps" / "go", "--program", name, program], check=False)
    return str(program) if built.returncode == 0 else ""


def bench_consume(b: Any, judge: Callable[..., None]) -> None:
    print("consume: a backlog of 1 KiB messages, one process with an empty handler")
    server = messages.messaging(b)
    count = int(MESSAGES * b.scale)
    project, subscription = messages.SUBSCRIPTION.split("/")[1::2]
    ours = [b.tool("consume_load"), server.address, project, subscription]
    commands: dict[str, list[str]] = {
        "driver": [b.tool("deliver_load"), "--target", server.address, "--publishers", "0", "--streams", "1",
                   "--messages", str(count)],
        "consumer": [*ours, str(count)]}
    go = build_go(b)
    if b.has_peer("Google's Go client", go):
        commands["go"] = [go, project, subscription, str(count)]
    runs: dict[str, list[dict[str, float]]] = {name: [] for name in commands}
    for _ in range(b.pairs):
        for name, command in commands.items():
            b.load(server.port, "publish", count // 100, messages=100, outstanding=8, channels=2)
            result = run(command, {"PUBSUB_EMULATOR_HOST": server.address})
            messages.clear(server)
            print(f"    {name:10} {result['rate']:8.0f} messages/s  cpu {result['cpu_us']:5.2f} us", flush=True)
            runs[name].append(result)

    def ratio(peer: str, figure: str) -> float:
        pairs = zip(runs["consumer"], runs[peer], strict=True)
        return statistics.median(mine[figure] / other[figure] for mine, other in pairs)
    judge("consumer / bare StreamingPull driver, rate", ratio("driver", "rate"), 0.8, at_most=False)
    if "go" in runs:
        judge("messages a CPU second / Google's Go client", 1 / ratio("go", "cpu_us"), 3, at_most=False)
    b.load(server.port, "publish", OUTSTANDING // 100, messages=100, outstanding=1, channels=1)
    held = run([*ours, str(OUTSTANDING), "--hold"])
    judge(f"memory with {OUTSTANDING} outstanding messages, MB", held["memory_mb"], 60, at_most=True)
    server.stop()


def bench_publisher(b: Any, judge: Callable[..., None]) -> None:
    print("publisher: 1 KiB messages published one by one, beside the driver of `publish` with its ready requests")
    server = messages.messaging(b)
    count = int(MESSAGES * b.scale)
    ratios = []
    for _ in range(b.pairs):
        driver = messages.run_driver(b, server.address, "create_load", per_call=100, kind="publish", messages=100,
                                     calls=count // 100, outstanding=8, channels=2)
        messages.clear(server)
        ours = run([b.tool("publisher_load"), server.address, messages.TOPIC, str(count), "1024"])
        messages.clear(server)
        print(f"    driver     {driver['message_rate']:8.0f} messages/s\n"
              f"    publisher  {ours['rate']:8.0f} messages/s  cpu {ours['cpu_us']:5.2f} us", flush=True)
        ratios.append(ours["rate"] / driver["message_rate"])
    judge("publisher / bare driver, rate", statistics.median(ratios), 0.5, at_most=False)
    server.stop()


def parts(judge: Callable[..., None]) -> dict[str, Callable[..., None]]:
    return {"consume": functools.partial(bench_consume, judge=judge),
            "publisher": functools.partial(bench_publisher, judge=judge)}
