// SPDX-License-Identifier: Apache-2.0
#pragma once

// All attempts without an outcome, also of tasks and queues that no longer exist: their requests
// still run. Enforces the server's limits; each queue enforces its own.
//
// Threading: one thread.

#include <cstddef>
#include <cstdint>
#include <optional>

#include "absl/container/flat_hash_map.h"
#include "core/responsiveness.h"
#include "core/tasks/effects.h"
#include "core/tasks/model.h"

namespace sluice::core {

struct Flow;

struct OpenAttempt {
  Incarnation queue = 0;
  Sequence sequence = 0;
  Attempt attempt;         // its schedule time and dispatch time
  bool is_forced = false;  // by RunTask
  std::size_t bytes = 0;   // of the body it holds
  Flow* flow = nullptr;    // pinned in memory; valid as long as the queue exists
};

class OpenAttempts {
 public:
  OpenAttempts(std::int32_t count_max, std::size_t bytes_max)
      : count_max_(count_max), bytes_max_(bytes_max) {}

  AttemptId Open(OpenAttempt attempt);
  /// Nothing for an id that is not open.
  std::optional<OpenAttempt> Close(AttemptId id);

  /// Whether another attempt may start. RunTask ignores it.
  [[nodiscard]] bool HasCapacity() const { return count() < count_max_ && bytes_ < bytes_max_; }
  /// The same for a queue with `open` attempts of `bytes`: it may use at most eight times the free
  /// capacity. So one queue cannot take all of it, even if its target responds.
  [[nodiscard]] bool HasCapacityFor(std::int32_t open, std::size_t bytes) const {
    if (!HasCapacity()) return false;
    return std::int64_t{open} <= kShare * (count_max_ - count()) &&
           bytes <= std::size_t{kShare} * (bytes_max_ - bytes_);
  }
  /// Whether only the last tenth of the capacity is free (responsiveness.h).
  [[nodiscard]] bool is_reserve_reached() const {
    return IsReserveReached(count(), count_max_) || IsReserveReached(bytes_, bytes_max_);
  }
  [[nodiscard]] bool is_reserve_half_used() const {
    return count() >= count_max_ - count_max_ / 20 || bytes_ >= bytes_max_ - bytes_max_ / 20;
  }
  [[nodiscard]] std::int32_t count() const { return static_cast<std::int32_t>(open_.size()); }

 private:
  static constexpr std::int64_t kShare = 8;

  std::int32_t count_max_;
  std::size_t bytes_max_;
  absl::flat_hash_map<AttemptId, OpenAttempt> open_;  // for lookup, never iterated
  AttemptId next_id_ = 1;
  std::size_t bytes_ = 0;
};

}  // namespace sluice::core
