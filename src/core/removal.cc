// SPDX-License-Identifier: Apache-2.0
#include "core/removal.h"

#include <utility>

namespace sluice::core {

std::string_view RemovalDescription::kind_name() const {
  if (kind == WorkKind::kTask) return "task";
  return kind == WorkKind::kDeadLetter ? "dead_letter" : "message";
}

RemovalDescription DescribeRemoval(RemovalCause cause) {
  using enum RemovalCause;
  using enum WorkKind;
  constexpr bool kRequested = true;
  constexpr bool kUnrequested = false;
  // clang-format off
  switch (cause) {
    case kTaskDeleted:                 return {kTask, "deleted", kRequested};
    case kTaskPurged:                  return {kTask, "purged", kRequested};
    case kTaskQueueDeleted:            return {kTask, "queue_deleted", kRequested};
    case kTaskReset:                   return {kTask, "reset", kRequested};
    case kTaskExhausted:               return {kTask, "exhausted", kUnrequested};
    case kTaskExpired:                 return {kTask, "expired", kUnrequested};
    case kDeadLetterDeleted:           return {kDeadLetter, "deleted", kRequested};
    case kDeadLetterPurged:            return {kDeadLetter, "purged", kRequested};
    case kDeadLetterQueueDeleted:      return {kDeadLetter, "queue_deleted", kRequested};
    case kDeadLetterReset:             return {kDeadLetter, "reset", kRequested};
    case kDeadLetterEvicted:           return {kDeadLetter, "evicted", kUnrequested};
    case kDeadLetterExpired:           return {kDeadLetter, "expired", kUnrequested};
    case kMessageDeleted:              return {kMessage, "deleted", kRequested};
    case kMessageSkipped:              return {kMessage, "skipped", kRequested};
    case kMessageFiltered:             return {kMessage, "filtered", kRequested};
    case kMessageDetached:             return {kMessage, "detached", kRequested};
    case kMessageSubscriptionDeleted:  return {kMessage, "subscription_deleted", kRequested};
    case kMessageReset:                return {kMessage, "reset", kRequested};
    case kMessageExpired:              return {kMessage, "expired", kUnrequested};
    case kMessageSubscriptionExpired:  return {kMessage, "subscription_expired", kUnrequested};
    case kMessageLost:                 return {kMessage, "lost", kUnrequested};
    case kMessageTopicDeleted:         return {kTopicMessage, "topic_deleted", kRequested};
    case kMessageNoSubscription:       return {kTopicMessage, "no_subscription", kUnrequested};
  }
  // clang-format on
  return {};
}

void Removals::Add(RemovalCause cause, std::string_view resource, std::uint64_t count) {
  if (count == 0) return;
  total_ += count;
  if (removals_.empty() || removals_.back().cause != cause || removals_.back().resource != resource)
    removals_.push_back({cause, std::string(resource), 0});
  removals_.back().count += count;
}

void Removals::AddRedriven(RemovalCause cause, std::string_view resource, std::uint64_t redriven) {
  if (redriven > 0) removals_.push_back({cause, std::string(resource), 0, redriven});
}

std::vector<Removal> Removals::Take() { return std::exchange(removals_, {}); }

}  // namespace sluice::core
