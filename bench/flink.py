# SPDX-License-Identifier: Apache-2.0
"""The benchmark of bench/run for the sink for Apache Flink.

A job in a mini cluster passes records to the sink, to sinks over clients in Java, and to one that discards them.
What the last one costs is Flink's own share, and is subtracted from the others.
"""

import functools
import pathlib
import shutil
import statistics
import subprocess
from collections.abc import Callable
from typing import Any

import clients
import sinks
from maven import MODE_PROPERTY, Sink

ROOT = pathlib.Path(__file__).resolve().parents[1]
REPOSITORY = ROOT / ".deps" / "flink" / "repository"
RECORDS = 200_000
PAIRS_MAX = 3  # one takes some minutes
# Exactly once, each task also passes through a checkpoint, which no peer has.
GOALS = {"at-least-once": 0.5, "exactly-once": 0.8}
JVM_OPTIONS = ("-Xmx1g", "-Dorg.slf4j.simpleLogger.defaultLogLevel=error")


def compile_jobs(b: Any) -> str | None:
    """The class path of FlinkLoad, or nothing without what `tools/bootstrap all` and `tools/bootstrap flink` install."""
    if not shutil.which("javac") or not any(clients.JARS.glob("google-cloud-tasks-*.jar")) or not REPOSITORY.exists():
        return None
    libraries = f"{Sink('2', b.build, REPOSITORY).classpath(is_sql=False)}:{clients.JARS}/*"
    classes = b.scratch / "flink-classes"
    subprocess.run(["javac", "-d", classes, "-cp", libraries, *clients.SOURCES.rglob("*.java")], check=True)
    return f"{classes}:{libraries}"


def measure(b: Any, classpath: str, sink: str, parallelism: int, mode: str = "native") -> dict[str, float]:
    """One job against a new server: what earlier jobs left behind would slow it down."""
    server = b.server(sinks.paused([sinks.QUEUE]))
    checkpoints = b.scratch / f"flink{b.serial}"
    result = clients.run(["java", *JVM_OPTIONS, f"-D{MODE_PROPERTY}={mode}", "-cp", classpath, "FlinkLoad", sink,
                          str(server.port), str(int(RECORDS * b.scale)), sinks.QUEUE, str(parallelism), str(checkpoints)])
    server.stop()
    shutil.rmtree(checkpoints, ignore_errors=True)
    result["cpu_us"] = result["jvm_us"] + result["helper_us"]
    return result


def compare(b: Any, judge: Callable[..., None], classpath: str, parallelism: int) -> None:
    print(f"  parallelism {parallelism}")
    ratios: dict[tuple[str, str], list[float]] = {}
    for _ in range(min(PAIRS_MAX, b.pairs)):
        results = {sink: measure(b, classpath, sink, parallelism) for sink in ("discard", *GOALS, *clients.JAVA)}
        own = results.pop("discard")["cpu_us"]
        print(f"    Flink alone {own:28.1f} us", flush=True)
        for sink, r in results.items():
            r["cpu_us"] -= own
            print(f"    {sink:13} {r['rate']:8.0f}/s  cpu {r['cpu_us']:9.1f} us, of it {r['helper_us']:.1f} us in helpers",
                  flush=True)
        for guarantee in GOALS:
            for peer in clients.JAVA:
                ratios.setdefault((guarantee, peer), []).append(results[guarantee]["cpu_us"] / results[peer]["cpu_us"])
    for (guarantee, peer), values in ratios.items():
        judge(f"{guarantee}, parallelism {parallelism} / {clients.JAVA[peer]}, CPU", statistics.median(values),
              GOALS[guarantee], at_most=True)


def bench_flink(b: Any, judge: Callable[..., None]) -> None:
    print("flink: jobs with 1 KiB records, 64 outstanding on 4 channels a subtask, beside sinks over clients in Java")
    classpath = compile_jobs(b)
    if b.has_peer("Apache Flink or Google's Java client", classpath) and classpath is not None:
        for parallelism in (1, 2):
            compare(b, judge, classpath, parallelism)


def bench_deliveries(b: Any) -> None:
    """Has no goal: the Java delivery is for platforms that have no helper."""
    print("flink-deliveries: the same jobs with one subtask, the Java delivery beside the native one")
    classpath = compile_jobs(b)
    if not b.has_peer("Apache Flink or Google's Java client", classpath) or classpath is None:
        return
    ratios: dict[str, list[float]] = {guarantee: [] for guarantee in GOALS}
    for _ in range(min(PAIRS_MAX, b.pairs)):
        own = measure(b, classpath, "discard", 1)["cpu_us"]
        print(f"    Flink alone {own:.1f} us", flush=True)
        for guarantee, values in ratios.items():
            native, java = (measure(b, classpath, guarantee, 1, mode)["cpu_us"] - own for mode in ("native", "java"))
            values.append(java / native)
            print(f"    {guarantee:13} native {native:6.1f} us, Java {java:6.1f} us", flush=True)
    for guarantee, values in ratios.items():
        print(f"  {guarantee}, Java / native, CPU: {statistics.median(values):.2f}")


def parts(judge: Callable[..., None]) -> dict[str, Callable[[Any], None]]:
    return {"flink": functools.partial(bench_flink, judge=judge), "flink-deliveries": bench_deliveries}
