# SPDX-License-Identifier: Apache-2.0
"""Compatibility with programs written for other Pub/Sub servers, with one configuration (burn_in.yaml) and Google's
Python clients.
"""

import datetime
import pathlib
import time

from google.api_core import exceptions

from pubsub import SOON, Clients, PubsubTest, failed_ids, ids, metric, texts


class Demands(PubsubTest):
    ARGUMENTS = ("--config", str(pathlib.Path(__file__).with_name("burn_in.yaml")))

    def test_a_stream_holds_a_thousand_at_most(self):
        self.new_pair()
        for _ in range(2):
            self.publish(*(["m"] * 1000))
        stream = self.stream(max_outstanding_messages=5000)
        stream.wait_messages(1000)
        stream.wait_idle()
        self.assertEqual(len(stream.messages), 1000)

    def test_a_unary_call_sets_ten_seconds_at_least(self):
        self.new_pair()
        self.publish("m")
        got = self.pull_until(1)
        for refused in (1, 5, 9):
            with self.refused(exceptions.InvalidArgument):
                self.modack(got, refused)
        self.modack(got, 10)
        self.nack(got)  # a deadline of zero is a nack
        self.assertEqual(texts(self.pull_until(1)), ["m"])

    def test_a_message_of_a_stream_is_acknowledged_by_another_connection(self):
        self.new_pair()
        self.publish("m")
        stream = self.stream(max_outstanding_messages=1)
        got = stream.wait_messages(1)
        Clients(self.server.address).subscriber.acknowledge(
            subscription=self.subscription, ack_ids=ids(got))
        self.publish("next")  # the stream has credit again
        self.assertEqual(texts(stream.wait_messages(2)), ["m", "next"])

    def test_one_reserved_attribute_refuses_its_batch(self):
        self.new_pair()
        with self.refused(exceptions.InvalidArgument):
            self.publish("good", {"data": b"bad", "attributes": {"goog-mine": "1"}}, "good")
        self.assertEqual(self.pull(), [])

    def test_a_stale_id_fails_with_its_reason(self):
        self.new_pair(enable_exactly_once_delivery=True)
        self.publish("m")
        got = self.pull_until(1)
        self.nack(got)
        with self.refused(exceptions.FailedPrecondition) as refusal:
            self.ack(got)
        self.assertEqual(failed_ids(refusal.exception), {ids(got)[0]: "PERMANENT_FAILURE_INVALID_ACK_ID"})

    def test_an_empty_pull_waits_for_a_second(self):
        self.new_pair()
        begin = time.monotonic()
        pulled = self.subscriber.pull(subscription=self.subscription, max_messages=100)
        self.assertEqual(len(pulled.received_messages), 0)
        self.assertLess(time.monotonic() - begin, 3)

    def test_rounds_of_replays_without_any_flag(self):
        self.new_pair()
        for number in range(4):
            self.publish(*(f"old {number} {i}" for i in range(50)))
            self.ack(self.pull_until(50))
            begin = datetime.datetime.now(datetime.UTC)
            snapshot = f"projects/p/snapshots/round-{number}"
            self.subscriber.create_snapshot(name=snapshot, subscription=self.subscription)
            sent = {f"{number} {i}" for i in range(500)}
            self.publish(*sent)
            self.ack(self.pull_until(500, at_once=250))
            target = {"time": begin} if number % 2 else {"snapshot": snapshot}
            self.subscriber.seek(request={"subscription": self.subscription, **target})
            again = self.pull_until(500, at_once=250)
            self.assertEqual(set(texts(again)), sent)
            self.ack(again)
            self.assertEqual(self.pull(), [])

    def test_many_messages_are_held_and_acknowledged_late(self):
        self.new_pair(ack_deadline_seconds=600)
        held = []
        for _ in range(25):
            self.publish(*(["m"] * 1000))
            held += self.pull_until(1000, seconds=3 * SOON)
        self.assertEqual(len({each.message.message_id for each in held}), 25_000)
        for first in range(0, len(held), 1000):
            self.ack(held[first:first + 1000])
        self.assertEqual(metric(self.server, "sluice_subscription_backlog_messages", self.subscription), 0)
