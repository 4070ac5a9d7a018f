// SPDX-License-Identifier: Apache-2.0
#include "sim/topic_record.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/time/time.h"

namespace sluice::sim {

void TopicRecord::RetentionChanged(Duration retention) {
  retention_min_ = std::min(retention_min_, retention);
  had_retention_ = had_retention_ || retention > absl::ZeroDuration();
}

void TopicRecord::PublishIssued(const SentMessage& message, Time now) {
  pending_publishes_[message.data] = now;
}

const TopicMessage* TopicRecord::Add(TopicMessage message) {
  const auto [at, is_new] = messages_.emplace(message.id, message);
  const std::string what =
      fmt::format("message {} of {} ({:.20})", message.id, name_, message.content.data);
  if (!is_new) {
    fail_(fmt::format("{} has the id of {:.20}", what, at->second.content.data));
    return nullptr;
  }
  if (at != messages_.begin() && std::prev(at)->second.earliest > message.latest) {
    fail_(what + " has a higher id than a newer message");
  }
  if (const auto next = std::next(at);
      next != messages_.end() && message.earliest > next->second.latest) {
    fail_(what + " has a lower id than an older message");
  }
  return &at->second;
}

const TopicMessage* TopicRecord::PublishAnswered(const SentMessage& message, std::uint64_t id,
                                                 Time issued, Time now) {
  pending_publishes_.erase(message.data);
  return Add({message, id, issued, now});
}

bool TopicRecord::SetPublicId(std::uint64_t sequence, std::uint64_t public_id) {
  const auto [at, is_new] = public_ids_.emplace(sequence, public_id);
  const bool is_in_order =
      (at == public_ids_.begin() || std::prev(at)->second < public_id) &&
      (std::next(at) == public_ids_.end() || std::next(at)->second > public_id);
  if (at->second != public_id || !is_in_order) {
    fail_(fmt::format("the public id of message {} of {} has changed or is out of order", sequence,
                      name_));
  }
  return is_new;
}

const TopicMessage* TopicRecord::Received(const ReceivedMessage& received) {
  const SentMessage& content = received.content;
  const std::string what = fmt::format("message {} of {}", received.id, name_);
  const auto known = messages_.find(received.id);
  if (known == messages_.end()) {
    const auto sent = pending_publishes_.find(content.data);
    const bool is_dead_letter = content.attributes.contains(kDeadLetterSource);
    if (sent == pending_publishes_.end() && !is_dead_letter) {
      fail_(fmt::format("{} was never published: {:.20}", what, content.data));
      return nullptr;
    }
    if (!is_dead_letter) {
      if (received.publish_time < sent->second)
        fail_(what + " has a publish time before its publish request");
      pending_publishes_.erase(sent);
    }
    return Add({content, received.id, received.publish_time, received.publish_time});
  }
  TopicMessage& message = known->second;
  if (content.data != message.content.data || content.key != message.content.key ||
      content.attributes != message.content.attributes) {
    fail_(fmt::format("{} was received as {:.20}, but published as {:.20}", what, content.data,
                      message.content.data));
    return nullptr;
  }
  if (received.publish_time < message.earliest || received.publish_time > message.latest) {
    fail_(what + " was received with a different publish time");
  }
  message.earliest = message.latest = received.publish_time;
  return &message;
}

}  // namespace sluice::sim
