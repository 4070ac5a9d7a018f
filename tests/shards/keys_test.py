# SPDX-License-Identifier: Apache-2.0
"""The life of a customer on a shard that fails over, with every command sent to another shard."""

import os
import struct
import tempfile
from unittest import mock

from customer_story import SECRETS, run_story
from options import CLOCK_SHIFT
from postgres import shared_postgres
from server import READY_SECONDS, wait_until
from shard_case import BY_SUFFIX, ShardCase, queue, topic


class Keys(ShardCase):
    def test_the_life_of_a_customer(self):
        secrets, shift = (self.enterContext(tempfile.NamedTemporaryFile(buffering=0)) for _ in range(2))
        secrets.write(SECRETS.encode())
        shift.write(bytes(8))
        preload = f"{os.environ.get('LD_PRELOAD', '')} {os.path.abspath(CLOCK_SHIFT)}".strip()
        journal = shared_postgres().journal_url("customer_story")
        self.enterContext(mock.patch.dict(os.environ, LD_PRELOAD=preload, SLUICE_CLOCK_SHIFT=shift.name))
        shards = self.shards({"a": BY_SUFFIX["a"], "main": None}, "--dispatch-signing-secrets", secrets.name, journals={"a": journal}).start()
        entry = shards["main"]

        def run(*words):
            done = entry.run(*words)
            self.assertEqual(done.returncode, 0, done.stderr)
            return done.stdout

        def fail_over():
            owner, standby = sorted(shards.nodes_of("a"), key=lambda node: not node.is_ready())
            owner.kill()
            wait_until(standby.is_ready, READY_SECONDS, shards.output)
            shards.start()

        def advance(seconds):
            os.pwrite(shift.fileno(), struct.pack("=q", seconds), 0)
            for _ in range(2):  # a running node follows a jump of the clock only after a minute
                fail_over()

        run_story(self, run, advance, fail_over, queue("hooks-a"), topic("events-a"))
        self.assertIn("shard", entry.run("queues", "update", queue("hooks-a"), "--events", "elsewhere").stderr)
