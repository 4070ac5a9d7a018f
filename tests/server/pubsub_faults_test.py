# SPDX-License-Identifier: Apache-2.0
"""Fault injection and virtual time for Pub/Sub: calls and streams of Google's client library that fail, are
delayed, or lose their response although they took effect.
"""

import json
import pathlib
import time

from google import pubsub_v1
from google.api_core import exceptions

from calls import send_request
from pubsub import PubsubTest, http_call, ids, texts


class Faults(PubsubTest):
    ARGUMENTS = ("--enable-fault-injection", "--virtual-time")

    def setUp(self):
        super().setUp()
        self.new_pair()
        self.addCleanup(http_call, self.server, "DELETE", "/admin/v1/faults")

    def fault(self, method, when, action, **more):
        rule = {"method": method, "when": when, "action": action, "count": 1, **more}
        return send_request(self.server.address, "POST", "/admin/v1/faults", rule).json()["id"]

    def hits(self, rule):
        faults = http_call(self.server, "GET", "/admin/v1/faults")[1]["faults"]
        return next(each["hits"] for each in faults if each["id"] == rule)

    def publish_once(self, text):
        self.publisher.publish(topic=self.topic, messages=[{"data": text.encode()}], retry=None)

    def leased(self):
        return http_call(self.server, "GET", f"/admin/v1/explain/{self.subscription}")[1]["leased"]

    def test_a_publish_that_fails_before_anything_was_done(self):
        self.fault("Publish", "before_commit", "fail", code="UNAVAILABLE", message="on purpose")
        with self.refused(exceptions.ServiceUnavailable) as error:
            self.publish_once("lost")
        self.assertEqual(error.exception.message, "on purpose")
        self.publish_once("kept")
        self.assertEqual(texts(self.pull_until(1)), ["kept"])

    def test_a_publish_whose_response_is_lost_is_published(self):
        self.fault("Publish", "after_commit", "drop_reply", duration="0s")
        with self.refused(exceptions.Cancelled):
            self.publish_once("m")
        self.assertEqual(texts(self.pull_until(1)), ["m"])

    def test_a_pull_whose_response_is_lost_has_leased(self):
        self.publish("m")
        self.fault("Pull", "after_commit", "fail", code="DATA_LOSS")
        with self.refused(exceptions.DataLoss):
            self.pull()
        self.assertEqual(self.pull(), [])
        self.advance(10)
        self.assertEqual(texts(self.pull_until(1)), ["m"])

    def test_an_acknowledgement_that_waits(self):
        self.publish("m")
        got = self.pull_until(1)
        rule = self.fault("Acknowledge", "before_commit", "delay", duration="300ms")
        began = time.monotonic()
        self.ack(got)
        self.assertGreaterEqual(time.monotonic() - began, 0.3)
        self.assertEqual(self.hits(rule), 1)
        self.advance(30)
        self.assertEqual(self.pull(), [])

    def test_a_stream_that_is_refused(self):
        self.publish("m")
        self.fault("StreamingPull", "before_commit", "fail", code="PERMISSION_DENIED", message="not you")
        error = self.stream().wait_end()
        self.assertIsInstance(error, exceptions.PermissionDenied)
        self.assertEqual(error.message, "not you")
        self.assertEqual(texts(self.stream().wait_messages(1)), ["m"])

    def test_a_stream_that_opens_late(self):
        rule = self.fault("StreamingPull", "before_commit", "delay", duration="300ms")
        began = time.monotonic()
        self.stream().wait_response(lambda response: response.subscription_properties is not None)
        self.assertGreaterEqual(time.monotonic() - began, 0.3)
        self.assertEqual(self.hits(rule), 1)

    def test_a_stream_that_breaks_with_messages_in_flight(self):
        for action in ({"action": "fail", "code": "UNAVAILABLE"}, {"action": "drop_reply", "duration": "0s"}):
            with self.subTest(**action):
                self.fault("StreamingPull", "after_commit", **action)
                stream = self.stream()
                self.publish("m")
                self.assertIsInstance(stream.wait_end(), (exceptions.ServiceUnavailable, exceptions.Cancelled))
                self.assertEqual(stream.messages, [])
                self.assertEqual(self.leased(), 1)
                self.assertEqual(self.pull(), [])
                self.advance(10)
                self.ack(self.pull_until(1))

    def test_messages_that_come_late_on_a_stream(self):
        stream = self.stream()
        stream.wait_response(lambda response: True)
        rule = self.fault("StreamingPull", "after_commit", "delay", duration="300ms")
        began = time.monotonic()
        self.publish("m")
        self.assertEqual(texts(stream.wait_messages(1)), ["m"])
        self.assertGreaterEqual(time.monotonic() - began, 0.3)
        self.assertEqual(self.hits(rule), 1)

    def test_a_client_that_vanishes_with_ten_messages(self):
        stream = self.stream()
        self.publish(*"0123456789")
        stream.wait_messages(10)
        stream.cancel()
        self.advance(9)
        self.assertEqual(self.pull(), [])
        self.advance(1.25)
        self.assertEqual(sorted(texts(self.pull_until(10))), list("0123456789"))

    def test_a_stream_follows_the_clock(self):
        stream = self.stream(stream_ack_deadline_seconds=600)
        self.publish("m")
        first = ids(stream.wait_messages(1))
        self.advance(599)
        self.subscriber.modify_ack_deadline(
            subscription=self.subscription, ack_ids=first, ack_deadline_seconds=600)
        self.advance(599)
        self.assertEqual(len(stream.messages), 1)
        self.advance(2)
        self.assertEqual(texts(stream.wait_messages(2)), ["m", "m"])

    def test_every_method_can_be_chosen(self):
        metadata = pathlib.Path(pubsub_v1.__file__).parent / "gapic_metadata.json"
        services = json.loads(metadata.read_text())["services"].values()
        methods = {method for each in services for method in each["clients"]["grpc"]["rpcs"]}
        self.assertIn("StreamingPull", methods)
        for method in sorted(methods):
            self.fault(method, "before_commit", "delay", duration="0s")
        self.assertEqual(http_call(self.server, "POST", "/admin/v1/faults", {
            "method": "Publsh", "when": "before_commit", "action": "fail"})[0], 400)
