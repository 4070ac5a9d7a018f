# SPDX-License-Identifier: Apache-2.0
"""Tests leases, exactly-once delivery, ordering, retries and dead letters with unary calls of Google's
generated Python client and virtual time.
"""

import os

import grpc
from google.api_core import exceptions
from google.protobuf import duration_pb2
from google.pubsub_v1 import SubscriberClient
from google.pubsub_v1.services.subscriber.transports import SubscriberGrpcTransport

from pubsub import PubsubTest, failed_ids, google_info, ids, texts

PERMANENT = "PERMANENT_FAILURE_INVALID_ACK_ID"
UNORDERED = "TRANSIENT_FAILURE_UNORDERED_ACK_ID"
STRICT = os.environ.get("SLUICE_STRICT") == "true"
ACK_FAILURE = exceptions.InvalidArgument if STRICT else exceptions.FailedPrecondition
REASONS = ["EXACTLY_ONCE_ACKID_FAILURE", PERMANENT] if STRICT else [PERMANENT, "EXACTLY_ONCE_ACKID_FAILURE"]


def duration(seconds):
    return duration_pb2.Duration(nanos=int(seconds * 1e9) % 10**9, seconds=int(seconds))


def backoff(low, high):
    return {"minimum_backoff": duration(low), "maximum_backoff": duration(high)}


class VirtualTime(PubsubTest):
    ARGUMENTS = ("--virtual-time",)

    def assert_away(self, subscription=None):
        self.assertEqual(texts(self.pull(subscription=subscription)), [])

    def pull_one(self, wanted, subscription=None):
        [got] = self.pull_until(1, subscription)
        self.assertEqual(got.message.data.decode(), wanted)
        return got


class Leases(VirtualTime):
    def test_a_lease_ends(self):
        self.new_pair()
        self.publish("m")
        self.pull_one("m")
        self.advance(9.9)
        self.assert_away()
        self.advance(0.35)  # due after 10 s, and detected within 250 ms
        self.pull_one("m")

    def test_a_lease_is_extended(self):
        self.new_pair()
        self.publish("m")
        self.modack([self.pull_one("m")], 30)
        self.advance(29.9)
        self.assert_away()
        self.advance(0.35)
        self.pull_one("m")

    def test_a_nack_is_final(self):
        self.new_pair()
        self.publish("m")
        got = self.pull_one("m")
        self.nack([got])
        self.modack([got], 30)
        self.pull_one("m")

    def test_deadlines_have_bounds(self):
        self.new_pair()
        self.publish("m")
        got = self.pull_one("m")
        for bad in (-1, 1, 9, 601) if STRICT else (-1, 601):
            with self.refused(exceptions.InvalidArgument):
                self.modack([got], bad)
        self.advance(1)  # so that the new deadline differs from the first
        shortest = 10 if STRICT else 5
        self.modack([got], shortest)
        self.advance(shortest - 0.1)
        self.assert_away()
        self.advance(0.35)
        self.modack([self.pull_one("m")], 600)
        self.advance(599)
        self.assert_away()

    def test_an_acknowledgement_is_final(self):
        self.new_pair()
        self.publish("m")
        got = self.pull_one("m")
        self.ack([got])
        self.ack([got])
        self.advance(25)
        self.assert_away()

    def test_an_ended_lease_is_no_error(self):
        self.new_pair()
        self.publish("m")
        old = self.pull_one("m")
        self.advance(11)
        new = self.pull_one("m")
        self.ack([old])
        self.modack([old], 60)
        self.ack([new])
        self.advance(700)
        self.assert_away()

    def test_attempts_are_counted_only_for_a_dead_letter_policy(self):
        self.new_topic()
        plain, retried, counted = (f"{self.subscription}-{kind}" for kind in ("plain", "retried", "counted"))
        self.new_subscription(plain)
        self.new_subscription(retried, retry_policy=backoff(0, 0))
        self.new_subscription(counted, dead_letter_policy={
            "dead_letter_topic": self.new_topic(f"{self.topic}-dead").name, "max_delivery_attempts": 6})
        self.publish("m")
        for wanted in (1, 2, 3):
            for name, attempt in ((plain, 0), (retried, 0), (counted, wanted)):
                got = self.pull_one("m", name)
                self.assertEqual(got.delivery_attempt, attempt)
                self.nack([got], name)
        self.kill_and_start()
        self.assertEqual(self.pull_one("m", counted).delivery_attempt, 4)


class ExactlyOnce(VirtualTime):
    def assert_stale(self, call, stale):
        with self.assertRaises(ACK_FAILURE) as raised:
            call()
        info = google_info(raised.exception)
        self.assertEqual(info.reason, REASONS[0])
        self.assertEqual(info.domain, "pubsub.googleapis.com")
        self.assertEqual(failed_ids(raised.exception), {each: PERMANENT for each in ids(stale)})
        return raised.exception

    def test_a_list_of_failed_ids_that_the_client_cannot_take_is_left_out_whole(self):
        self.new_pair(enable_exactly_once_delivery=True)
        self.publish(*["m"] * 500)
        got = self.pull_until(500)
        self.nack(got)
        self.assert_stale(lambda: self.ack(got), got)
        as_node = [("grpc.max_metadata_size", 4 << 20), ("grpc.primary_user_agent", "grpc-node-js/1.14.0")]
        for options in ([], as_node):
            with grpc.insecure_channel(self.server.address, options) as channel, self.assertRaises(ACK_FAILURE) as raised:
                SubscriberClient(transport=SubscriberGrpcTransport(channel=channel)).acknowledge(
                    subscription=self.subscription, ack_ids=ids(got))
            self.assertFalse(raised.exception.details)

    def test_a_confirmed_acknowledgement_is_final_also_over_a_kill(self):
        self.new_pair(enable_exactly_once_delivery=True)
        self.publish("m")
        got = self.pull_one("m")
        self.ack([got])
        self.kill_and_start()
        self.advance(3600)
        self.assert_away()

    def test_a_stale_id_fails_and_the_others_do_not(self):
        self.new_pair(enable_exactly_once_delivery=True)
        self.publish("0")
        stale = self.pull_one("0")
        self.advance(11)
        fresh = self.pull_one("0")
        self.publish("1", "2")
        good = self.pull_until(2)
        self.assert_stale(lambda: self.ack([good[0], stale, good[1]]), [stale])
        self.ack([fresh])
        self.advance(700)
        self.assert_away()

    def test_deadlines_under_exactly_once(self):
        self.new_pair(enable_exactly_once_delivery=True)
        self.publish("m")
        stale = self.pull_one("m")
        self.advance(11)
        self.assert_stale(lambda: self.modack([stale], 20), [stale])
        self.modack([self.pull_one("m")], 60)
        self.advance(59)
        self.assert_away()

    def test_a_nacked_id_is_stale(self):
        self.new_pair(enable_exactly_once_delivery=True)
        self.publish("m")
        nacked = self.pull_one("m")
        self.nack([nacked])
        self.assert_stale(lambda: self.ack([nacked]), [nacked])
        self.assert_stale(lambda: self.nack([nacked]), [nacked])
        self.ack([self.pull_one("m")])

    def test_a_thousand_stale_ids_are_all_named(self):
        self.new_pair(enable_exactly_once_delivery=True)
        self.publish(*(f"{i}" for i in range(1000)))
        stale = self.pull_until(1000)
        self.advance(11)
        self.assert_stale(lambda: self.ack(stale), stale)

    def test_acknowledgements_keep_the_order(self):
        self.new_pair(enable_exactly_once_delivery=True, enable_message_ordering=True)
        self.publish("1", "2", ordering_key="k")
        first, second = self.pull_until(2)
        with self.assertRaises(ACK_FAILURE) as raised:
            self.ack([second])
        self.assertEqual(failed_ids(raised.exception), {second.ack_id: UNORDERED})
        self.ack([first])
        self.ack([second])
        self.advance(700)
        self.assert_away()

    def test_the_order_of_the_reasons_follows_the_status(self):
        self.new_pair(enable_exactly_once_delivery=True)
        self.publish("m")
        stale = self.pull_one("m")
        self.nack([stale])
        error = self.assert_stale(lambda: self.ack([stale]), [stale])
        self.assertEqual([each.reason for each in error.details], REASONS)


class Order(VirtualTime):
    def ordered(self, **fields):
        self.new_pair(enable_message_ordering=True, **fields)
        self.publish("1", "2", "3", "4", "5", ordering_key="k")

    def test_in_order(self):
        self.ordered()
        self.assertEqual(texts(self.pull_until(5)), list("12345"))

    def test_a_nack_brings_what_follows_again(self):
        self.ordered()
        got = self.pull_until(5)
        self.ack(got[:1])
        self.nack(got[1:2])
        self.assertEqual(texts(self.pull_until(4)), list("2345"))

    def test_an_ended_lease_brings_the_key_again(self):
        self.ordered()
        got = self.pull_until(5)
        self.modack(got[1:], 60)
        self.advance(11)
        self.assertEqual(texts(self.pull_until(5)), list("12345"))

    def test_without_ordering_keys_do_not_matter(self):
        self.ordered()
        free = self.subscription + "-free"
        self.new_subscription(free)
        self.publish("6", "7", ordering_key="k")
        first = self.pull(1, free)
        self.assertEqual(len(first), 1)
        self.assertEqual(sorted(texts(first + self.pull_until(1, free))), ["6", "7"])

    def test_a_dead_head_frees_its_key(self):
        dead = self.topic + "-dead"
        self.new_topic(dead)
        kept = self.subscription + "-dead"
        self.new_subscription(kept, topic=dead)
        self.ordered(dead_letter_policy={"dead_letter_topic": dead, "max_delivery_attempts": 5})
        for _ in range(5):
            self.nack(self.pull_until(1, at_once=1))
        self.assertEqual(texts(self.pull_until(1, kept)), ["1"])
        self.assertEqual(texts(self.pull_until(4)), list("2345"))


class Retries(VirtualTime):
    def gaps(self, count, again):
        """The time until the redelivery after each failure, with a precision of 0.1 s."""
        measured = []
        got = self.pull_until(1)
        for _ in range(count):
            again(got)
            waited = 0
            while not (got := self.pull()):
                self.advance(0.1)
                waited += 0.1
                self.assertLess(waited, 60)
            measured.append(waited)
        return measured

    def test_the_delay_doubles_to_its_limit(self):
        self.new_pair(retry_policy=backoff(1, 8))
        self.publish("m")
        for waited, wanted in zip(self.gaps(5, self.nack), (1, 2, 4, 8, 8)):
            self.assertGreaterEqual(waited, wanted - 0.1)
            self.assertLessEqual(waited, wanted * 1.2 + 0.35)

    def test_short_delays_are_not_rounded_up(self):
        self.new_pair(retry_policy=backoff(0.01, 0.05))
        self.publish("m")
        self.assertLess(sum(self.gaps(20, self.nack)), 3)

    def test_the_delay_follows_the_end_of_the_lease(self):
        self.new_pair(retry_policy=backoff(4, 4))
        self.publish("m")
        [waited] = self.gaps(1, lambda _: self.advance(10))
        self.assertGreaterEqual(waited, 3.9)
        self.assertLessEqual(waited, 4 * 1.2 + 0.35)


class DeadLetters(VirtualTime):
    def setUp(self):
        super().setUp()
        self.dead = self.topic + "-dead"
        self.kept = self.subscription + "-dead"
        self.new_topic(self.dead)
        self.new_subscription(self.kept, topic=self.dead)

    def with_policy(self, **fields):
        self.new_pair(dead_letter_policy={"dead_letter_topic": self.dead, "max_delivery_attempts": 5}, **fields)

    def nack_repeatedly(self, times):
        attempts = []
        for _ in range(times):
            got = self.pull_until(1)
            attempts += [each.delivery_attempt for each in got]
            self.nack(got)
        return attempts

    def test_five_failures_and_a_copy(self):
        self.with_policy(retry_policy=backoff(0, 600))
        self.publish("earlier")  # ids are per topic; if the topic had remained, this would be 2
        self.ack(self.pull_until(1))
        [source_id] = self.publish({"data": b"m", "attributes": {"a": "1"}, "ordering_key": "k"})
        self.assertEqual(self.attempts_over_time(), [1, 2, 3, 4, 5])
        [got] = self.pull_until(1, self.kept)
        self.advance(3600)
        self.assert_away()
        copy = got.message
        self.assertEqual((copy.data, copy.ordering_key), (b"m", "k"))
        self.assertNotEqual(copy.message_id, source_id)
        attributes = dict(copy.attributes)
        published = attributes.pop("CloudPubSubDeadLetterSourceTopicPublishTime")
        self.assertRegex(published, r"^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?(Z|\+00:00)$")
        self.assertEqual(attributes, {
            "a": "1", "CloudPubSubDeadLetterSourceDeliveryCount": "5",
            "CloudPubSubDeadLetterSourceSubscription": self.subscription.rsplit("/", 1)[1],
            "CloudPubSubDeadLetterSourceSubscriptionProject": "p",
            # Google's service does not add these two.
            "CloudPubSubDeadLetterSourceMessageId": source_id,
            "CloudPubSubDeadLetterSourceDeliveryErrorMessage": "the subscriber sent a nack"})
        self.assertEqual(got.delivery_attempt, 0)

    def attempts_over_time(self):
        attempts = []
        while len(attempts) < 5:
            for got in self.pull():
                attempts.append(got.delivery_attempt)
                self.nack([got])
            if len(attempts) < 5:
                self.advance(1)
        return attempts

    def test_a_dead_letter_topic_that_is_gone(self):
        self.with_policy()
        self.publish("m")
        self.publisher.delete_topic(topic=self.dead)
        self.nack_repeatedly(6)
        for _ in range(3):
            self.assert_away()  # Beyond its last attempt, a message backs off.
            self.advance(1)
            self.nack_repeatedly(1)

    def test_the_services_attributes_need_no_room(self):
        self.with_policy()
        self.publish({"data": b"m", "attributes": {f"k{i}": "v" for i in range(100)}})
        self.nack_repeatedly(5)
        [got] = self.pull_until(1, self.kept)
        self.assertEqual(len(got.message.attributes), 106)

    def test_what_a_filter_drops_is_no_failure(self):
        self.with_policy(filter='attributes.match = "yes"')
        self.publish("no")
        self.advance(60)
        self.assert_away()
        self.assert_away(self.kept)

    def test_a_kill_during_forwarding_loses_nothing(self):
        self.with_policy()
        self.publish(*(f"{i}" for i in range(1000)))
        for _ in range(4):
            self.nack(self.pull_until(1000))
        last = self.pull_until(1000)
        self.nack(last[:500])
        self.kill_and_start()
        got = texts(self.pull_until(500, self.kept))
        waiting = texts(self.pull_until(500))
        self.assertEqual(sorted(got + waiting, key=int), [f"{i}" for i in range(1000)])


class Filters(VirtualTime):
    ROWS = ([{"lang": lang, "name": name} for lang in ("en", "cn") for name in ("com", "net", "org")]
            + [{"lang": "jp", "name": "co"}, {"lang": "jp"}, {"name": "com"},
               {"lang": "jp", "みんな": "dummy1"}, {"みんな": "dummy2"}, {"name": "com", "みんな": "dummy3"}])
    EXAMPLES = {
        'attributes.name = "com"': [1, 4, 9, 12],
        'attributes.name != "com"': [2, 3, 5, 6, 7, 8, 10, 11],
        'hasPrefix(attributes.name, "co")': [1, 4, 7, 9, 12],
        "attributes:name": [1, 2, 3, 4, 5, 6, 7, 9, 12],
        "NOT attributes:name": [8, 10, 11],
        '(NOT attributes:name) OR attributes.name = "co"': [7, 8, 10, 11],
        'NOT (attributes:name OR attributes.lang = "jp")': [11],
        'attributes.name = "com" AND -attributes:"lang"': [9, 12],
        'attributes:"みんな"': [10, 11, 12]}

    def test_what_each_filter_keeps(self):
        self.new_topic()
        names = {text: f"{self.subscription}-{i}" for i, text in enumerate(self.EXAMPLES)}
        for text, name in names.items():
            self.assertEqual(self.new_subscription(name, filter=text).filter, text)
        self.publish(*({"data": f"{i + 1}".encode(), "attributes": row} for i, row in enumerate(self.ROWS)))
        for text, rows in self.EXAMPLES.items():
            got = self.pull_until(len(rows), names[text]) + self.pull(subscription=names[text])
            self.assertEqual(sorted(map(int, texts(got))), rows, text)

    def test_what_is_no_filter(self):
        self.new_topic()
        edge = 'attributes.key = "{}"'
        longest = edge.format("v" * (256 - len(edge.format(""))))
        for bad in ("this is not a filter", "attributes.name = com", 'attributes.name > "a"', 'data = "x"',
                    'attributes.a = "1" AND attributes.b = "2" OR attributes.c = "3"',
                    'attributes.a = "1" and attributes.b = "2"', "hasPrefix(attributes.a)", "attributes.",
                    "attributes:", "(attributes:a", "attributes:a)", longest[:-1] + 'v"', "(" * 120 + "x"):
            with self.refused(exceptions.InvalidArgument):
                self.new_subscription(filter=bad)
            with self.refused(exceptions.NotFound):
                self.subscriber.get_subscription(subscription=self.subscription)
        self.new_subscription(filter=longest)

    def test_a_thousand_of_which_some_match(self):
        self.new_pair(filter='attributes.match = "yes"', retain_acked_messages=True)
        self.publish(*({"data": f"{i}".encode(), "attributes": {"match": "yes" if i % 3 else "no"}}
                       for i in range(1000)))
        wanted = {f"{i}" for i in range(1000) if i % 3}
        got = self.pull_until(len(wanted))
        self.assertEqual(set(texts(got)), wanted)
        self.ack(got)
        self.assert_away()
        self.subscriber.seek(request={"subscription": self.subscription, "time": {"seconds": 1}})
        again = self.pull_until(len(wanted))
        self.assertEqual(set(texts(again)), wanted)
        self.assert_away()

    def test_quotes_and_escapes(self):
        self.new_topic()
        quoted, escaped = self.subscription + "-quoted", self.subscription + "-escaped"
        self.new_subscription(quoted, filter='attributes."a key" = "a\\"b"')
        self.new_subscription(escaped, filter='attributes.k = "\\u0041"')
        self.publish({"data": b"1", "attributes": {"a key": 'a"b'}}, {"data": b"2", "attributes": {"k": "A"}})
        self.assertEqual(texts(self.pull_until(1, quoted)), ["1"])
        self.assertEqual(texts(self.pull_until(1, escaped)), ["2"])
