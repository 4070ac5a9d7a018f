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

// Topics.

template <typename Codec>
static void Fields(Codec& c, FieldRef<Codec, core::SchemaSettings> settings) {
  NameFields(c, settings.schema);
  c.AnyEnum(settings.encoding);
  c.Bytes(settings.first_revision);
  c.Bytes(settings.last_revision);
  c.Bool(settings.is_schema_deleted);
}

template <typename Codec>
static void Fields(Codec& c, FieldRef<Codec, core::Topic> topic) {
  NameFields(c, topic.name);
  c.Varint(topic.incarnation);
  c.Optional(topic.config.retention);
  c.Optional(topic.config.schema);
  c.Bytes(topic.config.shown);
  Fields(c, topic.policy);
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
  NameFields(c, policy.topic);
  c.Int(policy.delivery_attempts_max);
}

template <typename Codec>
static void Fields(Codec& c, FieldRef<Codec, core::MessageRetryPolicy> policy) {
  c.Duration(policy.minimum_backoff);
  c.Duration(policy.maximum_backoff);
}

template <typename Codec>
static void Fields(Codec& c, FieldRef<Codec, core::PushTarget> push) {
  c.Bytes(push.endpoint);
  c.Flags(push.is_unwrapped, push.writes_metadata, push.has_token);
  c.Bytes(push.service_account_email);
  c.Bytes(push.audience);
  c.Bytes(push.version);
}

template <typename Codec>
static void Fields(Codec& c, FieldRef<Codec, core::Subscription> subscription) {
  auto& config = subscription.config;
  NameFields(c, subscription.name);
  c.Varint(subscription.incarnation);
  c.Varint(subscription.delivery);
  NameFields(c, subscription.topic);
  c.Varint(subscription.topic_incarnation);
  c.Flags(subscription.is_topic_deleted, subscription.is_detached, config.retains_acked,
          config.is_ordered, config.is_exactly_once);
  c.Int(config.ack_deadline_seconds);
  c.Duration(config.retention);
  c.Optional(config.expiration);
  c.Bytes(config.filter);
  c.Optional(config.dead_letters);
  c.Optional(config.retry);
  c.Optional(config.push);
  c.Bytes(config.shown);
  Fields(c, subscription.policy);
  c.Time(subscription.last_active);
  c.Optional(subscription.topic_retention);
  c.Varint(subscription.retained_from);
  c.Time(subscription.sought_at);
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
