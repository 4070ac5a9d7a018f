# SPDX-License-Identifier: Apache-2.0
"""The benchmark of bench/run for backups in MinIO: what they upload, what they cost a create, and a restore beside rclone."""

import base64
import calendar
import concurrent.futures
import contextlib
import http.client
import json
import os
import pathlib
import shutil
import statistics
import subprocess
import tempfile
import time
from typing import Any

from buckets import BUCKET, KEY, PREFIX, SECRET, Minio
from flows import Judge
from options import DEPS
from server import Server, wait_until

QUEUE = "projects/p/locations/l/queues/q"
RATE = 100
INTERVAL_SECONDS = 60
BACKUPS = 8
BUSY_SECONDS = 15  # from the beginning of a backup; it takes far less


def post(connection: http.client.HTTPConnection, path: str, body: object) -> None:
    connection.request("POST", path, json.dumps(body), {"Content-Type": "application/json"})
    response = connection.getresponse()
    text = response.read()
    assert response.status == 200, text


def create(connection: http.client.HTTPConnection, size: int) -> None:
    body = base64.b64encode(os.urandom(size)).decode()
    post(connection, f"/v2/{QUEUE}/tasks", {"task": {"httpRequest": {"url": "http://paused.test", "body": body}}})


def fill(address: str, count: int) -> None:
    with contextlib.closing(http.client.HTTPConnection(address)) as connection:
        for _ in range(count):
            create(connection, 50_000)


def latencies_of(address: str, seconds: float) -> dict[float, float]:
    """By the time of the call. They count from its planned start, so a stall also counts for the calls behind it."""
    latencies = {}
    with contextlib.closing(http.client.HTTPConnection(address)) as connection:
        begin = time.monotonic()
        for number in range(int(seconds * RATE)):
            planned = begin + number / RATE
            time.sleep(max(0.0, planned - time.monotonic()))
            create(connection, 1024)
            latencies[time.time()] = time.monotonic() - planned
    return latencies


def p99_ms(latencies: list[float]) -> float:
    return 1000 * statistics.quantiles(latencies, n=100)[-1]


def timed(command: list[Any], environment: dict[str, str], folder: pathlib.Path) -> tuple[float, float]:
    """The seconds that the command needs to fill `folder`, and the peak memory in MB."""
    begin = time.monotonic()
    process = subprocess.Popen([*command, folder], env=environment, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    _, status, usage = os.wait4(process.pid, 0)
    assert status == 0, command
    seconds = time.monotonic() - begin
    shutil.rmtree(folder)
    os.sync()
    return seconds, usage.ru_maxrss / 1000


def bench_backups(b: Any, judge: Judge) -> None:
    print(f"backups: a backlog of {b.scale:g} GB, {RATE} tasks of 1 KiB a second, and a backup each minute to MinIO")
    binary, rclone = b.build / "sluice", DEPS / "brokers/bin/rclone"
    # A real bucket uses neither the disk nor the CPU time of this machine.
    with (tempfile.TemporaryDirectory(dir=b.scratch) as name, tempfile.TemporaryDirectory(dir="/dev/shm") as in_memory,
          contextlib.closing(Minio(pathlib.Path(in_memory))) as store):
        folder = pathlib.Path(name)
        os.setpriority(os.PRIO_PROCESS, store.process.pid, 19)
        flags = "--backup-to", store.url, "--backup-interval", f"{INTERVAL_SECONDS}s"
        with contextlib.ExitStack() as stack, concurrent.futures.ThreadPoolExecutor(8) as pool:
            server = Server(binary, folder / "data", environment=store.environment).start()
            stack.callback(lambda: server.kill())
            with contextlib.closing(http.client.HTTPConnection(server.address)) as connection:
                post(connection, f"/v2/{QUEUE.rpartition('/')[0]}", {"name": QUEUE})
                post(connection, f"/v2/{QUEUE}:pause", {})
            list(pool.map(fill, [server.address] * 8, [int(2500 * b.scale)] * 8))
            time.sleep(35)  # for the last flush and its compactions
            server.stop()
            server = Server(binary, folder / "data", *flags, environment=store.environment).start()
            wait_until(lambda: "backup_written" in server.whole_output(), 600, server.output)
            os.sync()
            first, count = store.objects(), server.whole_output().count("backup_written")
            latencies = latencies_of(server.address, max(1, round(BACKUPS * b.scale)) * INTERVAL_SECONDS)
            server.stop()
            count = server.whole_output().count("backup_written") - count
        objects = store.objects()
        # A disk's latency drifts, so the comparison is with the quiet part of the same minutes.
        begins = [calendar.timegm(time.strptime(key.split("-")[-2], "%Y%m%dT%H%M%SZ")) for key in objects if "/backups/" in key]
        without = p99_ms([each for at, each in latencies.items() if not any(0 <= at - begin < BUSY_SECONDS for begin in begins)])
        with_backups = p99_ms(list(latencies.values()))
        total, added = sum(first.values()), sum(size for key, size in objects.items() if key not in first)
        print(f"  the first backup has {total / 1e6:.0f} MB, and each of the next {count} adds {added / count / 1e6:.1f} MB on average")
        print(f"  p99 of creates: {without:.2f} ms between backups, {with_backups:.2f} ms in all")
        judge("upload of a backup, % of the data", 100 * added / count / total, 10, at_most=True)
        judge("p99 with / without backups", with_backups / without, 1.25, at_most=True)

        # rclone copies the pieces of the backup that is restored.
        newest = max(key for key in objects if "/backups/" in key)
        pieces = {piece for file in json.loads(store.call("GET", newest))["files"] for piece in file["pieces"]}
        (folder / "pieces").write_text("\n".join(pieces))
        remote = {"RCLONE_S3_PROVIDER": "Minio", "RCLONE_S3_ENDPOINT": store.origin, "RCLONE_S3_REGION": "eu-north-1",
                  "RCLONE_S3_ACCESS_KEY_ID": KEY, "RCLONE_S3_SECRET_ACCESS_KEY": SECRET, "RCLONE_CONFIG": "/dev/null", **store.environment}
        copy = [rclone, "copy", "--files-from", folder / "pieces", f":s3:{BUCKET}/{PREFIX}/{newest.split('/')[0]}/pieces"]
        rounds = [(*timed([binary, "restore", store.url], store.environment, folder / "new"), timed(copy, remote, folder / "new")[0])
                  for _ in range(b.pairs)]
        ours, memory, theirs = map(statistics.median, zip(*rounds, strict=True))
        print(f"  a restore takes {ours:.2f} s, and rclone copy {theirs:.2f} s")
        judge("restore / rclone copy", ours / theirs, 2, at_most=True)
        judge("memory of a restore, MB", memory, 100, at_most=True)
