# SPDX-License-Identifier: Apache-2.0
"""`sluice sink --from kafka:TOPIC` with real brokers.

SLUICE_SOAK_SINK_ROUNDS sets the number of kills for each guarantee, SLUICE_SEED their times.
"""

import contextlib
import json
import os
import pathlib
import random
import signal
import time

from confluent_kafka import Producer

import kafka_fake
import sink
from kafka import Record, shared_brokers
from server import wait_until

ROUNDS = int(os.environ.get("SLUICE_SOAK_SINK_ROUNDS", "4"))
RECORDS_PER_ROUND = 600


class KafkaSinkTest(sink.SinkTestCase):
    @classmethod
    def setUpClass(cls):
        cls.brokers = shared_brokers()
        super().setUpClass()

    def setUp(self):
        super().setUp()
        self.topic = self.id()
        self.brokers.create_topic(self.topic, partitions=2)
        self.address = self.brokers.address
        self.guarantee = "exactly-once"
        self.checkpoints = pathlib.Path(self.folder, "checkpoints")

    def arguments(self):
        return ["--from", f"kafka:{self.topic}", "--kafka.brokers", self.address, "--endpoint", self.server.address,
                "--queue", self.queue, "--http.url", "http://127.0.0.1:9/", "--checkpoint-dir", self.checkpoints,
                "--sink.delivery-guarantee", self.guarantee]

    def run_to_end(self, *more, code=0):
        ended, output = sink.run_sink(sink.BINARY, *self.arguments(), "--kafka.stop-at-end", *more)
        self.assertEqual(ended, code, output)
        return output

    def start_until_checkpoint(self, *more):
        def published():
            return set(self.checkpoints.glob("checkpoint-*[0-9]"))

        before = published()
        run = sink.start_sink(sink.BINARY, *self.arguments(), *more, process_group=0)
        self.addCleanup(self.kill, run)
        wait_until(lambda: published() - before, 60, lambda: "no checkpoint:\n" + self.kill(run))
        return run

    @staticmethod
    def kill(run):
        run.kill()
        return "" if run.stdout.closed else run.communicate()[0]

    def spread(self, lines, partitions=2):
        self.brokers.produce(self.topic, [Record(line, partition=i % partitions) for i, line in enumerate(lines)])

    def run_with_kills(self):
        seed = int(os.environ.get("SLUICE_SEED", random.randrange(1 << 32)))
        print(f"SLUICE_SEED={seed}")
        times = random.Random(seed)
        lines = sink.records(ROUNDS * RECORDS_PER_ROUND)
        # Few creates at a time, so that a kill finds the run at work.
        slow = ["--checkpoint-interval", "10ms", "--sink.in-flight.max-tasks", "2"]
        for begin in range(0, len(lines), RECORDS_PER_ROUND):
            self.spread(lines[begin:begin + RECORDS_PER_ROUND])
            run = self.start_until_checkpoint(*slow)
            time.sleep(times.uniform(0, 0.15))
            self.assertIsNone(run.poll(), self.kill(run))
        self.run_to_end()
        return lines

    def test_exactly_one_task_a_record_despite_kills(self):
        self.assert_each_once(self.run_with_kills())

    def test_at_least_one_task_a_record_despite_kills(self):
        self.guarantee = "at-least-once"
        lines = self.run_with_kills()
        counts = sink.bodies(self.api, self.queue)
        print(f"the kills duplicated {sum(counts.values()) - len(lines)} of {len(lines)} records")
        self.assertEqual(set(counts), set(lines))

    def test_latest_is_kept_at_once_and_new_partitions_are_read_from_their_beginning(self):
        lines = sink.records(7)
        self.spread(['{"old": 1}'])
        self.kill(self.start_until_checkpoint("--kafka.start-at", "latest", "--checkpoint-interval", "10min"))
        self.brokers.grow_topic(self.topic, 3)
        self.spread(lines[:3], 3)
        run = self.start_until_checkpoint("--kafka.start-at", "latest", "--checkpoint-interval", "50ms",
                                          "--kafka.discovery-interval", "200ms")
        self.brokers.grow_topic(self.topic, 4)
        self.spread(lines[3:], 4)
        wait_until(lambda: len(sink.bodies(self.api, self.queue)) >= len(lines), 60, lambda: self.kill(run))
        run.terminate()
        self.assertEqual(run.wait(60), 0)
        self.assert_each_once(lines)

    def test_a_run_that_is_stopped_before_the_end_of_the_topic_dies_of_the_signal(self):
        lines = sink.records(1000)
        self.spread(lines)
        self.guarantee = "at-least-once"
        sink.add_fault(self.server, method="CreateTask", when="before_commit", action="delay", duration="20ms")
        run = self.start_until_checkpoint("--kafka.stop-at-end", "--sink.in-flight.max-tasks", "2", "--checkpoint-interval", "50ms")
        run.terminate()
        self.assertEqual(run.wait(60), -signal.SIGTERM)
        sink.clear_faults(self.server)
        self.run_to_end()
        self.assert_each_once(lines)

    def test_a_wrong_option_loses_no_record(self):
        lines = sink.records(6)
        self.spread(lines)
        too_late = ("--schedule-time", "250000000000")
        self.run_to_end(*too_late, code=1)
        self.guarantee = "at-least-once"
        self.assertIn("none became a task", self.run_to_end(*too_late, "--on-failure", "drop", code=1))
        self.run_to_end()
        self.assert_each_once(lines)

    def test_keys_headers_and_tombstones_over_tls_and_sasl(self):
        self.address, self.guarantee = self.brokers.secure_address, "at-least-once"
        self.brokers.allow(self.topic, "READ")
        self.brokers.produce(self.topic, [Record(None, "gone"), Record("{}", b"k\xff", [("a.b", b"1"), ("a.b", b"2")]),
                                          Record("{}", "binary", [("a.b", b"\xff")]), Record("", "empty")])
        letters = pathlib.Path(self.folder, "letters")
        output = self.run_to_end(
            "--kafka.properties-file", self.brokers.secure_properties, "--schedule-time", "${@message.timestamp}",
            "--http.headers.X-A", "${@message.headers.a.b}", "--body.format", "template", "--body.template",
            "${@message.key|url} ${@message.headers.a.b} ${@message.topic} ${@message.partition} ${@message.offset}",
            "--on-failure", "dead-letter-file", "--dead-letter-file", letters)
        self.assertIn("1 tombstone,", output)
        self.assert_each_once([f"k%FF 2 {self.topic} 0 1"])
        self.assertEqual([json.loads(line)["message"]["key"] for line in letters.read_text().splitlines()],
                         ["binary", "empty"])

    def test_only_committed_records_become_tasks(self):
        committed, aborted, undecided = sink.records(3)
        producer = Producer({**self.brokers.client_settings(), "transactional.id": self.topic})
        producer.list_topics(self.topic, 60)
        producer.init_transactions(60)
        for line, end in (committed, producer.commit_transaction), (aborted, producer.abort_transaction), (undecided, None):
            producer.begin_transaction()
            producer.produce(self.topic, line, partition=0)
            producer.flush(60)
            if end:
                end(60)
        self.run_to_end()
        self.assert_each_once([committed])
        producer.commit_transaction(60)
        wait_until(lambda: len(self.brokers.records(self.topic)) == 2, 60, lambda: "the commit does not arrive")
        self.run_to_end()
        self.brokers.delete_records(self.topic, -1)  # the marker at the end is not a loss
        self.run_to_end()
        self.assert_each_once([committed, undecided])

    def test_run_begins_at_a_failed_record_and_skips_deleted_ones_only_on_request(self):
        first, last = sink.records(2)
        self.brokers.produce(self.topic, [first, "not JSON", last])
        for _ in range(2):
            self.assertIn("partition 0 offset 1: the record is not JSON", self.run_to_end(code=1))
        self.brokers.delete_records(self.topic, 2)
        self.assertIn("--kafka.skip-deleted", self.run_to_end(code=1))
        self.assertIn("offsets 1 to 1 in partition 0", self.run_to_end("--kafka.skip-deleted"))
        self.assert_each_once([first, last])

    def start_and_read(self, lines):
        self.spread(lines)
        run = self.start_until_checkpoint("--checkpoint-interval", "50ms")
        self.await_tasks(run, len(lines))
        return run

    def await_tasks(self, run, count):
        wait_until(lambda: len(sink.bodies(self.api, self.queue)) >= count, 60, lambda: self.kill(run))

    def recreate_topic(self, lines):
        self.brokers.delete_topic(self.topic)
        self.brokers.create_topic(self.topic, partitions=2)
        self.spread(lines)

    def assert_ends_without_new_tasks(self, run, lines):
        wait_until(lambda: run.poll() is not None or len(sink.bodies(self.api, self.queue)) > len(lines), 60, lambda: self.kill(run))
        self.assert_each_once(lines)
        self.assertRegex(run.communicate()[0], "does not match the checkpoint|does not exist|was deleted|does not have the offset")
        self.assertEqual(run.returncode, 1)

    def test_a_topic_that_is_recreated_during_a_run_ends_it(self):
        lines = sink.records(16)
        run = self.start_and_read(lines[:4])
        self.recreate_topic(lines[4:])
        self.assert_ends_without_new_tasks(run, lines[:4])

    @contextlib.contextmanager
    def suspended(self, run):
        run.send_signal(signal.SIGSTOP)
        end = time.monotonic() + 1  # longer than a pause that the sink ignores
        yield
        wait_until(lambda: time.monotonic() > end, 60, lambda: "time stands still")
        run.send_signal(signal.SIGCONT)

    def test_a_suspended_run_continues_only_in_the_same_topic(self):
        lines = sink.records(24)
        run = self.start_and_read(lines[:4])
        with self.suspended(run):
            self.spread(lines[4:8])
        self.await_tasks(run, 8)
        with self.suspended(run):
            self.recreate_topic(lines[8:])
        self.assert_ends_without_new_tasks(run, lines[:8])

    def test_a_broker_that_briefly_reports_an_old_end_does_not_end_the_run(self):
        fake = kafka_fake.FakeBrokers(1, end=5)
        self.addCleanup(fake.close)
        self.topic, self.address = kafka_fake.TOPIC, fake.address(0)
        run = self.start_until_checkpoint("--kafka.start-at", "latest")
        with self.suspended(run):  # which makes it compare the topic
            fake.reported_ends = [4, 4, 4, 5]
        wait_until(lambda: not fake.reported_ends or run.poll() is not None, 60, lambda: self.kill(run))
        self.assertEqual(fake.reported_ends, [], self.kill(run))

    def test_checkpoint_of_another_topic_is_refused(self):
        lines = sink.records(6)
        self.spread(lines[:2])
        self.run_to_end()
        self.brokers.delete_topic(self.topic)
        self.assertIn("does not exist", self.run_to_end(code=1))
        self.brokers.create_topic(self.topic, partitions=2)
        self.assertIn("ends at offset 0", self.run_to_end(code=1))
        self.spread(lines[2:])
        self.assertIn("has a different record at offset 0", self.run_to_end(code=1))
        self.topic = "another"
        self.assertIn("belongs to another run", self.run_to_end(code=1))
        self.assert_each_once(lines[:2])
