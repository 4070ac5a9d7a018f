// SPDX-License-Identifier: Apache-2.0
#include "engine/records/message_records.h"

#include "engine/records/record_codec.h"

namespace sluice::engine {

/// TopicName, SubscriptionName and the like.
template <typename Codec, typename Name>
static void NameFields(Codec& c, Name& name) {
  c.Bytes(name.project);
  c.Bytes(name.id);
}

template <typename Codec>
static void Fields(Codec& c, FieldRef<Codec, core::MessagePolicy> policy) {
  c.Bytes(policy.bytes);
  c.Varint(policy.revision);
}

// The structured bindings below stop compiling when a topic or a subscription gains a member, which
// would otherwise be lost at a restart. Storing it needs a new format (base/cluster_format.h).

// Topics.

template <typename Codec>
static void Fields(Codec& c, FieldRef<Codec, core::SchemaSettings> settings) {
  auto& [schema, encoding, first_revision, last_revision, is_schema_deleted] = settings;
  NameFields(c, schema);
  c.AnyEnum(encoding);
  c.Bytes(first_revision);
  c.Bytes(last_revision);
  c.Bool(is_schema_deleted);
}

template <typename Codec>
static void Fields(Codec& c, FieldRef<Codec, core::Topic> topic) {
  auto& [name, incarnation, config, policy] = topic;
  auto& [retention, schema, shown] = config;
  NameFields(c, name);
  c.Varint(incarnation);
  c.Optional(retention);
  c.Optional(schema);
  c.Bytes(shown);
  Fields(c, policy);
}

template <typename Codec>
static void Fields(Codec& c, FieldRef<Codec, core::TopicExtent> extent) {
  c.Varint(extent.end);
  c.Time(extent.end_time);
  c.Varint(extent.first_kept);
}

// Subscriptions.

template <typename Codec>
static void Fields(Codec& c, FieldRef<Codec, core::DeadLetterPolicy> policy) {
  auto& [topic, delivery_attempts_max] = policy;
  NameFields(c, topic);
  c.Int(delivery_attempts_max);
}

template <typename Codec>
static void Fields(Codec& c, FieldRef<Codec, core::MessageRetryPolicy> policy) {
  auto& [minimum_backoff, maximum_backoff] = policy;
  c.Duration(minimum_backoff);
  c.Duration(maximum_backoff);
}

template <typename Codec>
static void Fields(Codec& c, FieldRef<Codec, core::PushTarget> push) {
  auto& [endpoint, is_unwrapped, writes_metadata, has_token, service_account_email, audience,
         version] = push;
  c.Bytes(endpoint);
  c.Flags(is_unwrapped, writes_metadata, has_token);
  c.Bytes(service_account_email);
  c.Bytes(audience);
  c.Bytes(version);
}

template <typename Codec>
static void Fields(Codec& c, FieldRef<Codec, core::Subscription> subscription) {
  auto& [name, incarnation, delivery, topic, topic_incarnation, is_topic_deleted, is_detached,
         config, policy, last_active, retained_from, sought_at, topic_retention] = subscription;
  auto& [ack_deadline_seconds, retains_acked, retention, expiration, is_ordered, is_exactly_once,
         filter, dead_letters, retry, push, shown] = config;
  NameFields(c, name);
  c.Varint(incarnation);
  c.Varint(delivery);
  NameFields(c, topic);
  c.Varint(topic_incarnation);
  c.Flags(is_topic_deleted, is_detached, retains_acked, is_ordered, is_exactly_once);
  c.Int(ack_deadline_seconds);
  c.Duration(retention);
  c.Optional(expiration);
  c.Bytes(filter);
  c.Optional(dead_letters);
  c.Optional(retry);
  c.Optional(push);
  c.Bytes(shown);
  Fields(c, policy);
  c.Time(last_active);
  c.Optional(topic_retention);
  c.Varint(retained_from);
  c.Time(sought_at);
}

// Deliveries.

struct DoneThrough {
  core::MessageSequence last = 0;
};

template <typename Codec>
static void Fields(Codec& c, FieldRef<Codec, DoneThrough> done) {
  c.Varint(done.last);
}

template <typename Codec>
static void Fields(Codec& c, FieldRef<Codec, core::DeliveryProgress> progress) {
  c.Bytes(progress.ordering_key);
  c.Int(progress.failures);
  c.Varint(progress.leased);
  c.Time(progress.until);
}

// Snapshots and schemas.

template <typename Codec>
static void Fields(Codec& c, FieldRef<Codec, core::SequenceRange> range) {
  c.Varint(range.first);
  c.Varint(range.last);
}

template <typename Codec>
static void Fields(Codec& c, FieldRef<Codec, core::Snapshot> snapshot) {
  NameFields(c, snapshot.name);
  NameFields(c, snapshot.topic);
  c.Varint(snapshot.topic_incarnation);
  c.Time(snapshot.expire_time);
  c.Varint(snapshot.topic_end);
  c.List(snapshot.done);
  c.Bytes(snapshot.shown);
  Fields(c, snapshot.policy);
}

template <typename Codec>
static void Fields(Codec& c, FieldRef<Codec, core::SchemaRevision> revision) {
  c.Bytes(revision.id);
  c.Bytes(revision.definition);
  c.Time(revision.create_time);
}

template <typename Codec>
static void Fields(Codec& c, FieldRef<Codec, core::Schema> schema) {
  c.Bytes(schema.name);
  c.AnyEnum(schema.type);
  c.List(schema.revisions);
  c.Varint(schema.next_id);
  Fields(c, schema.policy);
}

// The records.

std::string EncodeTopic(const core::Topic& topic) { return EncodeRecord(topic); }
StatusOr<core::Topic> DecodeTopic(std::string_view value) {
  return DecodeRecord<core::Topic>("topic", value);
}

std::string EncodeExtent(const core::TopicExtent& extent) { return EncodeRecord(extent); }
StatusOr<core::TopicExtent> DecodeExtent(std::string_view value) {
  return DecodeRecord<core::TopicExtent>("extent", value);
}

std::string EncodeSubscription(const core::Subscription& subscription) {
  return EncodeRecord(subscription);
}
StatusOr<core::Subscription> DecodeSubscription(std::string_view value) {
  return DecodeRecord<core::Subscription>("subscription", value);
}

std::string EncodeSnapshot(const core::Snapshot& snapshot) { return EncodeRecord(snapshot); }
StatusOr<core::Snapshot> DecodeSnapshot(std::string_view value) {
  return DecodeRecord<core::Snapshot>("snapshot", value);
}

std::string EncodeSchema(const core::Schema& schema) { return EncodeRecord(schema); }
StatusOr<core::Schema> DecodeSchema(std::string_view value) {
  return DecodeRecord<core::Schema>("schema", value);
}

std::string EncodeDoneThrough(core::MessageSequence last) {
  return EncodeRecord(DoneThrough{last});
}
StatusOr<core::MessageSequence> DecodeDoneThrough(std::string_view value) {
  SLUICE_ASSIGN_OR_RETURN(const DoneThrough done, DecodeRecord<DoneThrough>("done range", value));
  return done.last;
}

std::string EncodeDeliveryProgress(const core::DeliveryProgress& progress) {
  return EncodeRecord(progress);
}
StatusOr<core::DeliveryProgress> DecodeDeliveryProgress(std::string_view value) {
  return DecodeRecord<core::DeliveryProgress>("delivery", value);
}

}  // namespace sluice::engine
