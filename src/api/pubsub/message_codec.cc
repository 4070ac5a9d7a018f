// SPDX-License-Identifier: Apache-2.0
#include "api/pubsub/message_codec.h"

#include <algorithm>

#include "api/errors.h"
#include "api/time_codec.h"
#include "base/dead_letter_attributes.h"
#include "base/text.h"

namespace sluice::api {
namespace {

constexpr std::string_view kReservedPrefix = "goog";
// Official client libraries use this prefix for trace contexts.
constexpr std::string_view kLibraryPrefix = "googclient_";

// Attributes of messages that match a schema.
constexpr std::string_view kSchemaEncoding = "googclient_schemaencoding";
constexpr std::string_view kSchemaName = "googclient_schemaname";
constexpr std::string_view kSchemaRevision = "googclient_schemarevisionid";

bool IsOfSchema(std::string_view key) {
  return key == kSchemaEncoding || key == kSchemaName || key == kSchemaRevision;
}

std::string FieldOf(int index, std::string_view part) {
  return fmt::format("messages[{}].{}", index, part);
}

bool HasAttribute(const pubsub::PubsubMessage& message, std::string_view key) {
  return std::ranges::any_of(message.attributes(),
                             [key](const auto& each) { return each.first == key; });
}

// The attribute that a redrive adds does not count, so a subscriber can forward all that it gets.
bool HasOwnAttributesAbove(const pubsub::PubsubMessage& message, int count) {
  const int above = message.attributes_size() - count;
  return above > 1 || (above == 1 && !HasAttribute(message, kOriginalMessageAttribute));
}

Status CheckAttributes(const pubsub::PubsubMessage& message, int index) {
  if (HasOwnAttributesAbove(message, kAttributesMax)) {
    const std::string field = FieldOf(index, "attributes");
    return AtField(field, InvalidArgument("{}: {} attributes; the limit is {}", field,
                                          message.attributes_size(), kAttributesMax));
  }
  for (const auto& [key, value] : message.attributes()) {
    const std::string_view name = key;
    if (name.empty() || name.size() > kAttributeKeyMax) {
      const std::string field = FieldOf(index, "attributes");
      return AtField(field, InvalidArgument("{}: a key of {} bytes; allowed are 1 to {}", field,
                                            name.size(), kAttributeKeyMax));
    }
    if (name.starts_with(kReservedPrefix) && !name.starts_with(kLibraryPrefix)) {
      const std::string field = FieldOf(index, "attributes");
      return AtField(field, InvalidArgument("{}: the key \"{}\" begins with \"{}\", which is "
                                            "reserved",
                                            field, name, kReservedPrefix));
    }
    if (value.size() > kAttributeValueMax) {
      const std::string field = FieldOf(index, "attributes");
      return AtField(field, InvalidArgument("{}: the value of \"{}\" has {} bytes; the limit is {}",
                                            field, name, value.size(), kAttributeValueMax));
    }
  }
  return absl::OkStatus();
}

}  // namespace

Status CheckMessages(const google::protobuf::RepeatedPtrField<pubsub::PubsubMessage>& messages,
                     std::size_t bytes_max) {
  if (messages.empty() || messages.size() > kMessagesMax) {
    return AtField("messages", InvalidArgument("messages: {} of them; allowed are 1 to {}",
                                               messages.size(), kMessagesMax));
  }
  std::size_t bytes = 0;
  for (int i = 0; i < messages.size(); ++i) {
    const pubsub::PubsubMessage& message = messages[i];
    if (message.data().empty() && !HasOwnAttributesAbove(message, 0)) {
      const std::string field = fmt::format("messages[{}]", i);
      return AtField(field, InvalidArgument("{} has neither data nor attributes", field));
    }
    SLUICE_RETURN_IF_ERROR(CheckAttributes(message, i));
    if (message.ordering_key().size() > kOrderingKeyMax) {
      const std::string field = FieldOf(i, "ordering_key");
      return AtField(field, InvalidArgument("{} has {} bytes; the limit is {}", field,
                                            message.ordering_key().size(), kOrderingKeyMax));
    }
    bytes += message.ByteSizeLong();
  }
  if (bytes > bytes_max) {
    return AtField(
        "messages",
        InvalidArgument("messages: {} bytes in all; the limit is {} (limits.publish_bytes_max)",
                        bytes, bytes_max));
  }
  return absl::OkStatus();
}

std::shared_ptr<const core::MessagePayload> StoredMessages(
    const google::protobuf::RepeatedPtrField<pubsub::PubsubMessage>& messages,
    const core::AcceptedSchema& stamp, const std::vector<std::string>& revisions) {
  std::size_t bytes = 0;
  for (const pubsub::PubsubMessage& message : messages) {
    bytes += message.data().size() + message.ordering_key().size() + 16;
    for (const auto& [key, value] : message.attributes()) bytes += key.size() + value.size() + 4;
  }
  core::MessageWriter writer;
  writer.Reserve(bytes);
  for (int i = 0; i < messages.size(); ++i) {
    const pubsub::PubsubMessage& message = messages[i];
    writer.Begin(message.ordering_key());
    const bool has_schema = !stamp.schema.empty();
    for (const auto& [key, value] : message.attributes()) {
      // With it, an erasure would take a new message for a copy. Only a dead letter is one.
      if (key == kOriginalMessageAttribute &&
          !HasAttribute(message, kDeadLetterSubscriptionAttribute)) {
        continue;
      }
      if (!has_schema || !IsOfSchema(key)) writer.Attribute(key, value);
    }
    if (has_schema) {
      writer.Attribute(kSchemaEncoding,
                       stamp.encoding == core::MessageEncoding::kJson ? "JSON" : "BINARY");
      writer.Attribute(kSchemaName, stamp.schema);
      writer.Attribute(kSchemaRevision, revisions[static_cast<std::size_t>(i)]);
    }
    writer.End(message.data());
  }
  return writer.Take();
}

std::string MessageId(core::MessageId id) { return fmt::format_int(id).str(); }

void EncodeMessage(const core::DeliveredMessage& message, pubsub::PubsubMessage* out) {
  const core::MessageView view = message.view();
  out->set_data(view.data().data(), view.data().size());
  view.ForEachAttribute([out](std::string_view key, std::string_view value) {
    (*out->mutable_attributes())[std::string(key)] = std::string(value);
  });
  out->set_message_id(MessageId(message.id));
  EncodeTime(message.batch.publish_time, out->mutable_publish_time());
  if (!view.ordering_key().empty()) {
    out->set_ordering_key(view.ordering_key().data(), view.ordering_key().size());
  }
}

void EncodeReceived(const AckIdSealer& ids, core::Incarnation subscription,
                    const core::DeliveredMessage& message, pubsub::ReceivedMessage* out) {
  out->set_ack_id(ids.Seal({subscription, message.token}));
  EncodeMessage(message, out->mutable_message());
  out->set_delivery_attempt(message.attempt);
}

}  // namespace sluice::api
