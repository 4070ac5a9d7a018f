// SPDX-License-Identifier: Apache-2.0

// The part of SubscriptionRecord that checks deliveries.

#include <fmt/format.h>

#include <algorithm>

#include "sim/subscription_record.h"

namespace sluice::sim {
namespace {

// The lease of a push exceeds the timeout of its request by this.
constexpr Duration kPushSlack = absl::Seconds(5);
// Expired messages are removed periodically, which crashes may delay.
constexpr Duration kExpiryLate = absl::Seconds(20);

}  // namespace

void SubscriptionRecord::Delivered(const TopicMessage& message, const ReceivedMessage& received,
                                   const Receiver& receiver, Time now) {
  if (has_ended_) {
    return fail_(fmt::format("{}: message {} was delivered after the end of the subscription",
                             name_, message.id));
  }
  if (matches_ && !matches_(message.content.attributes)) {
    return fail_(fmt::format("{}: message {} was delivered although it does not match the filter",
                             name_, message.id));
  }
  Copy& copy = copies_.at(PlaceOf(message));
  if (!is_seeking_) CheckDelivery(copy, received, receiver, now);

  copy.expectation = Expectation::kRequired;
  ++copy.deliveries;
  copy.attempt = received.attempt;
  copy.crashes = crashes_;
  copy.delivery_number = ++deliveries_;
  copy.lease = received.lease;
  copy.owner = receiver.owner;
  copy.stream = receiver.stream;
  copy.is_lost = receiver.is_cut_off;
  copy.may_be_unread = receiver.stream != 0;
  copy.is_named = copy.is_outlived = false;
  copy.stored_until = now - answer_delay_ + receiver.lease_min;
  // A very short lease can end before the owner notices an outage, and is then not extended.
  const bool is_extended = receiver.lease_min > lease_loss_;
  copy.leased_until = is_extended ? now - lease_loss_ + receiver.lease_min : copy.stored_until;
  copy.lease_ended_by = now + receiver.lease_max + kPushSlack;
  const Time decided_from = now - answer_delay_;
  copy.decided_from = decided_from;
  copy.is_alone = IsOrdered(copy) && !receiver.is_push && decided_from >= one_at_a_time_from_;
  // A lease from before a suspend is stored with an end that does not include the suspend.
  copy.is_lease_stored =
      (copy.is_alone || decided_from >= stores_leases_from_) && decided_from >= interrupted_at_;
  copy.is_nacked = copy.is_ack_pending = copy.is_acked_early = false;
  copy.pending_acks = 0;
  if (receiver.stream != 0) streams_[receiver.stream].push_back(&copy);
  if (!IsOrdered(copy)) return;
  // Later messages of the key that were acknowledged before this one are redelivered, too.
  for (auto at = copies_.upper_bound(PlaceOf(message));
       at != copies_.end() && at->first.first == message.content.key; ++at) {
    if (at->second.is_acked_early && at->second.expectation == Expectation::kAllowed) {
      at->second.expectation = Expectation::kRequired;
    }
  }
}

void SubscriptionRecord::CheckDelivery(const Copy& copy, const ReceivedMessage& received,
                                       const Receiver& receiver, Time now) const {
  if (copy.expectation == Expectation::kForbidden)
    fail_(fmt::format("{} was delivered, but {}", Name(copy), copy.reason));
  // A server that crashes soon after a suspend does not trust that time yet (core/clock_doubt.h).
  const Time due = std::max(copy.message->latest + retention_max_ + suspended_, interrupted_at_);
  if (!had_seek() && now - answer_delay_ > due + kExpiryLate) {
    fail_(fmt::format("{} was delivered at the age of {}", Name(copy),
                      absl::FormatDuration(now - copy.message->latest)));
  }
  CheckLeaseEnded(copy, "redelivered", now);
  CheckOrder(copy, receiver, now);
  CheckOneAtATime(copy, now);
  CheckAttempt(copy, received.attempt);
}

void SubscriptionRecord::CheckLeaseEnded(const Copy& copy, const char* what, Time when) const {
  if (!IsSurelyLeased(copy, when)) return;
  if (copy.leased_until <= when) {
    return fail_(fmt::format("{} was {} while it lay unread in {}", Name(copy), what, copy.owner));
  }
  const bool is_by_outage = copy.stored_until <= when && answer_delay_ > lease_loss_;
  fail_(fmt::format("{} was {} while it was leased to {}{}", Name(copy), what, copy.owner,
                    is_by_outage ? ": an outage of the journal has used an attempt" : ""));
}

void SubscriptionRecord::CheckOrder(const Copy& copy, const Receiver& receiver, Time now) const {
  ForEachBefore(copy, [&](const Copy& before) {
    if (before.expectation != Expectation::kRequired || MayBeRemoved(before, now)) return;
    const bool may_be_leased = before.may_be_unread || before.lease_ended_by > now - answer_delay_;
    const bool is_with_receiver = before.deliveries > 0 && before.owner == receiver.owner &&
                                  !before.is_nacked && may_be_leased;
    if (!is_with_receiver) {
      fail_(fmt::format("{} was delivered to {} before message {} of its key was acknowledged",
                        Name(copy), receiver.owner, before.message->id));
    } else if (before.is_lost && !receiver.is_cut_off) {
      fail_(fmt::format("{} reached {} before message {} of its key, which was lost in transit",
                        Name(copy), receiver.owner, before.message->id));
    }
  });
}

// Leases from before the label may continue, but no delivery that was decided after it may join
// them.
void SubscriptionRecord::CheckOneAtATime(const Copy& copy, Time now) const {
  if (now - answer_delay_ < one_at_a_time_from_) return;
  ForEachBefore(copy, [&](const Copy& before) {
    const bool may_be_done = before.expectation != Expectation::kRequired ||
                             before.pending_acks > 0 || MayBeRemoved(before, now);
    if (may_be_done) return;
    fail_(fmt::format("{} was delivered one at a time, but message {} of its key is not done",
                      Name(copy), before.message->id));
  });
}

void SubscriptionRecord::CheckAttempt(const Copy& copy, std::int32_t attempt) const {
  if (!is_attempts_constant_) return;
  if (!config_.dead_letters) {
    if (attempt != 0)
      fail_(fmt::format("{} has a delivery attempt without a dead letter policy", Name(copy)));
    return;
  }
  // A lease that ended by a crash, or because an earlier message failed, is not a failed attempt.
  const int crashes = crashes_ - copy.crashes;
  const bool has_expired = crashes == 0 && !IsOrdered(copy) && !copy.may_be_unread;
  const bool has_failed = copy.deliveries > 0 && (copy.is_nacked || has_expired);
  if (copy.is_outlived && attempt > copy.attempt)
    fail_(fmt::format("{} lost an attempt, although its client had not read it", Name(copy)));
  const std::int32_t least = std::max(1, copy.attempt + (has_failed ? 1 : 0));
  const std::int32_t most = copy.attempt + 1 + crashes;
  if (attempt < least || attempt > most) {
    fail_(fmt::format("{} was delivered as attempt {}, expected is {} to {}", Name(copy), attempt,
                      least, most));
  }
  const bool could_be_forwarded =
      attempt > copy.attempt && copy.decided_from >= dead_letters_kept_from_;
  if (attempt > attempts_max_ && could_be_forwarded) {
    fail_(fmt::format("{} was delivered as attempt {} of at most {}", Name(copy), attempt,
                      attempts_max_));
  }
}

void SubscriptionRecord::CheckCredit(const Receiver& receiver, Time now) {
  if (is_seeking_ || receiver.stream == 0) return;
  std::vector<const Copy*>& given = streams_[receiver.stream];
  std::erase_if(given, [&](const Copy* copy) {
    // is_settling ends with the first reply, although another acknowledgement may be pending.
    const bool is_held = copy->expectation != Expectation::kForbidden && !copy->is_ack_pending;
    return copy->stream != receiver.stream || !is_held || !IsSurelyLeased(*copy, now);
  });
  std::sort(given.begin(), given.end());
  given.erase(std::unique(given.begin(), given.end()), given.end());
  std::int64_t bytes = 0;
  for (const Copy* copy : given) {
    bytes += static_cast<std::int64_t>(copy->message->content.data.size());
  }
  const auto count = static_cast<std::int64_t>(given.size());
  if (receiver.messages_max > 0 && count > receiver.messages_max) {
    fail_(fmt::format("{}: {} has {} outstanding messages, its limit is {}", name_, receiver.owner,
                      count, receiver.messages_max));
  }
  if (receiver.bytes_max > 0 && count > 1 && bytes > receiver.bytes_max) {
    fail_(fmt::format("{}: {} has {} outstanding bytes, its limit is {}", name_, receiver.owner,
                      bytes, receiver.bytes_max));
  }
}

void SubscriptionRecord::Peeked(const TopicMessage& message) const {
  const auto found = copies_.find(PlaceOf(message));
  if (found == copies_.end()) {
    return fail_(
        fmt::format("{}: message {} is in the backlog although it does not match the filter", name_,
                    message.id));
  }
  if (found->second.expectation == Expectation::kForbidden && !is_seeking_) {
    fail_(fmt::format("{} is in the backlog, but {}", Name(found->second), found->second.reason));
  }
}

void SubscriptionRecord::DeadLettered(const TopicMessage& message, const std::string& attempts,
                                      Time when) {
  const auto found = copies_.find(PlaceOf(message));
  if (found == copies_.end() || when <= last_seek_ - answer_delay_) return;
  Copy& copy = found->second;
  if (copy.expectation == Expectation::kForbidden && !is_seeking_ && when > last_seek_) {
    fail_(fmt::format("{} was forwarded, but {}", Name(copy), copy.reason));
  }
  if (!is_seeking_ && when > last_seek_) {
    CheckLeaseEnded(copy, "forwarded", when);
    if (copy.is_outlived)
      fail_(fmt::format("{} was forwarded, although its client had not read it", Name(copy)));
  }
  if (attempts_max_ == 0 || std::stoi(attempts) < attempts_max_) {
    fail_(fmt::format("{} was forwarded after {} attempts", Name(copy), attempts));
  }
  copy.expectation = when > last_seek_ ? Expectation::kForbidden : Expectation::kAllowed;
  copy.reason = "was forwarded as a dead letter";
}

}  // namespace sluice::sim
