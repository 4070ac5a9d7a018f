# SPDX-License-Identifier: Apache-2.0
"""A burn-in test of Pub/Sub with Google's Python clients: uses all features concurrently at a constant rate, and
checks the results against limits.

SLUICE_SOAK_BURN_IN_SECONDS: the duration; the default is 10.
"""

import os
import pathlib
import sys
import time

import workers
from pubsub import PubsubTest, metric

SECONDS = int(os.environ.get("SLUICE_SOAK_BURN_IN_SECONDS", "10"))

# The limits. No message may be lost, corrupted, or violate the rule of its worker.
LATENCY_SECONDS = {0.5: 2, 0.95: 5, 0.99: 8, 0.999: 15}
DUPLICATES_MOST = 0.01  # of the published messages, not counting nacks
ERRORS_MOST = 0.01      # of the publishing calls
DOWN_MOST = 0.1         # of the time
RATE_LEAST = 0.8        # of the wanted one
GROWTH_MOST = 120e6     # bytes of the server's memory: its caches fill in about ten minutes


class Verdict(PubsubTest):
    ARGUMENTS = ("--config", str(pathlib.Path(__file__).with_name("burn_in.yaml")))

    def memory(self):
        return metric(self.server, "process_resident_memory_bytes")

    def test_every_way_to_use_it_side_by_side(self):
        running = [kind(self.server.address, SECONDS) for kind in workers.ALL]
        memory = self.memory()
        begin = time.monotonic()
        for worker in running:
            worker.start()
        for worker in running:
            worker.join()
        print(f"{time.monotonic() - begin:.0f} s; memory grew by {(self.memory() - memory) / 1e6:.0f} MB", file=sys.stderr)
        for worker in running:
            with self.subTest(worker.name):
                self.judge(worker)
        self.assertLess(self.memory(), memory + GROWTH_MOST)

    def judge(self, worker):
        self.assertIsNone(worker.error, worker.error)
        self.assertLessEqual(worker.pace.error_share, ERRORS_MOST)
        self.assertLessEqual(worker.pace.down_share, DOWN_MOST)
        for flow in worker.flows:
            self.assertEqual(flow.broken, [])
            self.assertEqual(flow.missing(), set())
            self.assertGreaterEqual(flow.count, RATE_LEAST * worker.pace.wanted)
            self.assertLessEqual(flow.duplicates, DUPLICATES_MOST * flow.count)
            for share, seconds in LATENCY_SECONDS.items():
                self.assertLess(flow.latency(share), seconds, f"latency of {share:.1%}")
