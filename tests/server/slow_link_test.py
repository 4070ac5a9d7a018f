# SPDX-License-Identifier: Apache-2.0
"""Backups and a consumer on a slow link between two network namespaces. It needs root, and takes minutes."""

import base64
import os
import threading
import time

import link
from buckets import FakeGcs, Minio
from calls import send_request
from commands import CommandTest
from options import BUILD
from server import Server, Target, wait_until


class SlowLink(CommandTest):
    def setUp(self):
        if not link.can_create():
            self.skipTest("this user cannot create network namespaces")
        super().setUp()
        self.link = self.enterContext(link.Link(BUILD))

    def start(self, *flags, **options):
        self.server = Server(self.binary, self.folder / "data", *flags, **options).start()
        self.addCleanup(self.server.kill)
        self.environment["SLUICE_SERVER"] = f"{link.FAR if 'host' in options else '127.0.0.1'}:{self.server.port}"

    def fill(self, count, size):
        self.subscription([base64.b64encode(os.urandom(size * 3 // 4)).decode() for _ in range(count)])

    def check_backup_at_2_megabits(self, kind):
        with self.link.far():
            store = kind(self.folder, link.FAR)
        self.addCleanup(store.close)
        self.environment.update(store.environment)
        self.start()
        self.fill(17, 1_000_000)  # four whole pieces, which share the link for more than a minute
        self.server.stop()
        self.link.set(rtt_ms=30, megabits=2)
        self.start("--backup-to", store.url, environment=store.environment)
        wait_until(lambda: "backup_written" in self.server.output() or "backup_failed" in self.server.output(), 200, self.server.output)
        self.assertNotIn("backup_failed", self.server.output())
        self.link.set(0)
        self.sluice("restore", store.url, "--verify")

    def test_a_backup_to_s3_succeeds_at_2_megabits(self):
        self.check_backup_at_2_megabits(Minio)

    def test_a_backup_to_cloud_storage_succeeds_at_2_megabits(self):
        self.check_backup_at_2_megabits(FakeGcs)

    def test_a_restore_from_cloud_storage_succeeds_at_1_megabit(self):
        with self.link.far():
            store = FakeGcs(self.folder, link.FAR)
        self.addCleanup(store.close)
        self.environment.update(store.environment)
        self.start("--backup-to", store.url, environment=store.environment)
        self.fill(8, 1_000_000)  # one whole piece, which needs more than 30 s
        self.sluice("backup", store.url)
        self.server.kill()
        self.link.set(rtt_ms=30, megabits=1)
        self.assertEqual(self.spawn("restore", store.url, "restored").wait(200), 0, self.read("out"))
        self.assertNotIn("retrying", self.read("out"))

    def test_a_silent_upload_to_cloud_storage_is_repeated_within_30_seconds(self):
        store = FakeGcs(self.folder)
        self.addCleanup(store.close)
        has_ended, times = threading.Event(), []
        self.addCleanup(has_ended.set)

        def forward_all_but_the_first_piece(request):
            if len(request.body) == 4 << 20:
                times.append(time.monotonic())
                if len(times) == 1:
                    has_ended.wait()
            response = send_request(store.origin.removeprefix("http://"), request.method, request.path, request.body or None, status=None)
            return response.status, {}, response.body
        proxy = self.enterContext(Target(forward_all_but_the_first_piece))
        self.start()
        self.fill(8, 1_000_000)  # one whole piece
        self.server.stop()
        self.start("--backup-to", store.url, environment={**store.environment, "STORAGE_EMULATOR_HOST": proxy.url})
        wait_until(lambda: "backup_written" in self.server.output(), 60, self.server.output)
        self.assertTrue(20 <= round(times[1] - times[0]) < 30, times)

    def test_a_consumer_gets_each_message_on_its_first_attempt_at_10_megabits(self):
        with self.link.far():
            self.start("--allow-plaintext-remote", host="0.0.0.0")
        self.fill(30, 500_000)
        self.link.set(rtt_ms=40, megabits=10)
        self.spawn("consume", "jobs", "--lease", "20s", "--", "sh", "-c", "echo $SLUICE_ATTEMPT >>attempts")
        wait_until(lambda: len(self.read("attempts").split()) >= 30, 120, lambda: self.read("out"))
        self.assertEqual(self.read("attempts").split(), ["1"] * 30)
