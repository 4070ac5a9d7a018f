# SPDX-License-Identifier: Apache-2.0
"""The leading broker is cut from its peers while the nodes still reach it. Measures the time from election to service."""

import itertools
import os
import threading
import time
import unittest

from cluster import Cluster
from kafka import WAIT_SECONDS
from kafka_partition import PartitionableBrokers
from options import BINARY
from server import READY_SECONDS, wait_until

TOPIC = "journal"
ROUNDS = int(os.environ.get("SLUICE_SOAK_PARTITION_ROUNDS", "3"))
SECONDS_MAX = 10


class PartitionTest(unittest.TestCase):
    def write(self, node, stop):
        for number in itertools.count():
            if stop.wait(0.1):
                return
            name, began = f"/v1/projects/p/topics/t-{node.port}-{number}", time.monotonic()
            if node.http("PUT", name, {})[0] == 200:
                self.acknowledged.append((name, began, time.monotonic()))

    def await_write(self, cluster):
        """Returns when a write that began after this call was acknowledged."""
        now = time.monotonic()

        def ends():
            return [ended for _, began, ended in self.acknowledged if began > now]

        wait_until(ends, READY_SECONDS, cluster.output)
        return min(ends())

    def await_election(self, brokers, former):
        """Returns the latest time at which the election is known not to have happened."""
        witness, before, deadline = (former + 1) % 3, time.monotonic(), time.monotonic() + WAIT_SECONDS
        while (asked := time.monotonic()) < deadline:
            if brokers.leader_seen_by(witness, TOPIC) not in (former, -1):
                return before
            before = asked
            time.sleep(0.2)  # questions cost the brokers time
        self.fail("Kafka has elected no other leader")

    def test_service_resumes_soon_after_the_election(self):
        brokers = self.enterContext(PartitionableBrokers())
        brokers.create_topic(TOPIC)
        cluster = self.enterContext(Cluster(BINARY, brokers.url(TOPIC)))
        self.acknowledged, stop = [], threading.Event()
        self.addCleanup(stop.set)
        for node in cluster.nodes:
            threading.Thread(target=self.write, args=(node, stop), daemon=True).start()
        for _ in range(ROUNDS):
            self.await_write(cluster)
            former, cut = brokers.leader(TOPIC), time.monotonic()
            brokers.isolate(former)
            elected = self.await_election(brokers, former)
            resumed = self.await_write(cluster)
            print(f"election after {elected - cut:.1f} s, service {resumed - elected:.1f} s later", flush=True)
            self.assertLess(resumed - elected, SECONDS_MAX, cluster.output())
            self.assertIn("is stalled", cluster.output())

            standby = cluster.standbys()[0]
            standby.stop()
            cluster.start()  # while one broker still names the former leader
            brokers.isolate(None)
            wait_until(lambda: brokers.leader_seen_by(former, TOPIC) != former, WAIT_SECONDS, lambda: "it is still cut")
            brokers.wait_in_sync(TOPIC)
        stop.set()
        cluster.owner().kill()
        owner = cluster.owner()
        self.assertEqual([name for name, *_ in list(self.acknowledged) if owner.http("GET", name)[0] != 200], [])
