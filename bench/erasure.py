# SPDX-License-Identifier: Apache-2.0
"""The benchmark of bench/run for removing an erased key from the disk: what that costs deliveries and the next backup in MinIO."""

import base64
import concurrent.futures
import contextlib
import os
import pathlib
import statistics
import tempfile
import time
from collections.abc import Callable
from typing import Any

import backups
from buckets import Minio
from calls import send_request
from flows import Judge
from server import Server, Target

QUEUES = backups.QUEUE.rpartition("/")[0]
HOOKS = f"{QUEUES}/hooks"
TOPIC = "projects/p/topics/backlog"
TASK_BYTES = 500_000_000
MESSAGE_BYTES = 250_000_000
RATE = 100
QUIET_SECONDS = 20


def fill(address: str, scale: float) -> None:
    """Creates backlogs of tasks and messages that have nothing to do with the erased key."""
    for queue in backups.QUEUE, HOOKS:
        send_request(address, "POST", f"/v2/{QUEUES}", {"name": queue})
    send_request(address, "POST", f"/v2/{backups.QUEUE}:pause", {})
    send_request(address, "PUT", f"/v1/{TOPIC}", {})
    send_request(address, "PUT", "/v1/projects/p/subscriptions/backlog", {"topic": TOPIC})
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        list(pool.map(backups.fill, [address] * 4, [int(TASK_BYTES * scale / 50_000 / 4)] * 4))
    for _ in range(int(MESSAGE_BYTES * scale / 1_000_000)):
        messages = [{"data": base64.b64encode(os.urandom(10_000)).decode()} for _ in range(100)]
        send_request(address, "POST", f"/v1/{TOPIC}:publish", {"messages": messages})


def delivery_delays(address: str, is_over: Callable[[float], bool]) -> list[float]:
    """Creates tasks until `is_over(seconds)`. Returns for each the time from its planned creation to its arrival."""
    with Target() as receiver:
        begin, count = time.monotonic(), 0
        while not is_over(count / RATE):
            planned = begin + count / RATE
            time.sleep(max(0.0, planned - time.monotonic()))
            request = {"url": receiver.url, "headers": {"Sluice-Key": "globex", "X-Planned": repr(planned)}}
            send_request(address, "POST", f"/v2/{HOOKS}/tasks", {"task": {"httpRequest": request}})
            count += 1
        return [request.at - float(request.header("X-Planned")) for request in receiver.wait_for(count)]


def bench_erasure(b: Any, judge: Judge) -> None:
    print(f"erasure: a key is erased beside {TASK_BYTES * b.scale / 1e6:.0f} MB of tasks, {MESSAGE_BYTES * b.scale / 1e6:.0f} MB of messages, "
          f"and {RATE} deliveries a second")
    with (tempfile.TemporaryDirectory(dir=b.scratch) as name, tempfile.TemporaryDirectory(dir="/dev/shm") as in_memory,
          contextlib.closing(Minio(pathlib.Path(in_memory))) as store):
        server = Server(b.build / "sluice", pathlib.Path(name) / "data", "--backup-to", store.url, "--sweep-delay", "0s",
                        environment=store.environment).start()

        def upload_mb() -> float:
            before = store.objects()
            send_request(server.address, "POST", "/admin/v1/backup", {"dir": store.url}, timeout=600)
            return sum(size for key, size in store.objects().items() if key not in before) / 1e6

        try:
            fill(server.address, b.scale)
            first = upload_mb()
            os.sync()
            quiet = delivery_delays(server.address, lambda seconds: seconds >= QUIET_SECONDS * b.scale)
            ordinary = upload_mb()
            send_request(server.address, "POST", "/admin/v1/keys:erase", {"queue": HOOKS, "key": "acme"})
            busy = delivery_delays(server.address, lambda seconds: seconds >= 600 or "erasure_finished" in server.output())
            assert "erasure_finished" in server.whole_output(), server.output()
            after = upload_mb()
        finally:
            server.kill()
    for label, delays in ("before the erasure", quiet), (f"during the sweep of {len(busy) / RATE:.1f} s", busy):
        print(f"  from create to delivery {label}: median {1000 * statistics.median(delays):.1f} ms, p99 {backups.p99_ms(delays):.1f} ms, "
              f"longest {1000 * max(delays):.0f} ms")
    print(f"  uploads: {first:.0f} MB for the first backup, {ordinary:.1f} MB for the next, {after:.0f} MB after the erasure")
    judge("rise of the deliveries' p99, ms", backups.p99_ms(busy) - backups.p99_ms(quiet), 250, at_most=True)
    judge("upload after an erasure / first upload", after / first, 1.1, at_most=True)
