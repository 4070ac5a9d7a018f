# SPDX-License-Identifier: Apache-2.0
"""Tests the backups that the server writes by itself."""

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
        wait_until(new, SOON, self.server.output)
        [name] = new()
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

    def test_settings_that_cannot_act_are_refused(self):
        for flags, cause in ((["--backup-keep", "3"], "need backup.to"), (["--backup-to", "b", "--in-memory"], "in_memory"),
                             (["--backup-to", "b", "--backup-keep", "0"], "keep")):
            self.assertIn(cause, self.sluice("serve", "--listen", "127.0.0.1:0", *flags, code=2).stderr)
