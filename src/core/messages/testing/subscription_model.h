// SPDX-License-Identifier: Apache-2.0
#pragma once

// A simple model of a SubscriptionMachine for random tests. It keeps every message in a map, and
// searches all of them for each answer.
//
// Threading: one thread. Ownership: configuration, harness and coverage outlive the model.

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/messages/testing/subscription_machine_harness.h"

namespace sluice::core::testing {

/// How often random histories reached each case.
struct SubscriptionCoverage {
  int deliveries = 0, redeliveries = 0, done = 0, kept_back = 0, unordered = 0, stale = 0;
  int expired = 0, dead = 0, restarts = 0, restored_leases = 0, restored_kept = 0, dropped = 0;
  int late = 0, narrowed = 0, taken = 0, switched = 0;
};

class SubscriptionModel {
 public:
  SubscriptionModel(const DeliveryConfig& config, const SubscriptionMachineHarness& harness,
                    SubscriptionCoverage& coverage)
      : config_(config), harness_(harness), coverage_(coverage) {}

  enum class At : std::uint8_t { kAvailable, kLeased, kKept, kDone };
  struct Message {
    At at = At::kAvailable;
    std::int32_t failures = 0;
    LeaseGeneration generation = 0;
    Time until = absl::InfinitePast();
    ReceiverId receiver = 0;
    bool is_recorded = false;  // its lease, or its early acknowledgement
    LeaseGeneration late = 0;  // an expired lease that can still be acknowledged
  };

  void Published(MessageSequence sequence) { messages_[sequence] = {}; }

  /// The result of a pull without a limit, in the order of each key.
  std::vector<MessageSequence> Deliverable(ReceiverId receiver, Time now) const {
    std::vector<MessageSequence> all;
    std::set<std::string> closed;  // keys that are blocked
    for (const auto& [sequence, each] : messages_) {
      const bool is_exclusive = config_.is_one_at_a_time || each.receiver != receiver;
      if (IsOut(each) && is_exclusive) closed.insert(KeyOf(sequence));
    }
    closed.erase("");
    for (const auto& [sequence, each] : messages_) {
      if (each.at != At::kAvailable || !harness_.is_wanted(sequence)) continue;
      const std::string key = KeyOf(sequence);
      if (closed.contains(key)) {
        coverage_.taken += config_.is_one_at_a_time;
        continue;
      }
      if (each.until <= now) all.push_back(sequence);
      if (!key.empty() && (each.until > now || config_.is_one_at_a_time)) closed.insert(key);
    }
    return all;
  }

  void Leased(const Delivery& delivery, ReceiverId receiver, Time until) {
    Message& each = messages_.at(delivery.token.sequence);
    EXPECT_EQ(delivery.attempt, each.failures + 1);
    coverage_.redeliveries += each.failures > 0;
    each = {At::kLeased, each.failures, delivery.token.generation,
            until,       receiver,      config_.is_exactly_once};
    RecordKeyLeases();
    ForEachAfter(delivery.token.sequence, [](Message& other) { other.late = 0; });
  }

  void RecordKeyLeases() {
    if (!config_.is_one_at_a_time) return;
    for (auto& [sequence, each] : messages_) {
      if (IsOut(each) && !KeyOf(sequence).empty()) each.is_recorded = true;
    }
  }

  /// Whether the key has a limited window, and outstanding messages.
  bool IsNarrow(const std::string& key) const {
    return failed_keys_.contains(key) &&
           std::any_of(messages_.begin(), messages_.end(), [&](const auto& entry) {
             return IsOut(entry.second) && KeyOf(entry.first) == key;
           });
  }

  AckOutcome Acknowledge(const LeaseToken& token, Time now) {
    if (!IsRunning(token, now)) return AcknowledgeLate(token);
    if (HasEarlierOut(token.sequence)) {
      if (config_.is_exactly_once) return AckOutcome::kUnordered;
      messages_[token.sequence].at = At::kKept;
      RecordOutThrough(token.sequence);
      ++coverage_.kept_back;
      return AckOutcome::kDone;
    }
    Finish(token.sequence);
    return AckOutcome::kDone;
  }

  bool ModifyDeadline(const LeaseToken& token, Duration extension, Time now) {
    if (!IsRunning(token, now)) return false;
    if (extension == absl::ZeroDuration()) {
      Fail(token.sequence, true, now);
    } else {
      messages_[token.sequence].until = now + extension;
    }
    return true;
  }

  void Advance(Time now) {
    for (;;) {
      std::pair<Time, MessageSequence> first{absl::InfiniteFuture(), 0};
      for (const auto& [sequence, each] : messages_) {
        if (each.at == At::kLeased) first = std::min(first, {each.until, sequence});
      }
      if (first.first > now) return;
      ++coverage_.expired;
      Fail(first.second, false, now);
    }
  }

  void Drop(SequenceRange range) {
    for (auto& [sequence, each] : messages_) {
      if (range.first <= sequence && sequence <= range.last) each.at = At::kDone;
    }
    for (auto& [sequence, each] : messages_) {
      if (each.at == At::kKept && !HasEarlierOut(sequence)) Finish(sequence);
    }
  }

  void Restart() {
    for (auto& [sequence, each] : messages_) {
      each.late = 0;
      if (!IsOut(each)) continue;
      each.receiver = 0;
      if (each.is_recorded) {
        ++(each.at == At::kKept ? coverage_.restored_kept : coverage_.restored_leases);
        continue;
      }
      each.at = At::kAvailable;
      each.until = absl::InfinitePast();
    }
  }

  bool IsDone(MessageSequence sequence) const { return messages_.at(sequence).at == At::kDone; }
  std::vector<std::pair<MessageSequence, std::int32_t>> dead_letters;

 private:
  static bool IsOut(const Message& each) { return each.at == At::kLeased || each.at == At::kKept; }
  std::string KeyOf(MessageSequence sequence) const {
    return config_.is_ordered ? harness_.key(sequence) : "";
  }
  bool IsRunning(const LeaseToken& token, Time now) const {
    const Message& each = messages_.at(token.sequence);
    return each.at == At::kLeased && each.generation == token.generation && each.until > now;
  }
  bool HasEarlierOut(MessageSequence sequence) const {
    const std::string key = KeyOf(sequence);
    if (key.empty()) return false;
    return std::any_of(messages_.begin(), messages_.lower_bound(sequence), [&](const auto& entry) {
      return IsOut(entry.second) && KeyOf(entry.first) == key;
    });
  }
  template <typename Visit>
  void ForEachAfter(MessageSequence sequence, Visit visit) {
    const std::string key = KeyOf(sequence);
    if (key.empty()) return;
    for (auto at = messages_.upper_bound(sequence); at != messages_.end(); ++at) {
      if (KeyOf(at->first) == key) visit(at->second);
    }
  }
  // Only until it is redelivered, and only when no earlier message of its key is open.
  AckOutcome AcknowledgeLate(const LeaseToken& token) {
    const Message& each = messages_.at(token.sequence);
    const bool is_due = each.at == At::kLeased && each.generation == token.generation;
    const bool is_swept = each.at == At::kAvailable && each.late == token.generation;
    if (config_.is_exactly_once || (!is_due && !is_swept)) return AckOutcome::kStale;
    const std::string key = KeyOf(token.sequence);
    for (const auto& [other, before] : messages_) {
      if (key.empty() || other == token.sequence) break;
      const bool is_open = before.at != At::kDone && harness_.is_wanted(other);
      if (is_open && KeyOf(other) == key) return AckOutcome::kStale;
    }
    ++coverage_.late;
    Finish(token.sequence);
    return AckOutcome::kDone;
  }
  // An early acknowledgement is recorded with the leases that it waits for.
  void RecordOutThrough(MessageSequence last) {
    for (auto& [sequence, each] : messages_) {
      if (sequence <= last && IsOut(each) && KeyOf(sequence) == KeyOf(last)) {
        each.is_recorded = true;
      }
    }
  }
  void Finish(MessageSequence sequence) {
    messages_[sequence].at = At::kDone;
    ++coverage_.done;
    for (auto& [other, each] : messages_) {
      if (each.at == At::kKept && !HasEarlierOut(other)) each.at = At::kDone;
    }
  }
  void Fail(MessageSequence sequence, bool is_nack, Time now) {
    Message& failed = messages_[sequence];
    const bool is_free =
        !is_nack && failed.receiver == 0 && config_.is_one_at_a_time && !config_.is_exactly_once;
    if (!is_free) ++failed.failures;
    failed_keys_.insert(KeyOf(sequence));
    if (config_.delivery_attempts_max && failed.failures >= *config_.delivery_attempts_max) {
      dead_letters.emplace_back(sequence, failed.failures);
      ++coverage_.dead;
      return Finish(sequence);
    }
    failed.at = At::kAvailable;
    failed.late = is_nack ? 0 : failed.generation;
    failed.until = now;
    if (config_.retry && !is_free) {
      Duration wait = config_.retry->minimum_backoff;
      for (int i = 1; i < failed.failures; ++i) wait *= 2;
      failed.until += std::min(wait, config_.retry->maximum_backoff);
    }
    ForEachAfter(sequence, [is_nack](Message& each) {
      if (!IsOut(each)) return;
      each.at = At::kAvailable;
      each.late = is_nack ? 0 : each.generation;
      each.until = absl::InfinitePast();
    });
  }

  const DeliveryConfig& config_;
  const SubscriptionMachineHarness& harness_;
  SubscriptionCoverage& coverage_;
  std::map<MessageSequence, Message> messages_;
  std::set<std::string> failed_keys_;
};

}  // namespace sluice::core::testing
