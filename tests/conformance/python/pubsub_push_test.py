# SPDX-License-Identifier: Apache-2.0
"""Tests push delivery to a real HTTP endpoint with Google's generated Python client."""

import base64
import json
import socket
import threading

from google.protobuf import duration_pb2
from google.pubsub_v1.types import PushConfig

from pubsub import SOON, PubsubTest, texts
from server import Target, wait_until
from tokens import claims_of

ACCOUNT = "push@p.iam.gserviceaccount.com"
QUICK = {"minimum_backoff": duration_pb2.Duration(nanos=10_000_000),
         "maximum_backoff": duration_pb2.Duration(nanos=50_000_000)}


class Push(PubsubTest):
    def setUp(self):
        super().setUp()
        self.target = Target()
        self.addCleanup(self.target.close)

    def pushing(self, path="/", push=None, **fields):
        self.new_pair(push_config={"push_endpoint": self.target.url + path, **(push or {})},
                      retry_policy=QUICK, **fields)

    def wait_posts(self, count):
        wait_until(lambda: self.target.count() >= count, SOON,
                   lambda: f"{self.target.count()} of {count} posts came")
        return list(self.target.requests)

    def posted(self):
        """The received messages as text, in order."""
        return [base64.b64decode(json.loads(each)["message"].get("data", "")).decode()
                for each in self.target.bodies()]

    def test_from_pull_to_push_and_back(self):
        self.new_pair()
        self.publish("1")
        self.subscriber.modify_push_config(
            subscription=self.subscription, push_config=PushConfig(push_endpoint=self.target.url))
        self.wait_posts(1)
        self.subscriber.modify_push_config(subscription=self.subscription, push_config=PushConfig())
        self.publish("2")
        self.assertEqual(texts(self.pull_until(1)), ["2"])
        self.assertEqual(self.posted(), ["1"])

    def test_which_statuses_acknowledge(self):
        answers = {"200": 200, "201": 201, "202": 202, "204": 204, "203": 203,
                   "301": (301, {"Location": self.target.url}), "404": 404, "500": 500}
        seen, lock = {}, threading.Lock()

        def answer(request):
            text = base64.b64decode(json.loads(request.body)["message"]["data"]).decode()
            with lock:
                seen[text] = seen.get(text, 0) + 1
                return answers[text] if seen[text] < 3 else 200
        self.target.answer = answer
        self.pushing()
        self.publish(*answers)
        acked = ("200", "201", "202", "204")
        wait_until(lambda: all(seen.get(text) == 3 for text in answers if text not in acked), SOON,
                   lambda: f"{seen}")
        self.assertEqual({text: seen[text] for text in acked}, {text: 1 for text in acked})

    def test_an_endpoint_that_refuses_connections(self):
        with socket.socket() as unused:
            unused.bind(("127.0.0.1", 0))
            closed = f"http://127.0.0.1:{unused.getsockname()[1]}/"
            self.new_pair(push_config={"push_endpoint": closed}, retry_policy=QUICK)
            self.publish("m")
        self.subscriber.modify_push_config(
            subscription=self.subscription, push_config=PushConfig(push_endpoint=self.target.url))
        self.wait_posts(1)

    def test_the_envelope(self):
        dead = self.new_topic(f"{self.topic}-dead").name
        self.pushing("/hook?x=1", dead_letter_policy={
            "dead_letter_topic": dead, "max_delivery_attempts": 5}, enable_message_ordering=True)
        [id] = self.publish({"data": b"hi", "attributes": {"a": "1"}, "ordering_key": "k"})
        [post] = self.wait_posts(1)
        self.assertEqual((post.method, post.path), ("POST", "/hook?x=1"))
        self.assertEqual(post.header("Content-Type"), "application/json")
        body = json.loads(post.body)
        published = body["message"].pop("publishTime")
        self.assertRegex(published, r"^\d{4}-\d\d-\d\dT[\d:]{8}(\.\d+)?Z$")
        self.assertEqual(body["message"].pop("publish_time"), published)
        self.assertEqual(body, {
            "message": {"data": "aGk=", "attributes": {"a": "1"}, "messageId": id, "message_id": id,
                        "orderingKey": "k"},
            "subscription": self.subscription, "deliveryAttempt": 1})

    def test_an_endpoint_that_fails_five_times(self):
        self.target.answer = lambda request: 500
        dead, kept = self.topic + "-dead", self.subscription + "-dead"
        self.new_topic(dead)
        self.new_subscription(kept, topic=dead)
        self.pushing(dead_letter_policy={"dead_letter_topic": dead, "max_delivery_attempts": 5})
        self.publish("m")
        self.assertEqual(texts(self.pull_until(1, kept)), ["m"])
        attempts = [json.loads(each)["deliveryAttempt"] for each in self.target.bodies()]
        self.assertEqual(attempts, [1, 2, 3, 4, 5])

    def test_one_post_a_key_at_a_time(self):
        failed = []

        def answer(request):
            if len(failed) < 5:
                failed.append(request)
                return 500
            return 200
        self.target.answer = answer
        self.pushing(enable_message_ordering=True)
        self.publish(*(f"{i}" for i in range(20)), ordering_key="k")
        self.wait_posts(25)
        self.assertEqual(self.posted(), ["0"] * 5 + [f"{i}" for i in range(20)])
        self.assertEqual(self.target.open_max, 1)

    def test_without_a_wrapper(self):
        self.pushing(push={"no_wrapper": {"write_metadata": False}})
        self.publish({"data": b"raw", "attributes": {"a": "1", "Content-Type": "text/x-own"}})
        [post] = self.wait_posts(1)
        self.assertEqual(post.body, b"raw")
        self.assertEqual(post.header("Content-Type"), "text/x-own")
        self.assertFalse([name for name, _ in post.headers if name.lower().startswith("x-goog")])

    def test_metadata_as_headers(self):
        self.pushing(push={"no_wrapper": {"write_metadata": True}})
        [id] = self.publish({"data": b"raw", "attributes": {"colour": "red", "not a header": "x"},
                             "ordering_key": "k"})
        [post] = self.wait_posts(1)
        headers = {name.lower(): value for name, value in post.headers}
        self.assertEqual(headers["x-goog-pubsub-subscription-name"], self.subscription)
        self.assertEqual(headers["x-goog-pubsub-message-id"], id)
        self.assertRegex(headers["x-goog-pubsub-publish-time"], r"^\d{4}-\d\d-\d\dT[\d:]{8}(\.\d+)?Z$")
        self.assertEqual(headers["x-goog-pubsub-ordering-key"], "k")
        self.assertEqual(headers["colour"], "red")

    def test_a_token_that_the_published_keys_verify(self):
        issuer = f"http://{self.server.address}"
        self.pushing(push={"oidc_token": {"service_account_email": ACCOUNT, "audience": "mine"}})
        self.publish("m")
        [post] = self.wait_posts(1)
        kind, token = post.header("Authorization").split(" ")
        self.assertEqual(kind, "Bearer")
        claims = claims_of(token, issuer)
        self.assertEqual((claims["aud"], claims["email"], claims["email_verified"]), ("mine", ACCOUNT, True))
        self.assertEqual(claims["exp"] - claims["iat"], 3600)

    def test_the_audience_is_the_endpoint_unless_given(self):
        self.pushing("/hook", push={"oidc_token": {"service_account_email": ACCOUNT}})
        self.publish("m")
        [post] = self.wait_posts(1)
        token = post.header("Authorization").split(" ")[1]
        self.assertEqual(claims_of(token, f"http://{self.server.address}")["aud"], self.target.url + "/hook")
