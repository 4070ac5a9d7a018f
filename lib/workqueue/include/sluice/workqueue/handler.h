// SPDX-License-Identifier: Apache-2.0
#pragma once

// The handler, which is the function that does the work for a key, with its argument and its
// result. One call of the handler is a run.
//
// Threading: a handler is called from several threads at once, one for each run in progress.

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
  std::int64_t attempts_max = 0;  // 0 means no limit
  /// A number that differs in each run of the key. Compare it only for equality (see
  /// Claim::fencing_token).
  std::int64_t fencing_token = 0;
  /// Tells the handler to return early, because this process is stopping or has lost its lease on
  /// the key. In the second case, a stop is also requested on `lost`.
  std::stop_token stop = {};
  /// Tells the handler that the key is lost: another process has it, or may have it soon. The
  /// handler must return within a second, and its outcome does not matter.
  std::stop_token lost = {};
};

struct Outcome {
  enum class Kind : std::uint8_t {
    /// The work is done, and the key is removed.
    kDone,
    /// Nothing failed, but the key should run again after `delay`. Its attempts are reset.
    kLater,
    /// The run failed. The key runs again after a backoff, or becomes a dead letter if this was its
    /// last attempt.
    kFailed,
    /// The run failed permanently, and the key is removed. If this was its last attempt, it becomes
    /// a dead letter instead.
    kDropped,
    /// The run failed and needs an operator's attention, so the key becomes a dead letter.
    kDeadLetter,
    /// The run may still be in progress elsewhere, so the key is left alone until its lease
    /// expires.
    kUnknown,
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
  /// For kLater, whether `delay` is a minimum, so that queueing the key again does not make it run
  /// earlier. A minimum delay is limited to one hour.
  bool is_floor = false;
  /// For kDone, further keys to queue before this key is removed. If queueing any of them fails,
  /// the run counts as failed, so this key runs again.
  std::vector<NewKey> next_keys = {};
  /// Whether the failure is not the key's fault. This is only passed on in the FailureEvent, and
  /// does not change what happens to the key.
  bool is_infrastructure = false;
  /// Whether the failure would also have happened without Run::stop. Set it to make the failure
  /// count even while the dispatcher shuts down. Otherwise a run that fails during a shutdown is
  /// treated as interrupted: its key is requeued with its attempts reset.
  bool is_unrelated_to_stop = false;
};

/// An exception counts as a failed run.
using Handler = std::function<Outcome(const Run&)>;

/// Describes a failed run, for logs and alerts. A dispatcher passes it to
/// DispatcherOptions::on_failure.
struct FailureEvent {
  enum class Action : std::uint8_t {
    kRequeued,
    kDeadLettered,
    kDropped,
    kLost,     // another process has the key, or its lease could not be refreshed
    kUnknown,  // the handler returned Outcome::Kind::kUnknown
  };
  std::string key;
  std::string error;
  std::int64_t attempts = 0;
  Action action = Action::kRequeued;
  bool is_no_retry = false;        // the handler reported a permanent failure
  bool is_infrastructure = false;  // the key was not at fault; see Outcome::is_infrastructure
};

}  // namespace sluice::workqueue
