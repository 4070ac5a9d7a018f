# SPDX-License-Identifier: Apache-2.0
"""Tests seeks, snapshots and schemas with Google's generated Python client and virtual time."""

import json

from google.api_core import exceptions
from google.protobuf import duration_pb2
from google.pubsub_v1.types import Encoding, Schema, SchemaView

from pubsub import PROJECT, SOON, PubsubTest, texts
from server import wait_until

DAY = 86400


class Replay(PubsubTest):
    ARGUMENTS = ("--virtual-time",)


    def seek(self, subscription=None, **target):
        self.subscriber.seek(request={"subscription": subscription or self.subscription, **target})

    def snapshot(self, suffix="", subscription=None, **fields):
        return self.subscriber.create_snapshot(request={
            "name": f"{PROJECT}/snapshots/{self.id}{suffix}",
            "subscription": subscription or self.subscription, **fields})

    def wait_gone(self, get, **name):
        """Waits until an expired resource is removed, which may take some seconds."""
        def is_gone():
            try:
                get(**name)
                return False
            except exceptions.NotFound:
                return True
        wait_until(is_gone, SOON, lambda: f"{name} is still there")

    def pull_all(self, subscription=None):
        got = []
        while batch := self.pull(subscription=subscription):
            got += batch
        return got

    def take(self, subscription=None):
        """Pulls and acknowledges all available messages."""
        got = self.pull_all(subscription)
        if got:
            self.ack(got, subscription)
        return texts(got)

    def test_a_seek_has_a_target(self):
        self.new_pair()
        self.publish("m")
        with self.refused(exceptions.InvalidArgument):
            self.seek()
        self.seek(time={"seconds": 0})
        self.assertEqual(self.take(), ["m"])

    def test_what_was_acknowledged_comes_again_if_it_is_kept(self):
        self.new_topic()
        kept, plain = self.subscription + "-kept", self.subscription + "-plain"
        self.new_subscription(kept, retain_acked_messages=True)
        self.new_subscription(plain)
        self.publish(*"12345")
        for name in (kept, plain):
            self.assertEqual(sorted(self.take(name)), list("12345"))
            self.seek(name, time={"seconds": 1})
        self.assertEqual(sorted(self.take(kept)), list("12345"))
        self.assertEqual(self.take(plain), [])

    def test_a_seek_into_the_future_empties_the_backlog(self):
        self.new_pair()
        self.publish("old")
        self.seek(time={"seconds": 4_000_000_000})
        self.publish("new")
        self.assertEqual(self.take(), ["new"])

    def test_a_snapshot_holds_what_was_open(self):
        self.new_pair(enable_message_ordering=True)
        other = self.subscription + "-other"
        self.new_subscription(other)
        self.publish("o1", "o2", "o3", ordering_key="k")
        self.ack(self.pull(1))
        made = self.snapshot()
        self.assertEqual(made.topic, self.topic)
        self.publish("o4", "o5", ordering_key="k")
        # A leased message keeps its place until its lease ends.
        self.advance(11)
        self.assertEqual(self.take(), ["o2", "o3", "o4", "o5"])
        self.seek(snapshot=made.name)
        self.assertEqual(self.take(), ["o2", "o3", "o4", "o5"])
        self.assertEqual(self.take(), [])
        self.assertEqual(sorted(self.take(other)), ["o1", "o2", "o3", "o4", "o5"])
        self.seek(other, snapshot=made.name)
        self.assertEqual(sorted(self.take(other)), ["o2", "o3", "o4", "o5"])

    def test_snapshots_of_others(self):
        self.new_pair()
        made = self.snapshot()
        self.topic += "-other"
        self.new_topic()
        stranger = self.subscription + "-stranger"
        self.new_subscription(stranger)
        with self.refused(exceptions.FailedPrecondition):
            self.seek(stranger, snapshot=made.name)
        with self.refused(exceptions.NotFound):
            self.seek(snapshot=f"{PROJECT}/snapshots/missing")

    def test_snapshots_are_named_and_labelled(self):
        self.new_pair()
        made = self.snapshot(labels={"a": "1"})
        self.assertEqual(dict(made.labels), {"a": "1"})
        with self.refused(exceptions.AlreadyExists):
            self.snapshot()

        def update(paths):
            return self.subscriber.update_snapshot(request={
                "snapshot": {"name": made.name, "labels": {"b": "2"}}, "update_mask": {"paths": paths}})
        self.assertEqual(dict(update(["labels"]).labels), {"b": "2"})
        for bad in (["bogus"], ["topic"], []):
            with self.refused(exceptions.InvalidArgument):
                update(bad)
        unnamed = self.subscriber.create_snapshot(request={"subscription": self.subscription})
        self.assertRegex(unnamed.name, r"^projects/p/snapshots/[A-Za-z][\w.~+%-]{2,254}$")
        with self.refused(exceptions.NotFound):
            self.snapshot("-x", f"{PROJECT}/subscriptions/missing")
        self.subscriber.delete_snapshot(snapshot=made.name)
        with self.refused(exceptions.NotFound):
            self.subscriber.get_snapshot(snapshot=made.name)

    def test_a_snapshot_lives_an_hour_at_least(self):
        self.new_pair()
        self.publish("m")
        self.advance(6 * DAY + 22.5 * 3600)
        made = self.snapshot("-long")
        self.advance(3600)
        with self.refused(exceptions.FailedPrecondition):
            self.snapshot("-short")
        self.assertEqual(self.subscriber.get_snapshot(snapshot=made.name).name, made.name)
        self.advance(3600)
        self.wait_gone(self.subscriber.get_snapshot, snapshot=made.name)

    def test_an_id_from_before_a_seek_is_inert(self):
        self.new_pair()
        self.publish("m")
        old = self.pull()
        self.seek(time={"seconds": 1})
        new = self.pull()
        self.assertEqual(texts(new), ["m"])
        self.ack(old)
        self.advance(11)
        self.assertEqual(self.take(), ["m"])

    def test_a_snapshot_outlives_its_subscription(self):
        self.new_pair()
        other = self.subscription + "-other"
        self.new_subscription(other)
        self.publish("1", "2")
        made = self.snapshot()
        self.subscriber.delete_subscription(subscription=self.subscription)
        self.assertEqual(sorted(self.take(other)), ["1", "2"])
        self.kill_and_start()
        self.seek(other, snapshot=made.name)
        self.assertEqual(sorted(self.take(other)), ["1", "2"])

    def test_a_replay_is_complete_and_in_order_each_time(self):
        self.new_pair(enable_message_ordering=True, retain_acked_messages=True)
        for key in "abcde":
            self.publish(*(f"{i}" for i in range(100)), ordering_key=key)
        for _ in range(20):
            self.seek(time={"seconds": 1})
            by_key = {}
            got = self.pull_all()
            self.ack(got)
            for each in got:
                by_key.setdefault(each.message.ordering_key, []).append(int(each.message.data))
            self.assertEqual(by_key, {key: list(range(100)) for key in "abcde"})

    def test_retention_ends_what_nobody_took(self):
        self.new_pair(message_retention_duration=duration_pb2.Duration(seconds=600))
        self.publish("m")
        self.advance(590)
        self.nack(self.pull_until(1))
        self.advance(20)

        def is_gone():
            got = self.pull()
            if got:
                self.nack(got)
            return not got
        wait_until(is_gone, SOON, lambda: "the message is still there")

    def test_a_subscription_that_nobody_uses_expires(self):
        self.new_pair(expiration_policy={"ttl": duration_pb2.Duration(seconds=8 * DAY)})
        never = self.subscription + "-never"
        self.new_subscription(never, expiration_policy={})
        self.advance(7 * DAY)
        self.pull()
        self.advance(7 * DAY)
        self.subscriber.get_subscription(subscription=self.subscription)
        self.advance(2 * DAY)
        self.wait_gone(self.subscriber.get_subscription, subscription=self.subscription)
        self.subscriber.get_subscription(subscription=never)


class Schemas(PubsubTest):
    OLD = json.dumps({"type": "record", "name": "R", "fields": [{"name": "a", "type": "long"}]})
    NEW = json.dumps({"type": "record", "name": "R", "fields": [
        {"name": "a", "type": "long"}, {"name": "b", "type": ["null", "string"], "default": None}]})
    PROTO = 'syntax = "proto3"; message M { int64 a = 1; }'

    def setUp(self):
        super().setUp()
        self.schema = f"{PROJECT}/schemas/{self.id}"

    def create(self, definition=None, kind=Schema.Type.AVRO, id=None):
        return self.schemas.create_schema(
            parent=PROJECT, schema_id=self.id if id is None else id,
            schema={"type_": kind, "definition": definition or self.OLD})

    def commit(self, definition, kind=Schema.Type.AVRO):
        return self.schemas.commit_schema(
            name=self.schema, schema={"name": self.schema, "type_": kind, "definition": definition})

    def revisions(self):
        return list(self.schemas.list_schema_revisions(name=self.schema))

    def use(self, encoding=Encoding.JSON, **settings):
        self.new_topic(schema_settings={"schema": self.schema, "encoding": encoding, **settings})
        self.new_subscription()

    def test_definitions(self):
        made = self.create()
        self.assertEqual((made.name, made.definition), (self.schema, self.OLD))
        self.assertTrue(made.revision_id)
        self.assertEqual(self.create(self.PROTO, Schema.Type.PROTOCOL_BUFFER, self.id + "-p").definition, self.PROTO)
        for kind, bad in ((Schema.Type.AVRO, '{"type": "rec'), (Schema.Type.TYPE_UNSPECIFIED, self.OLD),
                          (Schema.Type.PROTOCOL_BUFFER, 'syntax = "proto3"; import "x.proto"; message M {}'),
                          (Schema.Type.PROTOCOL_BUFFER, 'syntax = "proto3"; message M {} message N {}')):
            with self.refused(exceptions.InvalidArgument):
                self.create(bad, kind, self.id + "-bad")
            with self.refused(exceptions.InvalidArgument):
                self.schemas.validate_schema(parent=PROJECT, schema={"type_": kind, "definition": bad})

    def test_sizes_and_ids(self):
        longest = self.OLD[:-1] + ', "doc": "{}"}}'.format("x" * (300_000 - len(self.OLD) - 11))
        self.assertEqual(len(longest), 300_000)
        self.create(longest)
        with self.refused(exceptions.InvalidArgument):
            self.create(longest.replace("x", "x" * 10_000, 1), id=self.id + "-long")
        with self.refused(exceptions.AlreadyExists):
            self.create()
        for bad in ("goog1", "", "ab"):
            with self.refused(exceptions.InvalidArgument):
                self.create(id=bad)

    def test_revisions(self):
        first = self.create()
        with self.refused(exceptions.InvalidArgument):
            self.commit(self.PROTO, Schema.Type.PROTOCOL_BUFFER)
        second = self.commit(self.NEW)
        self.assertEqual(len(self.revisions()), 2)
        third = self.schemas.rollback_schema(name=self.schema, revision_id=first.revision_id)
        self.assertEqual(len(self.revisions()), 3)
        self.assertEqual(len({first.revision_id, second.revision_id, third.revision_id}), 3)
        self.assertEqual(self.schemas.get_schema(name=self.schema).definition, self.OLD)
        with self.refused(exceptions.NotFound):
            self.schemas.rollback_schema(name=self.schema, revision_id="deadbeef")

    def test_twenty_revisions(self):
        self.create()
        for i in range(19):
            self.commit(self.NEW if i % 2 else self.OLD)
        with self.refused(exceptions.ResourceExhausted):
            self.commit(self.NEW)
        self.assertEqual(len(self.revisions()), 20)

    def test_one_revision_is_left(self):
        first = self.create()
        with self.refused(exceptions.InvalidArgument):
            self.schemas.delete_schema_revision(name=f"{self.schema}@{first.revision_id}")
        self.commit(self.NEW)
        old = self.schemas.get_schema(name=f"{self.schema}@{first.revision_id}")
        self.assertEqual(old.definition, self.OLD)
        basic = self.schemas.get_schema(request={"name": self.schema, "view": SchemaView.BASIC})
        self.assertEqual(basic.definition, "")
        self.schemas.delete_schema_revision(name=f"{self.schema}@{first.revision_id}")
        with self.refused(exceptions.NotFound):
            self.schemas.get_schema(name=f"{self.schema}@{first.revision_id}")

    def test_a_listing_has_no_definitions(self):
        self.create()
        listed = [each for each in self.schemas.list_schemas(parent=PROJECT) if each.name == self.schema]
        self.assertEqual([each.definition for each in listed], [""])

    def test_a_topic_checks_what_is_published(self):
        made = self.create()
        self.use()
        self.publish('{"a": 1}')
        [got] = self.pull_until(1)
        self.ack([got])
        self.assertEqual(dict(got.message.attributes), {
            "googclient_schemaencoding": "JSON", "googclient_schemaname": self.schema,
            "googclient_schemarevisionid": made.revision_id})
        wide = " " * 100_000  # large enough to be validated by the worker
        self.publish('{"a": 1' + wide + "}")
        self.ack(self.pull_until(1))
        for bad in ('{"a": "text"}', "no json", '{"b": 1}', '{"b": 1' + wide + "}"):
            with self.refused(exceptions.InvalidArgument):
                self.publish('{"a": 2}', bad)
        self.assertEqual(self.pull(), [])

    def test_binary_messages_are_read_to_their_end(self):
        self.create()
        self.use(Encoding.BINARY)
        self.publish({"data": b"\x02"})
        self.assertEqual([each.message.data for each in self.pull_until(1)], [b"\x02"])
        for bad in (b"\x02\x00", b"\x80"):
            with self.refused(exceptions.InvalidArgument):
                self.publish({"data": bad})

    def test_only_revisions_of_the_range_count(self):
        first = self.create()
        second = self.commit(self.NEW)
        self.use(first_revision_id=first.revision_id, last_revision_id=second.revision_id)
        self.publish('{"a": 1}')
        late = self.topic + "-late"
        self.new_topic(late, schema_settings={
            "schema": self.schema, "encoding": Encoding.JSON, "first_revision_id": second.revision_id})
        self.publish('{"a": 1, "b": null}', topic=late)
        with self.refused(exceptions.InvalidArgument):
            self.publish('{"a": 1}', topic=late)

    def test_a_schema_that_is_deleted_in_use(self):
        self.create()
        self.use()
        self.schemas.delete_schema(name=self.schema)
        self.assertEqual(self.publisher.get_topic(topic=self.topic).schema_settings.schema, "_deleted-schema_")
        with self.refused(exceptions.NotFound):
            self.publish('{"a": 1}')

    def test_validation_of_messages(self):
        self.create()

        def validate(message=b'{"a": 1}', encoding=Encoding.JSON, **what):
            self.schemas.validate_message(request={
                "parent": PROJECT, "message": message, "encoding": encoding, **what})
        inline = {"schema": {"type_": Schema.Type.PROTOCOL_BUFFER, "definition": self.PROTO}}
        validate(name=self.schema)
        validate(**inline)
        validate(b"\x08\x01", Encoding.BINARY, **inline)
        for bad in (lambda: validate(encoding=Encoding.ENCODING_UNSPECIFIED, name=self.schema),
                    lambda: validate(b'{"a": "x"}', name=self.schema), validate):
            with self.refused(exceptions.InvalidArgument):
                bad()
        with self.refused(exceptions.NotFound):
            validate(name=f"{PROJECT}/schemas/missing")

    def test_a_topic_names_a_schema_that_exists(self):
        with self.refused(exceptions.NotFound):
            self.use()
        self.create()
        with self.refused(exceptions.InvalidArgument):
            self.use(Encoding.ENCODING_UNSPECIFIED)
