// SPDX-License-Identifier: Apache-2.0
#include "publish_limits.h"

#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/match.h"
#include "base/dead_letter_attributes.h"
#include "base/text.h"
#include "google/protobuf/io/coded_stream.h"
#include "sluice/consumer/message.h"
#include "sluice/gcp/publish_transport.h"

namespace sluice::consumer {
namespace {

Status CheckAttribute(std::string_view name, std::string_view value) {
  if (name.empty() || name.size() > kAttributeNameMax) {
    return InvalidArgument("a header's name has {} bytes; the range is 1 to {}", name.size(),
                           kAttributeNameMax);
  }
  if (!IsUtf8(name)) return InvalidArgument("a header's name is not UTF-8");
  // Client libraries use the longer prefix. Messages that are forwarded have such attributes.
  if (name.starts_with("goog") && !name.starts_with("googclient_")) {
    return InvalidArgument("header {}: names that begin with \"goog\" are reserved", name);
  }
  if (value.size() > kAttributeValueMax) {
    return InvalidArgument("header {}: its value has {} bytes; the limit is {}", name, value.size(),
                           kAttributeValueMax);
  }
  if (!IsUtf8(value)) return InvalidArgument("header {}: its value is not UTF-8", name);
  return absl::OkStatus();
}

Status CheckMessageLimits(const pubsub::PubsubMessage& message) {
  if (message.data().empty() && message.attributes().empty()) {
    return InvalidArgument("the message has neither data nor headers");
  }
  // Sluice does not count the attribute that it adds to a redriven message.
  const std::size_t headers = message.attributes().size() -
                              message.attributes().count(std::string(kOriginalMessageAttribute));
  if (headers > kAttributesMax) {
    return InvalidArgument("the message has {} headers; the limit is {}", headers, kAttributesMax);
  }
  for (const auto& [name, value] : message.attributes()) {
    SLUICE_RETURN_IF_ERROR(CheckAttribute(name, value));
  }
  const std::string& key = message.ordering_key();
  if (key.size() > kOrderingKeyMax) {
    return InvalidArgument("the ordering key has {} bytes; the limit is {}", key.size(),
                           kOrderingKeyMax);
  }
  if (!IsUtf8(key)) return InvalidArgument("the ordering key is not UTF-8");
  if (const std::size_t bytes = message.ByteSizeLong(); bytes > kRequestBytesMax) {
    return InvalidArgument("the message has {} bytes; the limit is {}", bytes, kRequestBytesMax);
  }
  return absl::OkStatus();
}

/// Google accepts what its client libraries send, but not the attribute that they add on receipt.
bool IsReservedAtGoogle(const std::string& name) {
  if (name.starts_with("googclient_")) return name == "googclient_deliveryattempt";
  return absl::StartsWithIgnoreCase(name, "goog");
}

/// The serialized size of a field with `bytes` of content.
std::size_t FieldWireBytes(std::size_t bytes) {
  return 1 + google::protobuf::io::CodedOutputStream::VarintSize64(bytes) + bytes;
}

}  // namespace

Status CheckOptions(const PublisherOptions& options) {
  if (options.messages_max == 0 || options.messages_max > kRequestMessagesMax) {
    return InvalidArgument("messages_max of the publisher is {}; the range is 1 to {}",
                           options.messages_max, kRequestMessagesMax);
  }
  if (options.bytes_max == 0 || options.bytes_max > kRequestBytesMax) {
    return InvalidArgument("bytes_max of the publisher is {}; the range is 1 to {}",
                           options.bytes_max, kRequestBytesMax);
  }
  if (options.wait < absl::ZeroDuration() || options.timeout <= absl::ZeroDuration()) {
    return InvalidArgument("wait or timeout of the publisher is negative or zero");
  }
  return absl::OkStatus();
}

Status PrepareMessage(PublishOptions options, pubsub::PubsubMessage* message) {
  message->clear_message_id();
  message->clear_publish_time();
  auto& attributes = *message->mutable_attributes();
  for (auto& [name, value] : options.headers) attributes[name] = std::move(value);
  if (!attributes.empty()) {
    attributes.erase(std::string(kAttemptHeader));
    if (const auto key = attributes.find(std::string(kKeyHeader)); key != attributes.end()) {
      if (options.key.empty() && message->ordering_key().empty()) options.key = key->second;
      attributes.erase(key);
    }
  }
  if (!options.key.empty()) message->set_ordering_key(std::move(options.key));
  return CheckMessageLimits(*message);
}

Status CheckGoogleLimits(const Broker& broker, std::string_view topic,
                         const pubsub::PubsubMessage& message) {
  if (!broker.is_google()) return absl::OkStatus();
  for (const auto& [name, value] : message.attributes()) {
    if (!IsReservedAtGoogle(name)) continue;
    return InvalidArgument("header {}: Google reserves names that begin with \"goog\" in any case",
                           name);
  }
  const std::size_t message_bytes = FieldWireBytes(message.ByteSizeLong());
  if (message_bytes < gcp::kGooglePublishBytesMax / 2) return absl::OkStatus();  // with any topic
  SLUICE_ASSIGN_OR_RETURN(const std::string name, FullTopicName(broker, topic));
  const std::size_t bytes = FieldWireBytes(name.size()) + message_bytes;
  if (bytes <= gcp::kGooglePublishBytesMax) return absl::OkStatus();
  return InvalidArgument("a request with this message has {} bytes; Google's limit is {}", bytes,
                         gcp::kGooglePublishBytesMax);
}

}  // namespace sluice::consumer
