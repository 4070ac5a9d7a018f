# SPDX-License-Identifier: Apache-2.0
"""The contract of src/journal/journal.h, for both journals with real servers."""

import concurrent.futures
import contextlib
import os
import signal
import time

from cluster_case import ClusterCase, PostgresCase
from journal_driver import RECORD_BYTES_MAX, Driver
from server import READY_SECONDS, wait_until


class Contract:
    """Needs `url`, `records()`, `delete_records(before)`, and `frozen_server()`, which yields a function that lets the
    journal work again."""

    def open(self):
        driver = Driver(self.url)
        self.addCleanup(driver.close)
        return driver

    def append_with_retries(self, journal):
        deadline = time.monotonic() + 60
        while (end := journal.ask("append 1 10")).startswith("UNAVAILABLE"):
            self.assertLess(time.monotonic(), deadline, end)
        return end

    def test_reading_starts_and_stops_at_any_offset(self):
        journal = self.open()
        self.assertEqual(journal.bounds, "0 0")
        self.assertEqual(journal.ask("from 0", "append 200 3", "until 200"), "200")
        self.assertEqual(journal.ask("stop", "append 1 1"), "201")
        self.assertEqual(journal.ask("from 7", "until 8", "from 3", "until 201"), "201")
        self.delete_records(199)
        self.assertEqual(self.records(), [b"hbb", b"h"])
        self.assertEqual(self.open().bounds, "199 201")

    def test_a_reader_that_moves_gets_nothing_more_from_its_old_position(self):
        journal = self.open()
        self.assertEqual(journal.ask("append 200 3"), "200")
        with self.subTest("within a batch of records"):
            self.assertEqual(journal.ask("from 0", "jump 5 100", "until 200"), "200")
            self.assertEqual(journal.ask("from 0", "jump 50 20", "until 200"), "200")
            self.assertEqual(journal.ask("from 0", "jump 5 -1", "until 200"), "-1")
            self.assertEqual(journal.ask("append 1 1"), "201")  # fails if a record arrives
        with self.subTest("while fetched records wait for a poll"):
            journal.ask("from 0")
            self.assertEqual(len(self.records()), 201)
            self.assertEqual(journal.ask("from 100", "until 201"), "201")
        with self.subTest("within a confirmation that arrives together with records"):
            journal.ask("from 0", "jump 201 100", "post")
            wait_until(lambda: len(self.records()) == 202, READY_SECONDS, self.records)
            self.assertEqual(journal.ask("until 202"), "202")

    def test_more_than_is_sent_or_read_ahead_at_once(self):
        journal = self.open()
        end = int(journal.ask(f"append 60 {RECORD_BYTES_MAX}"))
        self.assertGreaterEqual(end, 60)
        self.assertEqual(journal.ask("from 0", f"until {end}"), str(end))

    def test_writers_that_start_together_leave_no_gap(self):
        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            reader, *writers = pool.map(lambda _: self.open(), range(4))
        reader.ask("from 0")
        for size, writer in enumerate(writers, 1):
            writer.send(f"append 200 {size}")
        self.assertEqual(reader.ask("until 600"), "600")
        self.assertEqual(max(int(writer.read_response()) for writer in writers), 600)
        self.assertEqual(sorted(self.records()), 200 * [b"h"] + 200 * [b"hb"] + 200 * [b"hbb"])

    def test_missing_offsets_end_reading(self):
        early, late = self.open(), self.open()
        early.ask("append 5 10")
        self.delete_records(3)
        for journal, offset in (early, 2), (late, 6):  # together, since each may take seconds
            journal.ask(f"from {offset}")
            journal.send("until 100")
        self.assertRegex(early.read_response(), "OUT_OF_RANGE.* offset 2")
        self.assertRegex(late.read_response(), "OUT_OF_RANGE.* offset 6")

    def test_frozen_server_does_not_hold_up_an_end_and_is_outlived(self):
        writer, reader, leaver = self.open(), self.open(), self.open()
        for journal in reader, leaver:
            journal.ask("from 0")
        writer.ask("append 5 10")
        with self.frozen_server() as recover:
            leaver.close()
            recover(writer)
            end = self.append_with_retries(writer)
            self.assertEqual(reader.ask(f"until {end}"), end)
            self.assertEqual(self.open().bounds, f"0 {end}")


class KafkaJournalTest(Contract, ClusterCase):
    @property
    def url(self):
        return self.brokers.url(self.topic)

    def records(self):
        return self.brokers.records(self.topic)

    def delete_records(self, before):
        self.brokers.delete_records(self.topic, before)

    @contextlib.contextmanager
    def frozen_server(self):
        pid = self.brokers.pids()[self.brokers.leader(self.topic)]
        os.kill(pid, signal.SIGSTOP)
        try:
            yield lambda _: None  # another broker becomes the leader
        finally:
            os.kill(pid, signal.SIGCONT)
            self.brokers.wait_in_sync(self.topic)

    def test_deleted_topic_ends_reading_and_writing(self):
        reader, writer = self.open(), self.open()
        reader.ask("from 0")
        reader.send("until 100")
        self.brokers.delete_topic(self.topic)
        deadline = time.monotonic() + 60
        while "was deleted" not in (response := writer.ask("append 1 10")):
            self.assertLess(time.monotonic(), deadline, response)
        self.assertRegex(reader.read_response(), "FAILED_PRECONDITION.* was deleted")


class PostgresJournalTest(Contract, PostgresCase):
    def setUp(self):
        super().setUp()
        self.url += "&options=-c%20default_transaction_isolation%3Dserializable"  # which must make no difference

    def records(self):
        return self.sql("SELECT encode(record, 'escape') FROM {t} ORDER BY record_offset").encode().split()

    def delete_records(self, before):
        self.sql(f"DELETE FROM {{t}} WHERE record_offset < {before}")

    @contextlib.contextmanager
    def frozen_server(self):
        with contextlib.ExitStack() as freeze:
            freeze.enter_context(self.database.frozen())

            def recover(writer):
                self.assertRegex(writer.ask("append 1 10"), "UNAVAILABLE.* has not responded")
                freeze.close()
                self.await_sql("SELECT count(*) FROM {t}", "6")  # stored, although it was reported as failed
            yield recover

    def test_reused_offsets_and_a_dropped_table_are_a_lost_tail(self):
        writer, reader = self.open(), self.open()
        writer.ask("append 5 10")
        reader.ask("from 0", "until 5", "stop")
        self.sql("DELETE FROM {t} WHERE record_offset >= 3")
        other = self.open()
        self.assertEqual(other.ask("append 2 10"), "5")
        self.assertRegex(writer.ask("append 1 10"), "DATA_LOSS.* lost its tail.* offset 4")
        self.assertRegex(reader.ask("from 5", "until 6"), "DATA_LOSS.* lost its tail.* offset 4")
        self.assertEqual(len(self.records()), 5)
        self.sql("DROP TABLE {t}, {t}_state")
        self.assertRegex(other.ask("append 1 10"), "DATA_LOSS.* lost its tail")
        self.assertEqual(self.open().bounds, "0 0")
