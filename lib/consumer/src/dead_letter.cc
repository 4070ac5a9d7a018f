// SPDX-License-Identifier: Apache-2.0
#include "dead_letter.h"

#include <string>
#include <utility>

#include "base/dead_letter_attributes.h"
#include "base/text.h"
#include "publish_limits.h"

namespace sluice::consumer {
namespace {

/// The text as the value of an attribute: UTF-8 of limited size. Other bytes become question marks.
std::string AttributeText(std::string_view text) {
  return ValidUtf8(text, "?", kAttributeValueMax);
}

}  // namespace

google::pubsub::v1::PubsubMessage DeadLetterCopy(const Message& message, std::string_view reason) {
  google::pubsub::v1::PubsubMessage copy;
  copy.set_data(message.data());
  copy.set_ordering_key(message.ordering_key());
  auto& attributes = *copy.mutable_attributes();
  attributes = message.raw().attributes();
  const StatusOr<SubscriptionName> source = SubscriptionName::Parse(message.subscription());
  SLUICE_CHECK(source.ok(), "a consumer has the full name of its subscription");
  for (auto& [name, value] :
       DeadLetterAttributes(*source, message.publish_time(), message.attempt().value_or(1))) {
    attributes[std::string(name)] = std::move(value);
  }
  attributes[std::string(kReasonHeader)] = AttributeText(reason);
  // A message that was a dead letter before must not keep the id and the cause from that time.
  attributes.erase(std::string(kDeadLetterCauseAttribute));
  attributes.erase(std::string(kDeadLetterMessageIdAttribute));
  if (attributes.size() < kAttributesMax) {
    attributes[std::string(kDeadLetterMessageIdAttribute)] = message.id();
  }
  return copy;
}

}  // namespace sluice::consumer
