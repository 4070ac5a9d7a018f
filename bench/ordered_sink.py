# SPDX-License-Identifier: Apache-2.0
"""The benchmarks of bench/run for sinks on an ordered queue, with one key and with many, near their server and 30 ms away.

With `--baseline`, that build is the server and the command. Flink keeps its jar, which makes one call for each task if the
server is older than ordered batches. Without a baseline, only the tasks in a round trip have a goal.
"""

import contextlib
import functools
import itertools
import pathlib
import shutil
import statistics
import subprocess
import tempfile
import time
from collections.abc import Callable
from typing import Any

import flink
import link
from calls import run_program, send_request
from flows import Judge
from maven import MODE_PROPERTY, Sink
from server import Server

RTT_MS = 30
ROUNDS_MAX = 3
RECORDS = 50_000
MANY_KEYS = 1000
GUARANTEES = ("at-least-once", "exactly-once")
# By the delay: the records of one key for a baseline, which needs a round trip for each, and how much faster this build is.
ONE_KEY = {0: (5000, 10), RTT_MS: (300, 40)}
MANY_KEYS_GOAL = 0.9  # the same, within the noise
WAIT_SECONDS = 600

# Takes the build, the server's address, a queue, a guarantee, and the numbers of records and keys. Returns what starts the run.
Program = Callable[[pathlib.Path, str, str, str, int, int], Callable[[], object]]


class Rig(contextlib.ExitStack):
    """A link to a far host, on which each run gets a new server."""

    def __init__(self, b: Any) -> None:
        super().__init__()
        self.builds = {"sluice": b.build / "sluice", **({"baseline": b.baseline.resolve()} if b.baseline else {})}
        self.folder = pathlib.Path(self.enter_context(tempfile.TemporaryDirectory(dir=b.scratch)))
        self.names = (f"run{number}" for number in itertools.count())
        self.link = self.enter_context(link.Link(b.build))

    def rate(self, program: Program, build: pathlib.Path, guarantee: str, count: int, keys: int, rtt_ms: int) -> float:
        name = next(self.names)
        with self.link.far() if rtt_ms else contextlib.nullcontext():
            server = Server(build, self.folder / name, "--allow-plaintext-remote", host="0.0.0.0").start()
        try:
            address = f"{link.FAR if rtt_ms else '127.0.0.1'}:{server.port}"
            run_program(build, "queues", "create", name, "--ordered", "--server", address)
            run_program(build, "queues", "pause", name, "--server", address)
            run = program(build, address, name, guarantee, count, keys)
            self.link.set(rtt_ms)
            begin = time.monotonic()
            run()
            seconds = time.monotonic() - begin
            self.link.set(0)
            queue = send_request(address, "GET", f"/v2beta3/projects/local/locations/local/queues/{name}?readMask=stats").json()
            assert int(queue["stats"]["tasksCount"]) == count, queue
        finally:
            server.kill()
            shutil.rmtree(self.folder / name)
        return count / seconds

    def command(self, build: pathlib.Path, address: str, queue: str, guarantee: str, count: int, keys: int) -> Callable[[], object]:
        records = self.folder / "records"
        records.write_text("".join(f'{{"n": {n}, "k": {n % keys}, "pad": "{"x" * 70}"}}\n' for n in range(count)))
        return lambda: run_program(build, "sink", "--from", records, "--server", address, "--queue", queue,
                                   "--http.url", "http://127.0.0.1:9/", "--http.headers", "Sluice-Key:k${k}",
                                   "--checkpoint-dir", self.folder / f"{queue}.state", "--sink.delivery-guarantee", guarantee,
                                   timeout=WAIT_SECONDS)


def compare(b: Any, judge: Judge, rig: Rig, title: str, program: Program) -> None:
    for rtt_ms, guarantee, keys in itertools.product(ONE_KEY, GUARANTEES, (1, MANY_KEYS)):
        few, goal = ONE_KEY[rtt_ms] if keys == 1 else (RECORDS, MANY_KEYS_GOAL)
        rounds = [{name: rig.rate(program, build, guarantee, int(b.scale * (few if name == "baseline" else RECORDS)), keys, rtt_ms)
                   for name, build in rig.builds.items()} for _ in range(min(b.pairs, ROUNDS_MAX))]
        rates = {name: statistics.median(each[name] for each in rounds) for name in rig.builds}
        case = f"{title}, {guarantee}, {'one key' if keys == 1 else f'{keys} keys'}, {f'{rtt_ms} ms' if rtt_ms else 'loopback'}"
        print(f"  {case}: " + ", ".join(f"{name} {rate:.0f}/s" for name, rate in rates.items()), flush=True)
        if b.baseline:
            judge(f"{case} / baseline", statistics.median(each["sluice"] / each["baseline"] for each in rounds), goal, at_most=False)
        elif rtt_ms and keys == 1:
            judge(f"{case}, tasks in a round trip", rates["sluice"] * rtt_ms / 1000, goal, at_most=False)


def bench_command(b: Any, judge: Judge) -> None:
    print("sink-ordered: `sluice sink` on an ordered queue")
    if b.has_peer("the right to create network namespaces", link.can_create()):
        with Rig(b) as rig:
            compare(b, judge, rig, "sink", rig.command)


def flink_job(jvm: subprocess.Popen[str], _build: pathlib.Path, *job: object) -> Callable[[], object]:
    def run() -> None:
        assert jvm.stdin and jvm.stdout
        print(*job, file=jvm.stdin, flush=True)
        assert jvm.stdout.readline() == "done\n", "the job has failed"
    return run


def bench_flink(b: Any, judge: Judge) -> None:
    print("flink-ordered: a job with one subtask on an ordered queue")
    if not (b.has_peer("Apache Flink", shutil.which("javac") and flink.REPOSITORY.exists())
            and b.has_peer("the right to create network namespaces", link.can_create())):
        return
    libraries, classes = Sink("2", b.build, flink.REPOSITORY).classpath(is_sql=False), b.scratch / "flink-ordered"
    subprocess.run(["javac", "-d", classes, "-cp", libraries, flink.ROOT / "bench/java/flink/FlinkOrdered.java"], check=True)
    for mode in "native", "java":
        with Rig(b) as rig, subprocess.Popen(
                ["java", *flink.JVM_OPTIONS, f"-D{MODE_PROPERTY}={mode}", "-cp", f"{classes}:{libraries}", "FlinkOrdered", rig.folder],
                stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as jvm:
            program = functools.partial(flink_job, jvm)
            for guarantee, keys in itertools.product(GUARANTEES, (1, MANY_KEYS)):  # warms the virtual machine up
                rig.rate(program, rig.builds["sluice"], guarantee, int(b.scale * RECORDS), keys, 0)
            compare(b, judge, rig, f"Flink {mode}", program)
