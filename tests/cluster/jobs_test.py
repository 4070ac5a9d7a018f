# SPDX-License-Identifier: Apache-2.0
"""A recurring job across a failover."""

import threading
import time

from cluster_case import PostgresCase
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
