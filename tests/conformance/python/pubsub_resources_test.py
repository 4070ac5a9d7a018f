# SPDX-License-Identifier: Apache-2.0
"""Tests topics, subscriptions and access policies with Google's generated Python client."""

import os

from google.api_core import exceptions
from google.iam.v1 import iam_policy_pb2, policy_pb2
from google.protobuf import duration_pb2
from google.pubsub_v1.types import PushConfig

from calls import send_request
from pubsub import PROJECT, PubsubTest, texts

DAY = 86400
STRICT = os.environ.get("SLUICE_STRICT") == "true"


def seconds(count):
    return duration_pb2.Duration(seconds=count)


class Topics(PubsubTest):
    def test_ids(self):
        for good in ("abc", "x" * 255, "a.b_c~d+e%f-g", "sub.orders", "GOOGx"):
            self.new_topic(f"{PROJECT}/topics/{good}")
        for bad in ("ab", "x" * 256, "1abc", "a/b", "goog-x", "a b", ""):
            for create in (
                    lambda: self.new_topic(f"{PROJECT}/topics/{bad}"),
                    lambda: self.subscriber.create_subscription(
                        name=f"{PROJECT}/subscriptions/{bad or '/'}", topic=f"{PROJECT}/topics/abc")):
                with self.refused(exceptions.InvalidArgument):
                    create()

    def test_projects_are_apart(self):
        other = self.topic.replace(PROJECT, "projects/q")
        self.new_topic(labels={"of": "p"})
        self.new_topic(other, labels={"of": "q"})
        self.publisher.delete_topic(topic=self.topic)
        self.assertEqual(self.publisher.get_topic(topic=other).labels["of"], "q")

    def test_a_topic_is_created_once(self):
        self.new_topic()
        with self.refused(exceptions.AlreadyExists):
            self.new_topic()

    def test_topic_retention_has_bounds(self):
        for bad in (599, 31 * DAY + 1):
            with self.refused(exceptions.InvalidArgument):
                self.new_topic(message_retention_duration=seconds(bad))
        for index, good in enumerate((600, 31 * DAY)):
            made = self.new_topic(f"{self.topic}-{index}", message_retention_duration=seconds(good))
            self.assertEqual(made.message_retention_duration.total_seconds(), good)

    def update_topic(self, paths, **fields):
        return self.publisher.update_topic(request={
            "topic": {"name": self.topic, **fields}, "update_mask": {"paths": paths}})

    def test_update_topic(self):
        with self.refused(exceptions.NotFound):
            self.update_topic(["labels"], labels={"a": "b"})
        self.new_topic(labels={"old": "1"}, message_retention_duration=seconds(600))
        for paths in ([], ["name"], ["bogus"], ["kms_key_name"]):
            with self.refused(exceptions.InvalidArgument):
                self.update_topic(paths, labels={"a": "b"})
        updated = self.update_topic(["labels"], labels={"new": "2"})
        self.assertEqual(dict(updated.labels), {"new": "2"})
        self.assertEqual(updated.message_retention_duration.total_seconds(), 600)
        self.kill_and_start()
        self.assertEqual(dict(self.publisher.get_topic(topic=self.topic).labels), {"new": "2"})
        self.assertFalse(self.update_topic(["message_retention_duration"]).message_retention_duration)

    def test_pages_of_topics(self):
        project = "projects/paging"
        wanted = [f"{project}/topics/t-{letter}" for letter in "edacb"]
        for name in wanted:
            self.new_topic(name)
        pages = list(self.publisher.list_topics(request={"project": project, "page_size": 2}).pages)
        self.assertEqual([len(page.topics) for page in pages], [2, 2, 1])
        self.assertEqual([topic.name for page in pages for topic in page.topics], sorted(wanted))
        self.assertEqual(pages[-1].next_page_token, "")

    def test_bad_listings(self):
        with self.refused(exceptions.InvalidArgument):
            self.publisher.list_topics(request={"project": PROJECT, "page_token": "garbage"})
        with self.refused(exceptions.InvalidArgument):
            self.publisher.list_topics(project="xyz")
        with self.refused(exceptions.InvalidArgument):
            self.publisher.list_topics(request={"project": PROJECT, "page_size": -1})
        with self.refused(exceptions.NotFound):
            self.publisher.list_topic_subscriptions(topic=self.topic)
        with self.refused(exceptions.NotFound):
            self.publisher.list_topic_snapshots(topic=self.topic)

    def test_subscriptions_of_a_topic(self):
        self.new_topic()
        wanted = [f"{self.subscription}-{letter}" for letter in "cab"]
        for name in wanted:
            self.new_subscription(name)
        listed = list(self.publisher.list_topic_subscriptions(topic=self.topic))
        self.assertEqual(listed, sorted(wanted))

    def test_a_deleted_topic_leaves_its_subscriptions(self):
        self.new_pair()
        self.publish("1", "2", "3")
        self.publisher.delete_topic(topic=self.topic)
        kept = self.subscriber.get_subscription(subscription=self.subscription)
        self.assertEqual(kept.topic, "_deleted-topic_")
        got = self.pull_until(3)
        self.assertEqual(sorted(texts(got)), ["1", "2", "3"])
        self.ack(got)
        self.new_topic()
        self.publish("new")
        self.assertEqual(self.pull(), [])
        self.assertEqual(list(self.publisher.list_topic_subscriptions(topic=self.topic)), [])
        with self.refused(exceptions.NotFound):
            self.publisher.delete_topic(topic=f"{PROJECT}/topics/missing")
        with self.refused(exceptions.InvalidArgument):
            self.publisher.delete_topic(topic="_deleted-topic_")


class Subscriptions(PubsubTest):
    def setUp(self):
        super().setUp()
        self.made = 0

    def make(self, **fields):
        """Creates a subscription with a new name for the existing topic."""
        self.made += 1
        return self.new_subscription(f"{self.subscription}-{self.made}", **fields)

    def make_each(self, field, good=(), bad=()):
        for value in bad:
            with self.refused(exceptions.InvalidArgument):
                self.make(**{field: value})
        return [getattr(self.make(**{field: value}), field) for value in good]

    def update(self, paths, **fields):
        return self.subscriber.update_subscription(request={
            "subscription": {"name": self.subscription, **fields}, "update_mask": {"paths": paths}})

    def test_the_topic_exists_and_the_name_is_free(self):
        with self.refused(exceptions.NotFound):
            self.new_subscription()
        with self.refused(exceptions.NotFound):
            self.new_subscription(topic="_deleted-topic_")
        self.new_pair()
        with self.refused(exceptions.AlreadyExists):
            self.new_subscription()

    def test_ack_deadlines(self):
        self.new_topic()
        self.assertEqual(self.make_each("ack_deadline_seconds", (0, 10, 600), (601, -1)), [10, 10, 600])
        if STRICT:
            self.make_each("ack_deadline_seconds", bad=(1, 9))
        else:
            self.assertEqual(self.make_each("ack_deadline_seconds", (1, 9)), [1, 9])

    def test_a_name_of_the_servers(self):
        self.new_topic()
        made = self.subscriber.create_subscription(request={"topic": self.topic})
        self.assertRegex(made.name, r"^projects/p/subscriptions/[A-Za-z][\w.~+%-]{2,254}$")
        self.assertEqual(self.subscriber.get_subscription(subscription=made.name).topic, self.topic)

    def test_retention(self):
        self.new_topic()
        kept = self.make_each("message_retention_duration", (seconds(600), seconds(31 * DAY)),
                              (seconds(599), seconds(31 * DAY + 1)))
        self.assertEqual([each.total_seconds() for each in kept], [600, 31 * DAY])
        self.assertEqual(self.make().message_retention_duration.total_seconds(), 604800)

    def test_expiration(self):
        self.new_topic()
        kept = self.make_each("expiration_policy", ({"ttl": seconds(8 * DAY)}, {}),
                              ({"ttl": seconds(DAY - 3600)},))
        self.assertEqual(kept[0].ttl.total_seconds(), 8 * DAY)
        self.assertFalse(kept[1].ttl)
        shortest = self.make(expiration_policy={"ttl": seconds(DAY)},
                             message_retention_duration=seconds(3600))
        self.assertEqual(shortest.expiration_policy.ttl.total_seconds(), DAY)
        self.assertEqual(self.make().expiration_policy.ttl.total_seconds(), 31 * DAY if STRICT else 0)

    def test_a_retention_above_the_expiration(self):
        self.new_pair(expiration_policy={"ttl": seconds(7 * DAY)})
        request = {"subscription": {"name": self.subscription, "message_retention_duration": seconds(8 * DAY)},
                   "update_mask": {"paths": ["message_retention_duration"]}}
        if STRICT:
            with self.assertRaisesRegex(exceptions.InvalidArgument, "is above expiration_policy.ttl"):
                self.subscriber.update_subscription(request=request)
        else:
            self.assertEqual(self.subscriber.update_subscription(request=request).message_retention_duration.days, 8)

    def test_a_subscription_of_another_project(self):
        self.new_topic()
        other = self.subscription.replace(PROJECT, "projects/q")
        self.new_subscription(other)
        self.publish("across")
        self.assertEqual(texts(self.pull_until(1, other)), ["across"])

    def test_one_way_of_delivery(self):
        self.new_topic()
        with self.refused(exceptions.InvalidArgument):
            self.make(push_config={"push_endpoint": "http://127.0.0.1:9/"},
                      bigquery_config={"table": "p.d.t"})

    def test_exports_are_refused_by_name(self):
        self.new_topic()
        for field, value in (("bigquery_config", {"table": "p.d.t"}),
                             ("cloud_storage_config", {"bucket": "orders"})):
            with self.assertRaisesRegex(exceptions.MethodNotImplemented, field):
                self.new_subscription(**{field: value})
            with self.refused(exceptions.NotFound):
                self.subscriber.get_subscription(subscription=self.subscription)

    def test_retry_policies(self):
        self.new_topic()
        for bad in ({"minimum_backoff": seconds(20), "maximum_backoff": seconds(10)},
                    {"maximum_backoff": seconds(601)}, {"minimum_backoff": seconds(-1)}):
            with self.refused(exceptions.InvalidArgument):
                self.make(retry_policy=bad)
        policy = self.make(retry_policy={}).retry_policy
        self.assertEqual(policy.minimum_backoff.total_seconds(), 10)
        self.assertEqual(policy.maximum_backoff.total_seconds(), 600)

    def test_dead_letter_policies(self):
        self.new_topic()
        dead = self.new_topic(f"{self.topic}-dead").name

        def make(attempts, topic=dead):
            policy = {"dead_letter_topic": topic, "max_delivery_attempts": attempts}
            return self.make(dead_letter_policy=policy).dead_letter_policy.max_delivery_attempts
        for bad in (4, 101, -1):
            with self.refused(exceptions.InvalidArgument):
                make(bad)
        self.assertEqual([make(5), make(100), make(0)], [5, 100, 5])
        with self.refused(exceptions.NotFound):
            make(5, f"{PROJECT}/topics/missing")

    def test_an_update_outlives_a_kill(self):
        self.new_pair()
        self.assertEqual(self.update(["ack_deadline_seconds"], ack_deadline_seconds=60).ack_deadline_seconds, 60)
        self.kill_and_start()
        kept = self.subscriber.get_subscription(subscription=self.subscription)
        self.assertEqual(kept.ack_deadline_seconds, 60)

    def test_what_an_update_refuses(self):
        self.new_pair()
        for path in ("filter", "topic", "enable_message_ordering", "name", "bogus"):
            with self.refused(exceptions.InvalidArgument):
                self.update([path], filter="attributes:a", topic=self.topic, enable_message_ordering=True)
        with self.refused(exceptions.InvalidArgument):
            self.update([], ack_deadline_seconds=60)

    def test_what_an_update_changes(self):
        self.new_pair(labels={"old": "1"})
        updated = self.update(["labels", "expiration_policy", "enable_exactly_once_delivery"],
                              labels={"new": "2"}, expiration_policy={"ttl": seconds(9 * DAY)},
                              enable_exactly_once_delivery=True)
        self.assertEqual(dict(updated.labels), {"new": "2"})
        self.assertEqual(updated.expiration_policy.ttl.total_seconds(), 9 * DAY)
        self.assertTrue(updated.enable_exactly_once_delivery)

    def test_a_dead_letter_policy_is_taken_away(self):
        dead = self.new_topic(f"{self.topic}-dead").name
        self.new_pair(dead_letter_policy={"dead_letter_topic": dead, "max_delivery_attempts": 5})
        self.publish("m")
        got = self.pull_until(1)
        self.assertEqual(got[0].delivery_attempt, 1)
        self.assertFalse(self.update(["dead_letter_policy"]).dead_letter_policy)
        self.nack(got)
        self.assertEqual(self.pull_until(1)[0].delivery_attempt, 0)

    def test_a_detached_subscription(self):
        self.new_pair()
        self.publish("1")
        with self.refused(exceptions.NotFound):
            self.publisher.detach_subscription(request={"subscription": self.subscription + "-missing"})
        self.publisher.detach_subscription(request={"subscription": self.subscription})
        self.assertTrue(self.subscriber.get_subscription(subscription=self.subscription).detached)
        with self.refused(exceptions.FailedPrecondition):
            self.pull()
        self.assertIsInstance(self.stream().wait_end(), exceptions.FailedPrecondition)
        self.assertEqual(list(self.publisher.list_topic_subscriptions(topic=self.topic)), [])
        self.assertEqual(len(self.publish("2")), 1)

    def test_nobody_creates_a_detached_one(self):
        self.new_topic()
        try:
            self.assertFalse(self.new_subscription(detached=True).detached)
        except exceptions.InvalidArgument:
            return
        self.publish("m")
        self.assertEqual(texts(self.pull_until(1)), ["m"])

    def test_a_deleted_subscription(self):
        self.new_pair()
        self.subscriber.delete_subscription(subscription=self.subscription)
        for call in (self.pull, lambda: self.subscriber.delete_subscription(subscription=self.subscription)):
            with self.refused(exceptions.NotFound):
                call()

    def test_policies(self):
        self.new_topic()
        get = iam_policy_pb2.GetIamPolicyRequest(resource=self.topic)
        self.assertEqual(len(self.publisher.get_iam_policy(get).bindings), 0)
        policy = policy_pb2.Policy(bindings=[
            policy_pb2.Binding(role="roles/pubsub.publisher", members=["user:a@example.com"])])
        self.publisher.set_iam_policy(
            iam_policy_pb2.SetIamPolicyRequest(resource=self.topic, policy=policy))
        self.kill_and_start()
        self.assertEqual(list(self.publisher.get_iam_policy(get).bindings), list(policy.bindings))
        asked = ["pubsub.topics.publish", "pubsub.topics.get"]

        def test(resource):
            request = iam_policy_pb2.TestIamPermissionsRequest(resource=resource, permissions=asked)
            return list(self.publisher.test_iam_permissions(request).permissions)
        self.assertEqual(test(self.topic), asked)
        self.assertEqual(test(f"{PROJECT}/topics/missing"), [])
        with self.refused(exceptions.NotFound):
            self.publisher.get_iam_policy(
                iam_policy_pb2.GetIamPolicyRequest(resource=f"{PROJECT}/topics/missing"))

    def test_push_urls(self):
        self.new_topic()
        for bad in ("ftp://x", "not a url", "http://"):
            with self.refused(exceptions.InvalidArgument):
                self.make(push_config={"push_endpoint": bad})
        self.new_subscription()
        with self.refused(exceptions.InvalidArgument):
            self.subscriber.modify_push_config(
                subscription=self.subscription, push_config=PushConfig(push_endpoint="ftp://x"))

    def test_transforms_are_refused_by_name(self):
        script = [{"javascript_udf": {"function_name": "f", "code": "function f(m, d) { return m; }"}}]
        with self.assertRaisesRegex(exceptions.MethodNotImplemented, "message_transforms"):
            self.new_topic(message_transforms=script)
        with self.refused(exceptions.NotFound):
            self.publisher.get_topic(topic=self.topic)
        self.new_topic()
        with self.assertRaisesRegex(exceptions.MethodNotImplemented, "message_transforms"):
            self.new_subscription(message_transforms=script)
        with self.refused(exceptions.NotFound):
            self.subscriber.get_subscription(subscription=self.subscription)


class InactiveSettings(PubsubTest):
    ARGUMENTS = ("--pubsub-accept-exports",)

    def ok(self, method, path, body=None):
        return send_request(self.server.address, method, path, body).json()

    def warnings(self, name):
        return [each["reason"] for each in self.ok("GET", f"/admin/v1/explain/{name}")["warnings"]]

    def test_they_outlive_a_restart_and_the_subscription_can_be_pulled(self):
        source = {"bucket": "in", "textFormat": {"delimiter": ""}, "minimumObjectCreateTime": "2030-01-01T00:00:00Z"}
        export = {"bucket": "out", "maxDuration": "300s", "maxBytes": "1000", "avroConfig": {}}
        transforms = [{"javascriptUdf": {"functionName": "f", "code": "function f(m) {}"}, "disabled": True},
                      {"aiInference": {"endpoint": "e", "unstructuredInference": {"parameters": {"a": [1, None]}}},
                       "disabled": True}]
        self.ok("PUT", f"/v1/{self.topic}",
                {"ingestionDataSourceSettings": {"cloudStorage": source}, "messageTransforms": transforms})
        self.ok("PUT", f"/v1/{self.subscription}", {"topic": self.topic, "cloudStorageConfig": export})
        self.publish("m")
        self.kill_and_start()

        topic, subscription = self.ok("GET", f"/v1/{self.topic}"), self.ok("GET", f"/v1/{self.subscription}")
        self.assertEqual(topic["ingestionDataSourceSettings"], {"cloudStorage": {**source, "state": "BUCKET_NOT_FOUND"}})
        self.assertEqual(topic["messageTransforms"], transforms)
        self.assertEqual(subscription["cloudStorageConfig"], {**export, "state": "NOT_FOUND"})
        self.assertEqual(self.warnings(self.topic), ["INGESTION_INACTIVE"])
        self.assertEqual(self.warnings(self.subscription), ["EXPORT_INACTIVE"])
        self.assertEqual(texts(self.pull_until(1)), ["m"])

        self.ok("PATCH", f"/v1/{self.topic}?updateMask=ingestionDataSourceSettings", {"topic": {}})
        self.ok("PATCH", f"/v1/{self.subscription}?updateMask=cloudStorageConfig", {"subscription": {}})
        self.assertEqual(self.warnings(self.topic) + self.warnings(self.subscription), [])
