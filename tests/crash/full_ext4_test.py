# SPDX-License-Identifier: Apache-2.0
"""Fills a real ext4 file system, which unlike tmpfs allocates late and has a journal, while backlogs fail and succeed.

Requires root and a loop device.
"""

import base64
import os
import pathlib
import shutil
import time

import pytest

from calls import run_program
from options import BINARY, NAMESPACE_FOLDER
from pubsub import http_call
from server import Server, Target, wait_until

QUEUES = "projects/local/locations/local/queues"
WAIT_SECONDS = 600
LARGE, LARGE_COUNT, SMALL_COUNT = 500_000, 300, 60_000

pytestmark = pytest.mark.unshare("--mount")


@pytest.fixture
def disk():
    image, folder = pathlib.Path(NAMESPACE_FOLDER, "image"), pathlib.Path(NAMESPACE_FOLDER, "data")
    folder.mkdir()
    # Without blocks that are reserved for root, the server has no more space than it sees.
    run_program("mkfs.ext4", "-q", "-m", "0", image, "1800M")
    run_program("mount", "-o", "loop", image, folder)
    yield folder
    run_program("umount", folder)


def test_backlogs_on_a_full_disk_never_end_the_server(disk, request):
    receiver = Target(lambda request: {"/good": 200, "/gone": 410}.get(request.path.partition("?")[0], 500))
    request.addfinalizer(receiver.close)
    config = pathlib.Path(NAMESPACE_FOLDER, "sluice.yaml")
    config.write_text("{dispatch: {throttle: false}, limits: {dispatches_per_second_max: 5000}}")
    server = Server(BINARY, disk, "--config", config).start()
    request.addfinalizer(server.kill)

    def sluice(*words):
        run_program(BINARY, *words, "--server", server.address)

    def create(queue, paths, count, size):
        """The tasks take their paths in turn."""
        batch = min(100, 2_000_000 // size)
        requests = [{"parent": f"{QUEUES}/{queue}", "task": {"httpRequest": {
            "url": receiver.url + paths[i % len(paths)], "body": base64.b64encode(os.urandom(size)).decode()}}} for i in range(batch)]
        for _ in range(count // batch):
            assert http_call(server, "POST", f"/v2beta3/{QUEUES}/{queue}/tasks:batchCreate", {"requests": requests})[0] == 200

    ballast = disk / "ballast"

    def wait_for(queue, condition):
        """While the ballast exists, it takes whatever the server frees beyond 80 MiB."""

        def holds():
            if ballast.exists() and (excess := shutil.disk_usage(disk).free - (80 << 20)) > 0:
                with open(ballast, "ab") as file:
                    os.posix_fallocate(file.fileno(), file.tell(), excess)
            time.sleep(0.2)  # the wait takes minutes, so this spares the CPU
            assert server.process.poll() is None, server.output()
            return condition(http_call(server, "GET", f"/admin/v1/explain/{QUEUES}/{queue}")[1])
        wait_until(holds, WAIT_SECONDS, server.output)

    def has(field, reason):
        return lambda queue: reason in [each["reason"] for each in queue[field]]

    sluice("queues", "create", "healthy", "--preset", "webhooks")
    sluice("queues", "create", "failing", "purged", "--no-retry", "410")
    sluice("queues", "create", "retrying", "--max-dispatches-per-second", "5000", "--min-backoff", "1s")
    for queue, path in ("healthy", "/good"), ("failing", "/gone"), ("purged", "/gone"):
        sluice("queues", "pause", queue)
        create(queue, [path], LARGE_COUNT, LARGE)
    sluice("queues", "pause", "retrying")
    create("retrying", ["/good", *["/down?" + "x" * 900] * 4], SMALL_COUNT, 100)
    server.stop()  # which flushes the store
    server.start()
    ballast.touch()
    wait_for("failing", has("warnings", "DISK_FULL"))

    sluice("queues", "resume", "failing")
    sluice("queues", "resume", "retrying")
    wait_for("failing", has("warnings", "DISK_SPACE"))
    wait_for("retrying", has("waits", "DISK_SLOWDOWN"))
    server.kill()
    server.start()
    sluice("queues", "resume", "healthy")
    wait_for("healthy", lambda queue: queue["tasks"] == 0)
    sluice("queues", "purge", "purged")
    sluice("queues", "delete", "retrying")

    ballast.unlink()
    wait_for("failing", lambda queue: (queue["tasks"], queue["dead_letters"]) == (0, LARGE_COUNT))
    server.stop()
