# SPDX-License-Identifier: Apache-2.0
"""Tests publishing and unary pulls with Google's Python clients."""

import datetime
from concurrent import futures

from google.api_core import exceptions
from google.protobuf import duration_pb2
from google.pubsub_v1.types import PubsubMessage

from pubsub import PROJECT, Clients, HandWritten, PubsubTest, ids, texts
from server import assert_can_take_less_than


class Publish(PubsubTest):
    def assert_refused(self, *messages):
        """The request must fail, and none of its messages may be delivered."""
        with self.refused(exceptions.InvalidArgument):
            self.publish(*messages)
        self.assertEqual(self.pull(), [])

    def assert_delivered(self, *messages):
        self.publish(*messages)
        got = self.pull_until(len(messages))
        self.ack(got)
        return got

    def test_a_thousand_messages_and_no_more(self):
        self.new_pair()
        made = self.publish(*(f"{i}" for i in range(1000)))
        self.assertEqual(len(set(made)), 1000)
        self.assertEqual(made, sorted(made, key=int))
        got = self.pull_until(1000)
        self.assertEqual({each.message.message_id: each.message.data.decode() for each in got},
                         {id: f"{i}" for i, id in enumerate(made)})
        self.ack(got)
        self.assert_refused(*(f"{i}" for i in range(1001)))

    def test_nothing_is_no_message(self):
        self.new_pair()
        self.assert_refused()
        self.assert_refused({})
        self.assert_refused({"ordering_key": "k"})
        self.assert_refused("a", "b", {})

    def test_attributes_and_keys_have_bounds(self):
        self.new_pair()
        for good in ({"attributes": {f"k{i}": "v" for i in range(100)}}, {"attributes": {"k" * 256: "v"}},
                     {"attributes": {"k": "v" * 1024}}, {"data": b"d", "ordering_key": "o" * 1024}):
            self.assert_delivered(good)
        for bad in ({"attributes": {f"k{i}": "v" for i in range(101)}}, {"attributes": {"k" * 257: "v"}},
                    {"attributes": {"": "v"}}, {"attributes": {"k": "v" * 1025}},
                    {"data": b"d", "ordering_key": "o" * 1025}):
            self.assert_refused(bad)
        self.assert_refused("a", {"data": b"b", "attributes": {"goog-burnin-atomicity": "1"}}, "c")
        trace = {"googclient_traceparent": "00-1-2-3"}
        self.assertEqual(dict(self.assert_delivered({"attributes": trace})[0].message.attributes), trace)

    def test_large_requests(self):
        self.new_pair()
        got = self.assert_delivered({"data": b"x" * 10_000_000})
        self.assertEqual(len(got[0].message.data), 10_000_000)
        self.assert_refused({"data": b"x" * (11 << 20)})

    def test_ids_and_times_are_the_servers(self):
        self.new_pair()
        old = datetime.datetime(2001, 1, 1, tzinfo=datetime.UTC)
        [first] = self.publish({"data": b"1", "message_id": "mine", "publish_time": old})
        [second] = self.publish("2")
        got = sorted((each.message for each in self.pull_until(2)), key=lambda m: m.data)
        self.assertEqual([each.message_id for each in got], [first, second])
        for each in got:
            self.assertRegex(each.message_id, r"^\d{1,20}$")
        self.assertNotEqual(first, second)
        age = datetime.datetime.now(datetime.UTC) - got[0].publish_time
        self.assertLess(abs(age.total_seconds()), 60)
        self.assertLessEqual(got[0].publish_time, got[1].publish_time)

    def test_the_topic_exists(self):
        with self.refused(exceptions.NotFound):
            self.publish("m")
        with self.refused(exceptions.InvalidArgument):
            self.publish("m", topic="topics/short")

    def test_what_was_answered_outlives_a_kill(self):
        self.new_pair()
        self.publish("acked", "open")
        got = self.pull_until(2)
        self.ack([each for each in got if each.message.data == b"acked"])
        self.publish("late")
        self.kill_and_start()
        self.assertEqual(sorted(texts(self.pull_until(2))), ["late", "open"])
        self.assertEqual(self.pull(), [])

    def test_a_subscription_begins_with_its_creation(self):
        self.new_topic()
        self.publish("before")
        self.new_subscription()
        self.publish("after")
        self.assertEqual(texts(self.pull_until(1)), ["after"])
        self.assertEqual(self.pull(), [])

    def test_what_a_topic_retains_comes_by_a_seek(self):
        self.new_topic(message_retention_duration=duration_pb2.Duration(seconds=3600))
        before = datetime.datetime.now(datetime.UTC) - datetime.timedelta(minutes=1)
        self.publish("before")
        self.new_subscription()
        self.assertEqual(self.pull(), [])
        self.subscriber.seek(request={"subscription": self.subscription, "time": before})
        self.assertEqual(texts(self.pull_until(1)), ["before"])

    def test_the_hand_written_publisher_batches_and_keeps_its_order(self):
        self.new_pair(enable_message_ordering=True)
        publisher = HandWritten.publisher(enable_message_ordering=True)
        sent = [publisher.publish(self.topic, f"{i}".encode(), ordering_key="k", index=f"{i}")
                for i in range(300)]
        made = [each.result(timeout=20) for each in sent]
        self.assertEqual(made, sorted(made, key=int))
        got = self.pull_until(300)
        self.assertEqual(texts(got), [f"{i}" for i in range(300)])
        self.assertEqual({each.message.ordering_key for each in got}, {"k"})
        self.assertEqual(got[7].message.attributes["index"], "7")
        publisher.stop()


class Pull(PubsubTest):
    def test_how_many_and_at_once(self):
        self.new_pair()
        for bad in (0, -1):
            with self.refused(exceptions.InvalidArgument):
                self.pull(bad)
        assert_can_take_less_than(1, lambda: self.assertEqual(self.pull(), []))

    def test_an_empty_pull_ends_before_the_clients_deadline(self):
        self.new_pair()
        got = self.subscriber.pull(subscription=self.subscription, max_messages=1, timeout=5)
        self.assertEqual(list(got.received_messages), [])

    def test_a_waiting_pull_gets_what_comes(self):
        self.new_pair()

        def pull_and_publish():
            with futures.ThreadPoolExecutor(1) as pool:
                waiting = pool.submit(self.subscriber.pull, subscription=self.subscription, max_messages=10, timeout=30)
                self.publish("m")
                got = list(waiting.result(timeout=20).received_messages)
            self.assertEqual(texts(got), ["m"])
            self.ack(got)

        assert_can_take_less_than(2, pull_and_publish)  # it returned when the message arrived, not at the timeout

    def test_a_pull_takes_what_is_there(self):
        self.new_pair()
        self.publish(*(f"{i}" for i in range(50)))
        pulls, got = 0, []
        while len(got) < 50:
            got += self.pull(100)
            pulls += 1
        self.assertLessEqual(pulls, 5)
        self.assertEqual({int(each) for each in texts(got)}, set(range(50)))

    def test_ids_of_others(self):
        self.new_pair()
        other = self.subscription + "-other"
        self.new_subscription(other)
        self.publish("m")
        [mine] = self.pull_until(1)
        [its] = self.pull_until(1, other)
        forged = mine.ack_id[:-1] + ("A" if mine.ack_id[-1] != "A" else "B")
        for bad in (["garbage"], [], [""], [its.ack_id], ["x" * 4096]):
            with self.refused(exceptions.InvalidArgument):
                self.subscriber.acknowledge(subscription=self.subscription, ack_ids=bad)
            with self.refused(exceptions.InvalidArgument):
                self.modack(bad, 20)
        with self.refused(exceptions.InvalidArgument):
            self.ack([forged])
        self.nack([mine])  # the lease is still valid
        again = self.pull_until(1)
        self.assertEqual(texts(again), ["m"])
        with self.refused(exceptions.NotFound):
            self.ack([its], f"{PROJECT}/subscriptions/missing")
        with self.refused(exceptions.InvalidArgument):
            self.ack(["garbage", *again])  # the valid one is processed
        self.kill_and_start()  # ends all leases, so that unacknowledged messages are redelivered
        self.assertEqual(self.pull(), [])

    def test_a_lease_belongs_to_the_subscription(self):
        self.new_pair()
        self.publish("m")
        got = self.pull_until(1)
        other = Clients(self.server.address)
        other.subscriber.acknowledge(subscription=self.subscription, ack_ids=ids(got))
        self.kill_and_start()  # ends all leases, so that unacknowledged messages are redelivered
        self.assertEqual(self.pull(), [])

    def test_each_message_to_one_puller(self):
        self.new_pair(ack_deadline_seconds=600)
        self.publish(*(f"{i}" for i in range(100)))
        with futures.ThreadPoolExecutor(2) as pool:
            def take(_):
                got = []
                while batch := self.pull(7):
                    got += batch
                return got
            halves = list(pool.map(take, range(2)))
        everything = texts(halves[0] + halves[1])
        self.assertEqual(len(everything), 100)
        self.assertEqual(len(set(everything)), 100)

    def test_the_limit_of_a_reply_leaves_large_messages_for_the_next(self):
        self.new_pair()
        for letter in b"abcd":
            self.publish({"data": bytes([letter]) * 6_000_000})
        got = self.pull_until(4)
        self.assertEqual({each.message.data[:1] for each in got}, {b"a", b"b", b"c", b"d"})
        self.assertLess(max(PubsubMessage.pb(each.message).ByteSize() for each in got), 10 << 20)
