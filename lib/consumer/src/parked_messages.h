// SPDX-License-Identifier: Apache-2.0
#pragma once

// The messages that a runner holds back during a pause, in the order in which they were parked
// (docs/adr/0021). This is only the list; runner_pause.cc has the rules.
//
// Threading: requires the caller's lock.

#include <cstddef>
#include <cstdint>
#include <list>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "sluice/env/monotonic_clock.h"
#include "sluice/gcp/delivery.h"

namespace sluice::consumer {

class ParkedMessages {
 public:
  static constexpr std::size_t kMessagesMax = 10'000;

  /// A message that was returned with a delay. Its content is gone, so it must be redelivered.
  struct Delayed {
    std::uint64_t lease = 0;
    int next_attempt = 0;  // 0: attempts are not counted
    env::MonotonicTime until;
    env::MonotonicTime overdue_at;  // see Runner::OverdueAt
  };
  /// A retry that has not run since its delivery, followed by the later messages of its key.
  struct Kept {
    std::string key;  // empty if order does not matter
    std::vector<gcp::Delivery> deliveries;
    env::MonotonicTime until;
    env::MonotonicTime overdue_at;
  };
  using KeptIterator = std::list<Kept>::iterator;

  /// `bytes_max`: of the kept messages, which may exceed it by one message.
  explicit ParkedMessages(std::int64_t bytes_max) : bytes_max_(bytes_max) {}

  [[nodiscard]] bool empty() const { return delayed_.empty() && kept_.empty(); }
  [[nodiscard]] bool is_full() const { return delayed_.size() + kept_messages_ >= kMessagesMax; }
  [[nodiscard]] bool has_room_for_content() const { return bytes_ < bytes_max_; }

  [[nodiscard]] std::list<Delayed>& delayed() { return delayed_; }

  [[nodiscard]] std::size_t kept_count() const { return kept_.size(); }
  [[nodiscard]] KeptIterator kept_begin() { return kept_.begin(); }
  [[nodiscard]] KeptIterator kept_end() { return kept_.end(); }
  /// Whether a message of this key is kept, so that later ones must follow it.
  [[nodiscard]] bool KeepsKey(const std::string& key) const { return by_key_.contains(key); }
  /// Requires: not KeepsKey.
  void Keep(gcp::Delivery delivery, std::string key, env::MonotonicTime until,
            env::MonotonicTime overdue_at);
  /// Requires: KeepsKey for the message's ordering key.
  void KeepBehind(gcp::Delivery delivery);
  /// Removes an entry and returns its messages.
  std::vector<gcp::Delivery> Take(KeptIterator kept);

 private:
  void Append(Kept& kept, gcp::Delivery delivery);

  const std::int64_t bytes_max_;
  std::list<Delayed> delayed_;
  std::list<Kept> kept_;
  absl::flat_hash_map<std::string, Kept*> by_key_;
  std::size_t kept_messages_ = 0;
  std::int64_t bytes_ = 0;
};

}  // namespace sluice::consumer
