# SPDX-License-Identifier: Apache-2.0
"""Tests of undocumented behaviour of Pub/Sub, to be run against Google's service: the order of errors, the limit on
the size of acknowledgement requests, and rules of strict mode.

Without --google, the suite runs against Sluice, where all tests must pass.

For Google: SLUICE_GOOGLE_PROJECT, and application default credentials. Topics and subscriptions are
named sluice-check-* and deleted at the end.
"""

import os
import unittest
import uuid

import pytest
from google.api_core import exceptions
from google.pubsub_v1 import PublisherClient, SubscriberClient

from options import BINARY, GOOGLE
from pubsub import Clients, Stream, google_info
from server import Server, scratch

PROJECT = None
PUBLISHER = None
SUBSCRIBER = None
IS_PERMISSIVE = not GOOGLE and os.environ.get("SLUICE_STRICT") != "true"  # Sluice without strict mode
LIMIT = 524_288


class Google(unittest.TestCase):
    def setUp(self):
        self.name = f"sluice-check-{uuid.uuid4().hex[:12]}"
        self.topic = PUBLISHER.create_topic(name=f"{PROJECT}/topics/{self.name}").name
        self.addCleanup(PUBLISHER.delete_topic, topic=self.topic)

    def subscribe(self, **fields):
        name = f"{PROJECT}/subscriptions/{self.name}"
        SUBSCRIBER.create_subscription(request={"name": name, "topic": self.topic, **fields})
        self.addCleanup(SUBSCRIBER.delete_subscription, subscription=name)
        return name

    def pull_one(self, subscription):
        PUBLISHER.publish(topic=self.topic, messages=[{"data": b"m"}])
        while True:
            got = SUBSCRIBER.pull(subscription=subscription, max_messages=1).received_messages
            if got:
                return got[0].ack_id

    def test_what_is_missing_is_told_before_what_is_wrong(self):
        missing = f"{PROJECT}/subscriptions/{self.name}"
        for call in (lambda: PUBLISHER.publish(topic=self.topic + "-missing", messages=[{}]),
                     lambda: SUBSCRIBER.pull(subscription=missing, max_messages=0),
                     lambda: SUBSCRIBER.acknowledge(subscription=missing, ack_ids=[]),
                     lambda: SUBSCRIBER.seek(request={"subscription": missing}),
                     lambda: SUBSCRIBER.create_subscription(
                         name=missing, topic=self.topic + "-missing", ack_deadline_seconds=5)):
            with self.assertRaisesRegex(exceptions.NotFound, "Resource not found"):
                call()
        error = Stream(SUBSCRIBER, {"subscription": missing, "stream_ack_deadline_seconds": 9}).wait_end()
        self.assertIsInstance(error, exceptions.NotFound)

    def test_a_call_takes_half_a_mebibyte_and_a_stream_takes_more(self):
        subscription = self.subscribe()
        ack_id = self.pull_one(subscription)
        count = LIMIT // (len(ack_id) + 2)
        SUBSCRIBER.acknowledge(subscription=subscription, ack_ids=[ack_id] * (count - 100))
        for call in (lambda ids: SUBSCRIBER.acknowledge(subscription=subscription, ack_ids=ids),
                     lambda ids: SUBSCRIBER.modify_ack_deadline(
                         subscription=subscription, ack_ids=ids, ack_deadline_seconds=10)):
            with self.assertRaisesRegex(exceptions.InvalidArgument, f"exceeds the limit: {LIMIT} bytes"):
                call([ack_id] * (count + 100))
        stream = Stream(SUBSCRIBER, {"subscription": subscription, "stream_ack_deadline_seconds": 10})
        self.addCleanup(stream.cancel)
        stream.wait_idle()
        stream.send(ack_ids=[ack_id] * (count + 100))
        stream.wait_idle()
        self.assertFalse(stream.has_ended, stream.error)

    def test_the_first_reason_of_a_failed_acknowledgement(self):
        subscription = self.subscribe(enable_exactly_once_delivery=True)
        ack_id = self.pull_one(subscription)
        SUBSCRIBER.modify_ack_deadline(subscription=subscription, ack_ids=[ack_id], ack_deadline_seconds=0)
        with self.assertRaises(exceptions.InvalidArgument) as refused:
            SUBSCRIBER.acknowledge(subscription=subscription, ack_ids=[ack_id])
        self.assertEqual(google_info(refused.exception).reason, "EXACTLY_ONCE_ACKID_FAILURE")

    def test_a_push_configuration_has_no_version_that_was_not_set(self):
        subscription = self.subscribe(push_config={"push_endpoint": "https://sluice-check.invalid/"})
        self.assertEqual(dict(SUBSCRIBER.get_subscription(subscription=subscription).push_config.attributes), {})
        SUBSCRIBER.modify_push_config(subscription=subscription, push_config={})
        told = SUBSCRIBER.get_subscription(subscription=subscription).push_config
        self.assertEqual((told.push_endpoint, dict(told.attributes)), ("", {}))

    def assert_refused_by_google(self, error, call):
        if IS_PERMISSIVE:
            call()
        else:
            self.assertRaises(error, call)

    def test_the_default_retention_is_above_a_short_expiration(self):
        self.assert_refused_by_google(
            exceptions.InvalidArgument, lambda: self.subscribe(expiration_policy={"ttl": {"seconds": 86400}}))

    def test_a_publish_has_one_ordering_key(self):
        messages = [{"data": b"1", "ordering_key": "k"}, {"data": b"2"}]
        self.assert_refused_by_google(
            exceptions.FailedPrecondition, lambda: PUBLISHER.publish(topic=self.topic, messages=messages))


@pytest.fixture(autouse=True, scope="module")
def service():
    global PROJECT, PUBLISHER, SUBSCRIBER
    if GOOGLE:
        if not os.environ.get("SLUICE_GOOGLE_PROJECT"):
            pytest.skip("SLUICE_GOOGLE_PROJECT is not set")
        PROJECT = f"projects/{os.environ['SLUICE_GOOGLE_PROJECT']}"
        PUBLISHER, SUBSCRIBER = PublisherClient(), SubscriberClient()
        yield
        return
    PROJECT = "projects/p"
    with scratch() as data:
        server = Server(BINARY, data, "--pubsub-ack-failure-status", "INVALID_ARGUMENT").start()
        clients = Clients(server.address)
        PUBLISHER, SUBSCRIBER = clients.publisher, clients.subscriber
        yield
        server.stop()
