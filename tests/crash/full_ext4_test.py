# SPDX-License-Identifier: Apache-2.0
"""Fills a real ext4 file system, which unlike tmpfs allocates late and has a journal, while backlogs fail and succeed.

Requires root and a loop device.
"""

import base64
import contextlib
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


class Rig:
    """A server on the disk, and a receiver whose response depends on the path."""

    def __init__(self, disk):
        self.disk, self.ballast = disk, disk / "ballast"
        self.receiver = Target(lambda request: {"/good": 200, "/gone": 410}.get(request.path.partition("?")[0], 500))
        config = pathlib.Path(NAMESPACE_FOLDER, "sluice.yaml")
        config.write_text("{dispatch: {throttle: false}, limits: {dispatches_per_second_max: 5000}}")
        self.server = Server(BINARY, disk, "--config", config).start()

    def sluice(self, *words):
        run_program(BINARY, *words, "--server", self.server.address)

    def create(self, queue, paths, count, size, id_length=0):
        """The tasks take their paths in turn."""
        parent = f"{QUEUES}/{queue}"
        tasks = [{"httpRequest": {"url": self.receiver.url + paths[i % len(paths)], "body": base64.b64encode(os.urandom(size)).decode()}}
                 for i in range(min(100, 2_000_000 // size))]
        for _ in range(count // len(tasks)):
            for task in tasks if id_length else ():
                task["name"] = f"{parent}/tasks/{os.urandom(id_length // 2).hex()}"
            requests = [{"parent": parent, "task": task} for task in tasks]
            assert http_call(self.server, "POST", f"/v2beta3/{parent}/tasks:batchCreate", {"requests": requests})[0] == 200

    def wait_for(self, queue, condition, free_mib=80):
        """While the ballast exists, it takes whatever the server frees beyond `free_mib`."""

        def holds():
            if self.ballast.exists() and (excess := shutil.disk_usage(self.disk).free - (free_mib << 20)) > 0:
                # The server or the file's own metadata may take the last blocks first.
                with open(self.ballast, "ab") as file, contextlib.suppress(OSError):
                    os.posix_fallocate(file.fileno(), file.tell(), excess)
            time.sleep(0.2)  # the wait takes minutes, so this spares the CPU
            assert self.server.process.poll() is None, self.server.output()
            return condition(http_call(self.server, "GET", f"/admin/v1/explain/{QUEUES}/{queue}")[1])
        wait_until(holds, WAIT_SECONDS, self.server.output)


@pytest.fixture
def rig(request):
    image, folder = pathlib.Path(NAMESPACE_FOLDER, "image"), pathlib.Path(NAMESPACE_FOLDER, "data")
    folder.mkdir(exist_ok=True)
    image.unlink(missing_ok=True)
    # Without blocks that are reserved for root, the server has no more space than it sees.
    run_program("mkfs.ext4", "-q", "-m", "0", image, "1800M")
    run_program("mount", "-o", "loop", image, folder)
    request.addfinalizer(lambda: run_program("umount", folder))
    rig = Rig(folder)
    yield rig
    rig.server.kill()
    rig.receiver.close()


def has(field, reason):
    return lambda queue: reason in [each["reason"] for each in queue[field]]


def test_backlogs_on_a_full_disk_never_end_the_server(rig):
    rig.sluice("queues", "create", "healthy", "--preset", "webhooks")
    rig.sluice("queues", "create", "failing", "purged", "--no-retry", "410")
    rig.sluice("queues", "create", "retrying", "--max-dispatches-per-second", "5000", "--min-backoff", "1s")
    for queue, path in ("healthy", "/good"), ("failing", "/gone"), ("purged", "/gone"):
        rig.sluice("queues", "pause", queue)
        rig.create(queue, [path], LARGE_COUNT, LARGE)
    rig.sluice("queues", "pause", "retrying")
    rig.create("retrying", ["/good", *["/down?" + "x" * 900] * 4], SMALL_COUNT, 100)
    rig.server.stop()  # which flushes the store
    rig.server.start()
    rig.ballast.touch()
    rig.wait_for("failing", has("warnings", "DISK_FULL"))

    rig.sluice("queues", "resume", "failing")
    rig.sluice("queues", "resume", "retrying")
    rig.wait_for("failing", has("warnings", "DISK_SPACE"))
    rig.wait_for("retrying", has("waits", "DISK_SLOWDOWN"))
    rig.server.kill()
    rig.server.start()
    rig.sluice("queues", "resume", "healthy")
    rig.wait_for("healthy", lambda queue: queue["tasks"] == 0)
    rig.sluice("queues", "purge", "purged")
    rig.sluice("queues", "delete", "retrying")

    rig.ballast.unlink()
    rig.wait_for("failing", lambda queue: (queue["tasks"], queue["dead_letters"]) == (0, LARGE_COUNT))
    rig.server.stop()


def test_a_healthy_backlog_whose_deliveries_take_more_space_than_they_free_never_ends_the_server(rig):
    rig.sluice("queues", "create", "named", "--max-dispatches-per-second", "5000")
    rig.sluice("queues", "pause", "named")
    rig.create("named", ["/good"], SMALL_COUNT, 1, id_length=500)
    rig.server.stop()
    rig.server.start()
    rig.ballast.touch()
    rig.wait_for("named", has("warnings", "DISK_FULL"), free_mib=0)

    rig.sluice("queues", "resume", "named")
    rig.wait_for("named", has("waits", "DISK_SLOWDOWN"), free_mib=0)
    rig.server.kill()
    rig.server.start()
    rig.ballast.unlink()
    rig.wait_for("named", lambda queue: queue["tasks"] == 0)
    rig.server.stop()


def test_a_purge_frees_the_space_that_lets_stopped_queues_continue(rig):
    rig.sluice("queues", "create", "healthy", "purged")
    rig.sluice("queues", "pause", "healthy")
    rig.sluice("queues", "pause", "purged")
    rig.create("healthy", ["/good"], 100, 100)
    rig.create("purged", ["/good"], SMALL_COUNT, 4000, id_length=32)  # enough to refill the reserve too
    rig.server.stop()
    (rig.disk / "RESERVE").unlink()  # The start then gets a smaller one.
    with open(rig.ballast, "wb") as file:
        os.posix_fallocate(file.fileno(), 0, shutil.disk_usage(rig.disk).free - (39 << 20))
    rig.server.start()
    rig.sluice("queues", "resume", "healthy")
    rig.wait_for("healthy", has("waits", "DISK_SLOWDOWN"), free_mib=32)

    rig.ballast.rename(rig.disk / "kept")
    rig.sluice("queues", "purge", "purged")
    rig.wait_for("healthy", lambda queue: queue["tasks"] == 0 and shutil.disk_usage(rig.disk).free > 128 << 20)
    rig.server.stop()
