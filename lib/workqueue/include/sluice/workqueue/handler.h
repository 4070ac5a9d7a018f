// SPDX-License-Identifier: Apache-2.0
#pragma once

// The function that runs a key, and its result.
//
// Threading: a handler is called from several threads at once, one for each run.

#include <cstdint>
#include <functional>
#include <stop_token>
#include <string>
#include <utility>
#include <vector>

#include "sluice/workqueue/options.h"

namespace sluice::workqueue {

struct Run {
  std::string key;
  std::int64_t priority = 0;
  std::int64_t attempt = 1;
  std::int64_t attempts_max = 0;   // 0: no limit
  std::int64_t fencing_token = 0;  // Claim::fencing_token
  /// The run must end, because the key is lost or this process stops.
  std::stop_token stop = {};
  /// The key is lost: another process has it, or may have it soon. The run must end within a
  /// second, and its outcome does not matter.
  std::stop_token lost = {};
};

struct Outcome {
  enum class Kind : std::uint8_t {
    kDone,        // the key is complete
    kLater,       // nothing failed; the key runs again after `delay`, and its attempts are reset
    kFailed,      // the key runs again after a backoff, or becomes a dead letter after its last run
    kDropped,     // failed permanently: the key is removed
    kDeadLetter,  // failed, and needs an operator's attention
    kUnknown,     // the run may still be in progress: the key is left until its lease expires
  };

  static Outcome Done() { return {}; }
  static Outcome Later(Duration delay) { return {.kind = Kind::kLater, .delay = delay}; }
  static Outcome Failed(std::string reason) {
    return {.kind = Kind::kFailed, .reason = std::move(reason)};
  }
  static Outcome Dropped(std::string reason) {
    return {.kind = Kind::kDropped, .reason = std::move(reason)};
  }
  static Outcome DeadLetter(std::string reason) {
    return {.kind = Kind::kDeadLetter, .reason = std::move(reason)};
  }
  static Outcome Unknown(std::string reason) {
    return {.kind = Kind::kUnknown, .reason = std::move(reason)};
  }

  Kind kind = Kind::kDone;
  std::string reason = {};
  Duration delay = absl::ZeroDuration();
  /// kLater: other requests for the key do not make it run earlier.
  bool is_floor = false;
  /// kDone: queued before the key is completed; if that fails, the key runs again.
  std::vector<NewKey> next_keys = {};
  /// A failure that is not the key's fault. It is reported, and changes nothing else.
  bool is_infrastructure = false;
  /// A failure that Run::stop did not cause, so it counts even while the dispatcher shuts down.
  /// Other failures then cost no attempt.
  bool is_unrelated_to_stop = false;
};

using Handler = std::function<Outcome(const Run&)>;

/// A run that failed, for logs and alerts.
struct FailureEvent {
  enum class Action : std::uint8_t {
    kRequeued,
    kDeadLettered,
    kDropped,
    kLost,     // another process has the key, or its lease could not be refreshed
    kUnknown,  // Outcome::Kind::kUnknown
  };
  std::string key;
  std::string error;
  std::int64_t attempts = 0;
  Action action = Action::kRequeued;
  bool is_no_retry = false;        // the handler reported a permanent failure
  bool is_infrastructure = false;  // Outcome::is_infrastructure
};

}  // namespace sluice::workqueue
