# SPDX-License-Identifier: Apache-2.0
"""docs/examples/cpp/send_orders_once.cc creates each task once, wherever it is killed."""

import itertools
import signal
import subprocess

from commands import NOWHERE, CommandTest
from options import BUILD
from pubsub import SOON

ORDERS = [f"order-{number:03}" for number in range(600)]  # two batches


class ExactlyOnceExample(CommandTest):
    def setUp(self):
        super().setUp()
        self.serve()
        self.write("orders", "\n".join(ORDERS))

    def prepare(self, queue):
        self.paused_queue(queue)
        (self.folder / queue).mkdir()
        return self.folder / queue / "checkpoint"

    def send(self, queue, kill_at=0):
        return subprocess.run([BUILD / "tests/send_orders_once", self.server.address, queue, NOWHERE, "orders", queue],
                              env={"LD_PRELOAD": BUILD / "tests/libkill_at_step.so", "KILL_AT_STEP": str(kill_at)},
                              cwd=self.folder, capture_output=True, text=True, check=False, timeout=4 * SOON)

    def test_a_kill_at_any_step_loses_and_repeats_nothing(self):
        for step in itertools.count(1):
            checkpoint = self.prepare(queue := f"step{step}")
            first = self.send(queue, kill_at=step)
            self.assertEqual(self.send(queue).returncode, 0)
            self.assertEqual(sorted(self.bodies(queue)), ORDERS, first.stdout)
            self.assertNotIn(b"order-", checkpoint.read_bytes())
            if first.returncode != -signal.SIGKILL:
                break
        self.assertEqual(first.returncode, 0, first.stderr)
        self.assertRegex(first.stdout, r"^(fsync\nrename\nfsync\n){3}send\n")

    def test_a_damaged_checkpoint_is_an_error(self):
        checkpoint = self.prepare("q")
        self.send("q", kill_at=9)  # The first batch is saved, but not committed.
        saved = checkpoint.read_bytes()
        self.assertIn(b"order-499", saved)
        for at in (*range(0, 80, 2), len(saved) // 2, len(saved) - 1):
            for damaged in (saved[:at], saved[:at] + bytes([saved[at] ^ 1]) + saved[at + 1:]):
                checkpoint.write_bytes(damaged)
                self.assertIn("is damaged", self.send("q").stderr, at)
        self.assertEqual(self.bodies("q"), [])

    def test_appended_lines_are_sent_and_another_input_is_refused(self):
        self.prepare("q")
        for text, code in ("a\nb", 0), ("a\nbc\nd\n", 1), ("x\ny\nz\n", 1), ("a\n", 1), ("a\nb\nc\n", 0):
            self.write("orders", text)
            self.assertEqual(self.send("q").returncode, code, text)
        self.assertEqual(self.bodies("q"), ["a", "b", "c"])
