# SPDX-License-Identifier: Apache-2.0
"""The journal over librdkafka with real brokers, without a server (src/journal/kafka_journal_driver.cc)."""

import contextlib
import os
import select
import signal
import subprocess
import time
import unittest

from kafka import shared_brokers

RECORD_BYTES_MAX = 900_000


class Driver:
    def __init__(self, *arguments):
        program = os.environ["SLUICE_JOURNAL_DRIVER"]
        self.process = subprocess.Popen([program, *arguments], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.bounds = self.read_response()

    def send(self, command):
        print(command, file=self.process.stdin, flush=True)

    def read_response(self):
        assert select.select([self.process.stdout], [], [], 90)[0], "the journal does not respond"
        return self.process.stdout.readline().strip()

    def ask(self, *commands):
        """Returns the last response."""
        for command in commands:
            self.send(command)
            response = self.read_response()
        return response

    def close(self):
        with self.process:
            self.process.stdin.close()
            try:
                assert self.process.wait(5) == 0
            finally:
                self.process.kill()


class JournalTest(unittest.TestCase):
    def setUp(self):
        self.brokers = shared_brokers()
        self.topic = self.id()
        self.brokers.create_topic(self.topic)

    def open(self):
        driver = Driver(self.brokers.url(self.topic))
        self.addCleanup(driver.close)
        return driver

    @contextlib.contextmanager
    def frozen_leader(self):
        pid = self.brokers.pids()[self.brokers.leader(self.topic)]
        os.kill(pid, signal.SIGSTOP)
        try:
            yield
        finally:
            os.kill(pid, signal.SIGCONT)
            self.brokers.wait_in_sync(self.topic)

    def test_reading_starts_and_stops_at_any_offset(self):
        journal = self.open()
        self.assertEqual(journal.bounds, "0 0")
        self.assertEqual(journal.ask("from 0", "append 200 3", "until 200"), "200")
        self.assertEqual(journal.ask("stop", "append 1 1"), "201")
        self.assertEqual(journal.ask("from 7", "until 8", "from 3", "until 201"), "201")
        self.brokers.delete_records(self.topic, 199)
        self.assertEqual(self.brokers.records(self.topic), [b"hbb", b"h"])
        self.assertEqual(self.open().bounds, "199 201")

    def test_more_than_is_sent_or_read_ahead_at_once(self):
        journal = self.open()
        end = int(journal.ask(f"append 60 {RECORD_BYTES_MAX}"))
        self.assertGreaterEqual(end, 60)
        self.assertEqual(journal.ask("from 0", f"until {end}"), str(end))

    def test_frozen_leader_is_left_and_does_not_hold_up_an_end(self):
        writer, reader, leaver = self.open(), self.open(), self.open()
        for journal in reader, leaver:
            journal.ask("from 0")
        writer.ask("append 5 10")
        with self.frozen_leader():
            leaver.close()
            deadline = time.monotonic() + 60
            while (end := writer.ask("append 1 10")).startswith("UNAVAILABLE"):
                self.assertLess(time.monotonic(), deadline, end)
            self.assertEqual(self.open().bounds, f"0 {end}")
            self.assertEqual(reader.ask(f"until {end}"), end)

    def test_missing_offsets_and_a_deleted_topic_end_reading_and_writing(self):
        early, late = self.open(), self.open()
        early.ask("append 5 10")
        self.brokers.delete_records(self.topic, 3)
        self.topic += "-deleted"
        self.brokers.create_topic(self.topic)
        reader, writer = self.open(), self.open()
        for journal, offset in (early, 2), (late, 6), (reader, 0):  # together, since each takes seconds
            journal.ask(f"from {offset}")
            journal.send("until 100")
        self.brokers.delete_topic(self.topic)
        deadline = time.monotonic() + 60
        while "was deleted" not in (response := writer.ask("append 1 10")):
            self.assertLess(time.monotonic(), deadline, response)
        self.assertRegex(early.read_response(), "OUT_OF_RANGE.* offset 2")
        self.assertRegex(late.read_response(), "OUT_OF_RANGE.* offset 6")
        self.assertRegex(reader.read_response(), "FAILED_PRECONDITION.* was deleted")
