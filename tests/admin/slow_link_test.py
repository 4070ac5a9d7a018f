# SPDX-License-Identifier: Apache-2.0
"""Backups and a consumer on a slow link between two network namespaces. It needs root, and takes minutes."""

import base64
import os

import link
from buckets import FakeGcs, Minio
from commands import CommandTest
from options import BUILD
from server import Server, wait_until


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

    def test_a_consumer_gets_each_message_on_its_first_attempt_at_10_megabits(self):
        with self.link.far():
            self.start("--allow-plaintext-remote", host="0.0.0.0")
        self.fill(30, 500_000)
        self.link.set(rtt_ms=40, megabits=10)
        self.spawn("consume", "jobs", "--lease", "20s", "--", "sh", "-c", "echo $SLUICE_ATTEMPT >>attempts")
        wait_until(lambda: len(self.read("attempts").split()) >= 30, 120, lambda: self.read("out"))
        self.assertEqual(self.read("attempts").split(), ["1"] * 30)
