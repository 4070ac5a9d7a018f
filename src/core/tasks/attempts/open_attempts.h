// SPDX-License-Identifier: Apache-2.0
#pragma once

// Tracks the open attempts of all queues, which are the attempts that have no outcome yet. This
// includes attempts whose task or queue no longer exists, because their requests are still in
// flight. Open attempts count here against the server's limits; each queue enforces its own limits.
//
// Threading: one thread.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>

#include "absl/container/flat_hash_map.h"
#include "base/message_names.h"
#include "core/sharing.h"
#include "core/tasks/effects.h"
#include "core/tasks/flows/destination.h"
#include "core/tasks/model.h"

namespace sluice::core {

struct Flow;

/// Says against which shared limits an attempt counts. Admission control (flows/admission.h)
/// decides this when it lets the attempt start.
struct Admission {
  ReserveClass reserve_class = ReserveClass::kOrdinary;
  /// The host to which the attempt goes. It is null if the task's key is simply its host, so that
  /// the key's own state already describes the host.
  std::shared_ptr<Destination> destination = nullptr;
  /// Whether the attempt is a probe, which tests a key that is not known to respond (see
  /// core/sharing.h). It then also counts among the probes of the destination.
  bool is_probe_of_key = false;
};

struct OpenAttempt {
  Incarnation queue = 0;
  Sequence sequence = 0;
  Attempt attempt;         // only the schedule time and dispatch time are set
  bool is_forced = false;  // whether RunTask started the attempt
  SentRequest request;
  Admission admission;
  /// The task's flow, which is the tasks of its key. A flow with an open attempt is never evicted,
  /// so the pointer is valid while the queue exists.
  Flow* flow = nullptr;
  // The values of Flow::redirections and Flow::resets when the attempt began. If they differ at its
  // end, the key's URL or secret has changed or its state was reset, and the outcome is out of
  // date.
  std::uint32_t redirections = 0;
  std::uint32_t resets = 0;
  /// The queue's topic for results when the attempt began, or null if it had none.
  std::shared_ptr<const TopicName> results_topic = nullptr;
};

class OpenAttempts {
 public:
  OpenAttempts(std::int32_t count_max, std::size_t bytes_max)
      : capacity_({count_max, static_cast<std::int64_t>(bytes_max)}) {}

  AttemptId Open(OpenAttempt attempt);
  /// Removes an attempt and returns it. Returns nothing if no open attempt has this id.
  std::optional<OpenAttempt> Close(AttemptId id);

  /// Returns the server's limits and how much of them is in use. RunTask ignores these limits.
  [[nodiscard]] const Capacity& capacity() const { return capacity_; }
  [[nodiscard]] std::int32_t count() const { return static_cast<std::int32_t>(open_.size()); }
  [[nodiscard]] StartRange Starts() const;

 private:
  Capacity capacity_;
  absl::flat_hash_map<AttemptId, OpenAttempt> open_;
  AttemptId next_id_ = 1;
};

}  // namespace sluice::core
