# SPDX-License-Identifier: Apache-2.0
"""Restores the backups of each released layout of a bucket, from a copy of its objects."""

import pathlib
import tarfile

from commands import CommandTest


class ReleasedBuckets(CommandTest):
    def test_layout_1(self):
        with tarfile.open(pathlib.Path(__file__).parent / "objects-1.tar.xz") as archive:
            archive.extractall(self.folder / "bucket")
        self.assertEqual(len(self.rows("restore", "bucket", "--list")), 2)
        self.sluice("restore", "bucket", "data")
        self.serve("--hold-deliveries", "--virtual-time")
        self.assertEqual([job["schedule"] for job in self.rows("jobs", "list")], ["0 3 * * *"])
