# SPDX-License-Identifier: Apache-2.0
"""The benchmark of bench/run for commands and backups whose server or bucket is 30 ms away.

Each job runs without and with the delay. The difference is its number of round trips, which depends little on the machine.
"""

import base64
import contextlib
import dataclasses
import functools
import itertools
import os
import pathlib
import shutil
import statistics
import subprocess
import tempfile
import time
from collections.abc import Callable
from typing import Any

import consume
import link
from buckets import BUCKET, KEY, SECRET, FakeGcs, Minio
from calls import run_program, send_request
from flows import Judge
from options import DEPS
from server import Server, wait_until

RTT_MS = 30
ROUNDS_MAX = 3  # The baseline runs only in the first round. Both limits keep the part within five minutes.
LINES = 10_000  # of 1 kB
MESSAGES = 48  # of 1 MB
KEYS = [f"key{number}" for number in range(96)]
BACKUP_MB = 100
WAIT_SECONDS = 120


class Rig(contextlib.ExitStack):
    """A server and two buckets on the far host. Each job takes a program, and returns its time at that delay."""

    def __init__(self, b: Any) -> None:
        super().__init__()
        self.binary = b.build / "sluice"
        self.folder = pathlib.Path(self.enter_context(tempfile.TemporaryDirectory(dir=b.scratch)))
        self.names = (f"run{number}" for number in itertools.count())
        self.link = self.enter_context(link.Link(b.build))

    def start(self) -> None:
        # A real bucket does not use the disk of this machine.
        in_memory = pathlib.Path(self.enter_context(tempfile.TemporaryDirectory(dir="/dev/shm")))
        with self.link.far():
            self.s3 = self.enter_context(contextlib.closing(Minio(in_memory, link.FAR)))
            self.gcs = self.enter_context(contextlib.closing(FakeGcs(in_memory, link.FAR)))
            server = Server(self.binary, self.folder / "far", "--allow-plaintext-remote", host="0.0.0.0").start()
        self.callback(server.kill)
        self.pieces = in_memory / "minio" / BUCKET
        self.address = f"{link.FAR}:{server.port}"
        self.environment = {**self.s3.environment, "STORAGE_EMULATOR_HOST": self.gcs.origin, "AWS_REGION": "eu-north-1",
                            "SLUICE_SERVER": self.address, "PUBSUB_EMULATOR_HOST": self.address}
        (self.folder / "lines").write_text(("x" * 999 + "\n") * LINES)

    def add_backlog(self, address: str, megabytes: int) -> str:
        """Creates a topic and a subscription with messages of 1 MB, and returns the name of both."""
        name = next(self.names)
        topic = f"projects/local/topics/{name}"
        send_request(address, "PUT", f"/v1/{topic}", {})
        send_request(address, "PUT", f"/v1/projects/local/subscriptions/{name}", {"topic": topic})
        for _ in range(megabytes):
            send_request(address, "POST", f"/v1/{topic}:publish", {"messages": [{"data": base64.b64encode(os.urandom(10**6)).decode()}]})
        return name

    def run(self, *command: object, **options: Any) -> str:
        return str(run_program(*command, env=self.environment, timeout=WAIT_SECONDS, **options).stdout)

    def timed(self, rtt_ms: int, action: Callable[[], object]) -> float:
        self.link.set(rtt_ms)
        begin = time.monotonic()
        action()
        seconds = time.monotonic() - begin
        self.link.set(0)
        return seconds

    def publish(self, command: Callable[[str], list[Any]], rtt_ms: int) -> float:
        words = command(self.add_backlog(self.address, 0))
        with subprocess.Popen(["cat", self.folder / "lines"], stdout=subprocess.PIPE) as source:
            return self.timed(rtt_ms, lambda: self.run(*words, stdin=source.stdout))

    def consume(self, command: Callable[[str], list[Any]], rtt_ms: int) -> float:
        words, handled = command(self.add_backlog(self.address, MESSAGES)), self.folder / "handled"
        with contextlib.ExitStack() as stack:
            def handle_all() -> None:
                process = stack.enter_context(subprocess.Popen(words, env=self.environment, stderr=subprocess.DEVNULL,
                                                               stdout=stack.enter_context(handled.open("w"))))
                stack.callback(process.kill)
                wait_until(lambda: handled.stat().st_size >= MESSAGES, WAIT_SECONDS, lambda: f"{words} has not finished")
            return self.timed(rtt_ms, handle_all)

    def work(self, verb: str, binary: pathlib.Path, rtt_ms: int) -> float:
        """Revives or deletes dead letters."""
        store = "--store", f"gs://{BUCKET}"
        self.run(self.binary, "work", "enqueue", *store, *KEYS)
        self.run(self.binary, "work", "run", *store, "--max", len(KEYS), "--concurrency", 8, "--", "sh", "-c", "exit 65")
        seconds = self.timed(rtt_ms, lambda: self.run(binary, "work", verb, *store, *KEYS))
        assert int(self.run(self.binary, "work", "depth", *store)) == (len(KEYS) if verb == "revive" else 0)
        if verb == "revive":
            self.run(self.binary, "work", "delete", *store, *KEYS)
        return seconds

    def backup(self, binary: pathlib.Path, rtt_ms: int) -> float:
        """The time from the start of a server to its first backup."""
        data = self.folder / f"data of {binary}".replace("/", "-")
        if not data.exists():
            filled = Server(binary, data).start()
            self.add_backlog(filled.address, BACKUP_MB)
            filled.stop()
        prefix = next(self.names)
        server = Server(binary, data, "--backup-to", f"s3://{BUCKET}/{prefix}", environment=self.environment)

        def back_up() -> None:
            self.callback(server.start().kill)
            wait_until(lambda: f"backup_written dir=s3://{BUCKET}/{prefix}/" in server.output(), WAIT_SECONDS, server.output)
        seconds = self.timed(rtt_ms, back_up)
        server.kill()
        shutil.rmtree(self.pieces / prefix)
        return seconds

    def copy(self, rclone: str, rtt_ms: int) -> float:
        """Uploads as many bytes as a backup, in files of the size of its pieces."""
        files, prefix = self.folder / "files", next(self.names)
        if not files.exists():
            files.mkdir()
            for number in range(round(BACKUP_MB * 10**6 / 2**22)):
                (files / str(number)).write_bytes(os.urandom(2**22))
        remote = ("--config=/dev/null", "--s3-provider=Minio", f"--s3-endpoint={self.s3.origin}", "--s3-region=eu-north-1",
                  f"--s3-access-key-id={KEY}", f"--s3-secret-access-key={SECRET}")
        seconds = self.timed(rtt_ms, lambda: self.run(rclone, "copy", *remote, files, f":s3:{BUCKET}/{prefix}"))
        shutil.rmtree(self.pieces / prefix)
        return seconds


@dataclasses.dataclass
class Job:
    title: str
    round_trips_max: int
    programs: dict[str, Callable[[int], float]]  # by name; each takes the delay in milliseconds


def jobs_of(b: Any, rig: Rig, go: str) -> list[Job]:
    builds = {"sluice": rig.binary, **({"baseline": b.baseline.resolve()} if b.baseline else {})}

    def each_build(job: Callable[[pathlib.Path, int], float]) -> dict[str, Callable[[int], float]]:
        return {name: functools.partial(job, binary) for name, binary in builds.items()}
    # With as many workers as messages, the consumer keeps its first stream.
    limits = "--workers", str(MESSAGES), "--max-messages", str(MESSAGES)
    publishers = each_build(lambda binary, rtt_ms: rig.publish(lambda name: [binary, "publish", name, "-"], rtt_ms))
    consumers = each_build(lambda binary, rtt_ms: rig.consume(lambda name: [binary, "consume", name, *limits, "--", "echo"], rtt_ms))
    backups = each_build(rig.backup)
    if b.has_peer("Google's Go client", go):
        publishers["go"] = functools.partial(rig.publish, lambda name: [go, "local", "publish", name])
        consumers["go"] = functools.partial(rig.consume, lambda name: [go, "local", "consume", name])
    if rclone := shutil.which("rclone", path=f"{DEPS / 'brokers/bin'}:{os.environ['PATH']}"):
        backups["rclone"] = functools.partial(rig.copy, rclone)
    # Each batch of `publish -` opens a connection, whose window must grow again. Its goal is a third of the 613 round trips of 0.7.1.
    return [Job(f"publish - of {LINES} lines of 1 kB", 200, publishers),
            Job(f"consume of {MESSAGES} messages of 1 MB", 30, consumers),
            Job(f"work revive of {len(KEYS)} keys", len(KEYS) // 2, each_build(functools.partial(rig.work, "revive"))),
            Job(f"work delete of {len(KEYS)} keys", len(KEYS) * 3 // 4, each_build(functools.partial(rig.work, "delete"))),
            Job(f"backup of {BACKUP_MB} MB", 50, backups)]


def measure(job: Job, rounds: int, judge: Judge) -> dict[str, float]:
    """Returns the median time of each program, with the delay."""
    runs: dict[str, list[tuple[float, float]]] = {name: [] for name in job.programs}
    for number in range(rounds):
        for name, program in job.programs.items():
            if number == 0 or name != "baseline":
                runs[name].append((program(0), program(RTT_MS)))
    print(f"  {job.title}")
    seconds, round_trips = {}, {}
    for name, pairs in runs.items():
        near, seconds[name] = map(statistics.median, zip(*pairs, strict=True))
        round_trips[name] = (seconds[name] - near) * 1000 / RTT_MS
        print(f"    {name:8} {seconds[name]:6.2f} s, and {near:5.2f} s without the delay: {round_trips[name]:4.0f} round trips", flush=True)
    judge(f"{job.title}, round trips", round_trips["sluice"], job.round_trips_max, at_most=True)
    return seconds


def bench_distance(b: Any, judge: Judge) -> None:
    print(f"distance: commands and a backup, {RTT_MS} ms from their server or bucket")
    if not b.has_peer("the right to create network namespaces", link.can_create()):
        return
    go = consume.build_go(b, "distance_load")
    with Rig(b) as rig:
        rig.start()
        for job in jobs_of(b, rig, go):
            seconds = measure(job, min(b.pairs, ROUNDS_MAX), judge)
            if "baseline" in seconds:
                print(f"    sluice / baseline, time: {seconds['sluice'] / seconds['baseline']:.2f}")
