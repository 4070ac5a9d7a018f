# SPDX-License-Identifier: Apache-2.0
"""Tests the backups that the server writes by itself."""

import os
import unittest

from calls import run_program
from commands import CommandTest
from pubsub import SOON, backlog, metric
from server import Server, wait_until


class ScheduledBackups(CommandTest):
    def setUp(self):
        super().setUp()
        self.backups = self.folder / "volume" / "back ups %d"
        self.flags = ["--virtual-time", "--topics", "orders:billing", "--backup-to", self.backups, "--backup-keep", "2"]
        self.seen = set()

    def names(self):
        return {path.name for path in self.backups.glob("*")}

    def next_backup(self, after=None):
        def new():
            return [name for name in self.names() - self.seen if name.endswith("Z")]
        if after:
            self.call("POST", "/admin/v1/time:advance", {"by": after})
        [name] = wait_until(new, SOON, self.server.output)
        self.seen.add(name)
        return name

    def other_server(self, folder, *flags):
        server = Server(self.binary, folder, *flags).start()
        self.addCleanup(server.kill)
        return server

    def test_only_its_own_unused_backups_are_removed(self):
        self.backups.mkdir(parents=True)
        self.serve(*self.flags)
        first = self.next_backup()
        for _ in range(5):
            self.serve(*self.flags)
        self.assertEqual(self.names(), {first})

        self.other_server(self.folder / "neighbour", *self.flags)
        self.next_backup()
        self.sluice("backup", self.backups / f"{first}-by-hand")
        self.sluice("publish", "orders", "hello")
        restored = self.other_server(self.backups / self.next_backup("86400s"), *self.flags, "--hold-deliveries")
        self.assertEqual(backlog(restored, "projects/local/subscriptions/billing"), 1)
        self.assertIn("backups_held", restored.output())
        untouchable = self.names() - {first}

        (self.backups / f"{first}.partial" / "log").mkdir(parents=True)  # as a crash leaves it
        later = [self.next_backup(f"{days * 86400}s") for days in (1, 40, 1)]
        wait_until(lambda: self.names() == untouchable | set(later[1:]), SOON, self.names)
        self.assertEqual(metric(self.server, "sluice_backup_failed"), 0)

    def test_a_failure_is_reported_and_retried_while_the_server_works(self):
        self.serve(*self.flags)
        wait_until(lambda: metric(self.server, "sluice_backup_failed") == 1, SOON, self.server.output)
        self.assertRegex(self.server.output(), "ERROR backup_failed .*volume.*No such file")
        self.sluice("publish", "orders", "hello")
        self.backups.parent.mkdir()
        self.next_backup("300s")
        wait_until(lambda: metric(self.server, "sluice_backup_failed") == 0, SOON, self.server.output)
        self.assertGreater(metric(self.server, "sluice_last_backup_timestamp_seconds"), 0)

    def test_a_damaged_backup_is_reported_and_removed_before_an_intact_one(self):
        self.backups.mkdir(parents=True)
        self.serve(*self.flags)
        intact, damaged = self.next_backup(), self.next_backup("86400s")
        wait_until(lambda: damaged in self.server.output(), SOON, self.server.output)
        (self.backups / damaged / "store/CURRENT").unlink()
        replacement = self.next_backup("60s")
        wait_until(lambda: self.names() == {intact, replacement}, SOON, self.names)
        self.assertRegex(self.server.output(), f"WARN backup_damaged .*{damaged}")

    def test_a_restore_is_pointed_to_the_newest_backup_and_warned_of_a_future_date(self):
        self.backups.mkdir(parents=True)
        self.serve(*self.flags)
        self.next_backup()
        refusal = self.sluice("serve", "--listen", "127.0.0.1:0", "--data-dir", self.backups, code=2).stderr
        self.assertIn(f"sluice restore {self.backups} DIR", refusal)
        self.next_backup("86400s")
        self.assertIn("future", self.sluice("restore", self.backups, "a").stderr)
        self.assertNotIn("future", self.sluice("restore", self.backups, "b", "--time", "0s").stderr)

    @unittest.skipIf(os.getuid() != 0, "only root may give a directory to another user")
    def test_a_restore_into_the_directory_of_another_user_prints_the_chown_that_is_needed(self):
        self.serve()
        self.sluice("backup", "monday")
        theirs = self.folder / "the server's data"
        theirs.mkdir()
        os.chown(theirs, 65532, 65533)
        (self.folder / "link").symlink_to(theirs)
        warning = self.sluice("restore", "monday", "link").stderr.splitlines()[-1]
        self.assertIn("warning: link belongs to another user", warning)
        run_program("sh", "-c", warning.partition("run this as root: ")[2])
        self.assertEqual({(path.stat().st_uid, path.stat().st_gid) for path in theirs.rglob("*")}, {(65532, 65533)})
        # The manual's recipe restores into a new folder inside the service's directory.
        self.assertNotIn("warning", self.sluice("restore", "monday", theirs / "new").stderr)

    def test_an_empty_start_beside_other_backups_is_reported_for_a_day(self):
        self.backups.mkdir(parents=True)
        self.serve(*self.flags)
        self.next_backup()
        first, self.server = self.server, self.other_server(self.folder / "empty", *self.flags)
        self.next_backup()
        for server, expected in (first, 0), (self.server, 1):
            server.stop()
            self.assertEqual(metric(server.start(), "sluice_started_empty"), expected)
        self.assertTrue(self.call("GET", "/admin/v1/nodes")["groups"][0]["started_empty"])
        self.assertEqual(len(self.names()), 2, "a stop writes no backup to a folder")
        for by, expected in ("23h", 1), ("1h", 0):
            self.call("POST", "/admin/v1/time:advance", {"by": by})
            self.assertEqual(metric(self.server, "sluice_started_empty"), expected)

    def test_a_check_warns_of_a_mistyped_folder(self):
        for folder, cause in ("no/such", "parent"), ("~/backups", "parent"), (self.write("file", ""), "is a file"), ("s3:bucket", "s3://"):
            self.assertRegex(self.sluice("serve", "--check", "--backup-to", folder).stderr, f"backup_folder_suspect .*{cause}")
        for folder in "new", "new/", self.folder:
            self.assertEqual(self.sluice("serve", "--check", "--backup-to", folder).stderr, "")

    def test_settings_that_cannot_act_are_refused(self):
        for flags, cause in ((["--backup-keep", "3"], "need backup.to"), (["--backup-to", "b", "--in-memory"], "in_memory"),
                             (["--backup-to", "b", "--backup-keep", "0"], "keep"),
                             (["--backup-restore-if-empty"], "needs a bucket"), (["--backup-to", "b", "--backup-restore-if-empty"], "needs a bucket"),
                             (["--backup-to", "s3://backups", "--backup-restore-if-empty", "--journal", "kafka://127.0.0.1:1/t"], "with backup.restore_if_empty")):
            self.assertIn(cause, self.sluice("serve", "--listen", "127.0.0.1:0", *flags, code=2).stderr)
