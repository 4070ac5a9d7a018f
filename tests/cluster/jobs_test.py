# SPDX-License-Identifier: Apache-2.0
"""A recurring job across a failover."""

import threading

from cluster_case import PostgresCase
from server import Target


class JobsTest(PostgresCase):
    def test_the_next_owner_repeats_an_open_attempt(self):
        release = threading.Event()
        target = self.enterContext(Target(lambda _: release.wait() and 200))
        self.addCleanup(release.set)
        cluster = self.start_cluster(2)
        (standby,) = cluster.standbys()
        self.command(standby, "jobs", "create", "j", "--schedule", "every 5 hours", "--url", target.url)
        self.command(standby, "jobs", "run", "j")
        target.wait_for(1)
        cluster.owner().kill()
        release.set()
        self.command(cluster.owner(), "wait")
        first, second = target.requests
        self.assertEqual(first.headers, second.headers)
        self.assertIn("1 run succeeded, 0 failed", self.command(standby, "explain", "jobs/j").stdout)
