// SPDX-License-Identifier: Apache-2.0
#pragma once

// All attempts without an outcome, also of tasks and queues that no longer exist: their requests
// still run. Enforces the server's limits; each queue enforces its own.
//
// Threading: one thread.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>

#include "absl/container/flat_hash_map.h"
#include "core/sharing.h"
#include "core/tasks/effects.h"
#include "core/tasks/flows/destination.h"
#include "core/tasks/model.h"

namespace sluice::core {

/// The terms on which an attempt starts (flows/admission.h).
struct Admission {
  Claim claim = Claim::kOrdinary;
  std::shared_ptr<Destination> destination = nullptr;  // null if the key is the destination
  bool is_probe_of_key = false;                        // so that it counts for the destination
};

struct OpenAttempt {
  Incarnation queue = 0;
  Sequence sequence = 0;
  Attempt attempt;         // its schedule time and dispatch time
  bool is_forced = false;  // by RunTask
  SentRequest request;
  Admission admission;
  Flow* flow = nullptr;  // pinned in memory; valid as long as the queue exists
  // The counters of the flow when the attempt began.
  std::uint32_t redirections = 0;
  std::uint32_t resets = 0;
};

class OpenAttempts {
 public:
  OpenAttempts(std::int32_t count_max, std::size_t bytes_max)
      : capacity_({count_max, static_cast<std::int64_t>(bytes_max)}) {}

  AttemptId Open(OpenAttempt attempt);
  /// Nothing for an id that is not open.
  std::optional<OpenAttempt> Close(AttemptId id);

  /// RunTask ignores it.
  [[nodiscard]] const Capacity& capacity() const { return capacity_; }
  [[nodiscard]] std::int32_t count() const { return static_cast<std::int32_t>(open_.size()); }
  [[nodiscard]] StartRange Starts() const;

 private:
  Capacity capacity_;
  absl::flat_hash_map<AttemptId, OpenAttempt> open_;
  AttemptId next_id_ = 1;
};

}  // namespace sluice::core
