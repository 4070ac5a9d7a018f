# SPDX-License-Identifier: Apache-2.0
"""Restores the backups of each released layout of a bucket, from a copy of its objects."""

import pathlib
import tarfile
import time

from buckets import MockObject, MockS3
from commands import CommandTest
from pubsub import metric
from server import Server


class ReleasedBuckets(CommandTest):
    def test_layout_1(self):
        with tarfile.open(pathlib.Path(__file__).parent / "objects-1.tar.xz") as archive:
            archive.extractall(self.folder / "bucket")
        self.assertEqual(len(self.rows("restore", "bucket", "--list")), 2)
        self.sluice("restore", "bucket", "data")
        self.serve("--hold-deliveries", "--virtual-time")
        self.assertEqual([job["schedule"] for job in self.rows("jobs", "list")], ["0 3 * * *"])


class ReleasedTakeovers(CommandTest):
    """The archive has the backups of two servers with backup.restore_if_empty. The second took over from the first."""

    def setUp(self):
        super().setUp()
        self.bucket = MockS3()
        self.addCleanup(self.bucket.close)
        with tarfile.open(pathlib.Path(__file__).parent / "objects-1-takeovers.tar.xz") as archive:
            for member in filter(tarfile.TarInfo.isfile, archive):
                self.bucket.stored[member.name] = MockObject(archive.extractfile(member).read(), time.time())

    def take_over(self):
        """Returns whether a server on an empty disk reports that work may be missing."""
        self.server = Server(self.binary, self.folder / "data", "--backup-to", self.bucket.url, "--backup-restore-if-empty",
                             environment=self.bucket.environment).start()
        self.addCleanup(self.server.kill)
        self.environment["SLUICE_SERVER"] = self.server.address
        self.assertEqual([job["schedule"] for job in self.rows("jobs", "list")], ["0 3 * * *"])
        return metric(self.server, "sluice_work_missing_timestamp_seconds") > 0

    def test_a_server_continues_the_last_backup_with_the_next_record(self):
        self.assertFalse(self.take_over())
        self.server.stop()
        self.assertEqual(len({name.split("/")[0] for name in self.bucket.names("backups")}), 1, "the generation continues")
        self.assertRegex(max(name for name in self.bucket.stored if name.startswith("takeovers/")), "^takeovers/0000000003-")

    def test_a_backup_that_is_not_the_last_shows_that_work_may_be_missing(self):
        del self.bucket.stored[self.bucket.names("backups")[-1]]
        self.assertTrue(self.take_over())
