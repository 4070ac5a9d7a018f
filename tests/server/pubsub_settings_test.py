# SPDX-License-Identifier: Apache-2.0
"""The effect of each Pub/Sub setting on Google's client library."""

import threading
import time

import grpc
from google.api_core import exceptions
from google.protobuf import duration_pb2, timestamp_pb2
from google.pubsub_v1 import SubscriberClient
from google.pubsub_v1.services.subscriber.transports import SubscriberGrpcTransport
from google.pubsub_v1.types import PublishRequest, StreamingPullRequest

from calls import send_request
from pubsub import SOON, HandWritten, PubsubTest, google_info, texts
from server import Target, assert_can_take_less_than, wait_for_value, wait_until


class Settings(PubsubTest):
    def explain(self, name=None):
        return send_request(self.server.address, "GET", f"/admin/v1/explain/{name or self.subscription}").json()

    def wait_reason(self, reason):
        return wait_for_value(self.explain, lambda it: it["waits"][0]["reason"] == reason, SOON)


class Counts(Settings):
    ARGUMENTS = ("--limits-topics-max", "2", "--limits-subscriptions-max", "1",
                 "--limits-snapshots-max", "1", "--limits-schemas-max", "1")

    def test_resource_counts_are_limited(self):
        self.new_pair()
        self.new_topic(self.topic + "-2")
        schema = {"type": "AVRO", "definition": '{"type":"record","name":"r","fields":[]}'}

        def snapshot(name):
            self.subscriber.create_snapshot(request={
                "name": f"projects/p/snapshots/{name}", "subscription": self.subscription})

        def create_schema(name):
            self.schemas.create_schema(parent="projects/p", schema=schema, schema_id=name)
        snapshot("first")
        create_schema("first")
        for create in (lambda: self.new_topic(self.topic + "-3"),
                       lambda: self.new_subscription(self.subscription + "-2"),
                       lambda: snapshot("second"), lambda: create_schema("second")):
            with self.refused(exceptions.ResourceExhausted) as error:
                create()
            self.assertRegex(error.exception.message, r"the limit is [12] \(limits\.\w+_max\)$")


class Behaviour(Settings):
    ARGUMENTS = ("--pubsub-strict-modack-range", "--pubsub-ack-failure-status", "INVALID_ARGUMENT",
                 "--pubsub-pull-wait", "300ms", "--pubsub-topic-retention-default", "1h",
                 "--limits-publish-bytes-max", "2048", "--limits-leased-per-subscription-max", "5",
                 "--limits-outstanding-per-stream-max", "2", "--limits-pushes-per-subscription-max", "1")

    def test_short_deadlines_are_refused(self):
        self.new_pair()
        self.publish("m")
        got = self.pull_until(1)
        for seconds in (1, 5, 9):
            with self.refused(exceptions.InvalidArgument):
                self.modack(got, seconds)
        self.modack(got, 10)
        self.modack(got, 0)
        self.pull_until(1)

    def test_googles_status_of_a_failed_acknowledgement(self):
        self.new_pair(enable_exactly_once_delivery=True)
        self.publish("m")
        got = self.pull_until(1)
        self.ack(got)
        with self.refused(exceptions.InvalidArgument) as error:
            self.ack(got)
        self.assertEqual(google_info(error.exception).reason, "EXACTLY_ONCE_ACKID_FAILURE")

    def test_a_pull_waits_for_the_configured_time(self):
        self.new_pair()

        def pull():
            began = time.monotonic()
            response = self.subscriber.pull(subscription=self.subscription, max_messages=1, timeout=60)
            self.assertEqual(len(response.received_messages), 0)
            self.assertGreaterEqual(time.monotonic() - began, 0.3)

        assert_can_take_less_than(4.5, pull)  # the default is 5 s

    def test_a_topic_without_a_retention_gets_the_configured_one(self):
        self.new_pair()
        self.publish("m")
        self.ack(self.pull_until(1))
        self.subscriber.seek(request={
            "subscription": self.subscription,
            "time": timestamp_pb2.Timestamp(seconds=int(time.time()) - 60)})
        self.assertEqual(texts(self.pull_until(1)), ["m"])
        self.assertFalse(self.publisher.get_topic(topic=self.topic).message_retention_duration)
        told = self.subscriber.get_subscription(subscription=self.subscription)
        self.assertEqual(told.topic_message_retention_duration.total_seconds(), 3600)

    def test_outstanding_messages_of_a_stream_are_limited(self):
        self.new_pair()
        self.publish("a", "b", "c")
        stream = self.stream(max_outstanding_messages=5000)
        stream.wait_messages(2)
        self.assertEqual(self.wait_reason("NO_CREDIT")["receivers"][0]["outstanding_messages"], 2)
        self.ack(stream.messages[:1])
        stream.wait_messages(3)

    def test_leased_messages_of_a_subscription_are_limited(self):
        self.new_pair()
        self.publish(*"abcdefg")
        got = self.pull_until(5)
        self.assertEqual(self.pull(), [])
        self.wait_reason("LEASE_LIMIT")
        self.ack(got[:2])
        self.assertEqual(texts(self.pull_until(2)), ["f", "g"])

    def test_the_size_of_a_publish_is_limited(self):
        self.new_pair()
        self.publish("x" * 2000)
        with self.refused(exceptions.InvalidArgument) as error:
            self.publish("x" * 2048)
        self.assertIn("the limit is 2048", error.exception.message)
        self.assertEqual(len(self.pull_until(1)), 1)

    def test_concurrent_pushes_to_an_endpoint_are_limited(self):
        target = Target()
        self.addCleanup(target.close)
        self.new_pair(push_config={"push_endpoint": target.url})
        self.publish(*(str(i) for i in range(20)))
        wait_until(lambda: target.count() == 20, SOON, lambda: f"{target.count()} of 20 came")
        self.assertEqual(target.open_max, 1)


class LikeTheEmulator(Settings):
    """What programs for Google's emulator and its C++ client do."""

    ARGUMENTS = ("--virtual-time", "--topics", "declared:quick~2")

    def test_a_short_deadline_applies_to_pulls_but_not_to_streams(self):
        self.new_pair(ack_deadline_seconds=1)
        self.publish("m")
        self.pull_until(1)
        self.advance(2)
        stream = self.stream()
        stream.wait_messages(1)
        self.advance(5)
        self.assertEqual(self.pull(), [])
        self.assertEqual(len(stream.messages), 1)

    def test_a_stream_may_begin_with_a_short_deadline(self):
        self.new_pair()
        self.publish("m")
        stream = self.stream(stream_ack_deadline_seconds=3)
        stream.wait_messages(1)
        self.advance(3.5)
        self.assertEqual(texts(stream.wait_messages(2)), ["m", "m"])

    def test_a_declared_short_deadline_is_applied_and_named_in_the_log(self):
        declared = self.subscriber.get_subscription(subscription="projects/local/subscriptions/quick")
        self.assertEqual(declared.ack_deadline_seconds, 2)
        self.assertRegex(self.server.whole_output(), "google_would_refuse.*short-ack-deadline")

    def test_a_publish_may_be_compressed(self):
        self.new_pair()
        with grpc.insecure_channel(self.server.address) as channel:
            publish = channel.unary_unary("/google.pubsub.v1.Publisher/Publish", PublishRequest.serialize)
            for compression in grpc.Compression.Deflate, grpc.Compression.Gzip:
                publish(PublishRequest(topic=self.topic, messages=[{"data": b"order " * 200}]), compression=compression)
                self.assertEqual(texts(self.pull_until(1)), ["order " * 200])


class ShortPushTimeout(Settings):
    def test_a_push_times_out_after_a_short_deadline_and_the_others_keep_their_pace(self):
        is_over = threading.Event()

        def answer(request):
            if request.body == b"hangs" and target.bodies().count(b"hangs") == 1:
                is_over.wait()
            return 200

        target = self.enterContext(Target(answer))
        self.addCleanup(is_over.set)
        self.new_pair(ack_deadline_seconds=1, push_config={"push_endpoint": target.url, "no_wrapper": {}})
        wanted = [b"hangs", *(b"%d" % i for i in range(100))]
        self.publish(*({"data": each} for each in wanted))
        # With the default deadline, the second attempt would need more than ten seconds.
        wait_until(lambda: target.bodies().count(b"hangs") >= 2 and set(target.bodies()) == set(wanted), 9, target.bodies)


class Ceiling(Settings):
    ARGUMENTS = ("--virtual-time", "--pubsub-retention-max", "1m")

    def test_retention_is_capped_and_both_values_are_reported(self):
        hour = duration_pb2.Duration(seconds=3600)
        self.new_topic(message_retention_duration=hour)
        self.new_subscription(message_retention_duration=hour)
        self.publish("m")
        self.advance(50)
        self.assertEqual(self.explain()["backlog"], 1)
        self.advance(30)
        wait_until(lambda: self.explain()["backlog"] == 0, SOON, lambda: str(self.explain()))
        self.assertEqual(self.pull(), [])
        subscription = self.subscriber.get_subscription(subscription=self.subscription)
        self.assertEqual(subscription.message_retention_duration.total_seconds(), 3600)
        self.assertEqual(subscription.topic_message_retention_duration.total_seconds(), 60)
        told = self.explain()
        self.assertEqual(told["retention"], {"asked": "1h", "effective": "1m"})
        self.assertEqual([each["reason"] for each in told["warnings"]], ["RETENTION_CUT"])
        self.assertEqual(self.explain(self.topic)["retention"], {"asked": "1h", "effective": "1m"})


class Streams(Settings):
    ARGUMENTS = ("--pubsub-stream-life", "500ms")

    def test_an_old_stream_ends_and_its_client_reconnects(self):
        self.new_pair()
        error = self.stream().wait_end()
        self.assertIsInstance(error, exceptions.ServiceUnavailable)
        self.assertNotIn("shutdownNow", str(error))
        got = []
        with HandWritten.subscriber() as subscriber:
            def take(message):
                got.append(message.data)
                message.ack()
            future = subscriber.subscribe(self.subscription, callback=take)
            for i in range(30):  # longer than the life of a stream
                self.publish(str(i))
                wait_until(lambda: len(set(got)) > i, SOON, lambda: f"{len(got)} came")
            future.cancel()
            future.result()
        self.assertEqual(sorted(got), sorted(str(i).encode() for i in range(30)))


class Unread(Settings):
    ARGUMENTS = ("--limits-unsent-per-stream-bytes-max", "65536")

    def test_a_client_that_does_not_read_is_sent_no_more(self):
        self.new_pair()
        for _ in range(25):
            self.publish(*["x" * 10_000] * 100)
        is_over = threading.Event()

        def requests():
            yield StreamingPullRequest(subscription=self.subscription, stream_ack_deadline_seconds=10)
            is_over.wait()
        # A connection with small buffers of a fixed size.
        channel = grpc.insecure_channel(self.server.address, options=[
            ("grpc.http2.bdp_probe", 0), ("grpc.http2.lookahead_bytes", 65536)])
        self.addCleanup(channel.close)
        subscriber = SubscriberClient(transport=SubscriberGrpcTransport(channel=channel))
        opened = subscriber.streaming_pull(requests=requests(), timeout=600)
        self.addCleanup(opened.cancel)
        self.addCleanup(is_over.set)
        found = wait_for_value(self.explain, lambda it: any(each.get("does_not_read") for each in it["receivers"]), SOON)
        # Two responses of 4 MiB, of which one fits into the buffers. By default, three may wait.
        self.assertLess(found["leased"], 1000)
