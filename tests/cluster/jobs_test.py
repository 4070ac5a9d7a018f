# SPDX-License-Identifier: Apache-2.0
"""Recurring jobs across failovers."""

import pathlib
import threading
import time

from cluster_case import PostgresCase
from declared_jobs import ENTRIES, File, Model
from server import Target


class JobsTest(PostgresCase):
    def test_the_next_owner_repeats_an_open_attempt_after_its_deadline(self):
        release = threading.Event()
        target = self.enterContext(Target(lambda _: release.wait() and 200))
        self.addCleanup(release.set)
        cluster = self.start_cluster(2)
        (standby,) = cluster.standbys()
        self.command(standby, "jobs", "create", "j", "--schedule", "every 5 hours", "--url", target.url, "--attempt-deadline", "15s")
        self.command(standby, "jobs", "run", "j")
        target.wait_for(1)
        started = time.monotonic()
        cluster.owner().kill()
        release.set()
        self.command(cluster.owner(), "wait")
        self.assertGreater(time.monotonic() - started, 12)
        first, second = target.requests
        self.assertEqual(first.headers, second.headers)
        self.assertIn("1 run succeeded, 0 failed", self.command(standby, "explain", "jobs/j").stdout)

    def test_a_stale_file_becomes_the_newest_through_sighup_but_not_through_a_restart(self):
        old, new, model = File(0, {"a": ENTRIES[0]}), File(1, {"b": ENTRIES[1]}), Model()
        cluster = self.new_cluster(self.url, size=0)
        paths = {cluster.add("--config", path): path for path in (pathlib.Path(cluster.folder, name) for name in ("1.yaml", "2.yaml"))}
        for path in paths.values():
            old.write(path)
        cluster.start()
        edited, [stale] = cluster.owner(), cluster.standbys()

        def restart(node):
            node.stop()
            cluster.owner()
            cluster.start()

        new.reload(edited, paths[edited])
        model.apply(new)
        restart(stale)
        restart(edited)
        self.assertIs(cluster.owner(), stale)
        model.check(stale, ["the stale node has restarted and taken over"])

        restart(stale)
        old.reload(stale, paths[stale])
        restart(stale)
        restart(edited)
        model.apply(old)
        model.check(stale, ["the stale node has got SIGHUP as a standby, restarted and taken over"])
