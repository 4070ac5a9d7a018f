// SPDX-License-Identifier: Apache-2.0
#pragma once

// Options of a work queue and of its operations.
//
// Plain data.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "sluice/time.h"

namespace sluice::workqueue {

struct EnqueueOptions {
  std::int64_t priority = 0;  // larger first
  std::optional<Time> not_before;
  /// Later requests for the key cannot make it run before `not_before`, which must be set.
  bool is_floor = false;
};

struct NewKey {
  std::string key;
  EnqueueOptions options = {};
};

struct RequeueOptions {
  std::int64_t priority = 0;  // 0: unchanged
  /// If positive: nothing failed. The key runs again after this time, and its attempts are reset.
  Duration delay = absl::ZeroDuration();
  /// If positive: the key runs again after this time, and its attempts are kept. Wins over `delay`.
  Duration backoff_delay = absl::ZeroDuration();
  /// As in EnqueueOptions, for the time that the delay gives.
  bool is_floor = false;
};

/// A key was claimed long after it became due. As in the Go queue the key is left out, so that logs
/// can be aggregated.
struct ScheduledWaitWarning {
  Duration wait;
  Duration threshold;
  std::string tenant;  // empty without QueueOptions::tenant_of
};

struct QueueOptions {
  std::string name;      // the label queue_name of metrics
  std::string identity;  // recorded as the owner of the keys that this process runs; may be empty
  /// After this time without a refresh, other processes may run the key of an owner. It is
  /// refreshed three times as often, and at least every 20 seconds. At least kLeaseMin.
  Duration lease = absl::Seconds(60);
  /// A requeue without options delays keys with a priority by this for each attempt.
  Duration backoff_period = absl::Seconds(30);
  Duration backoff_max = absl::Minutes(10);
  /// When a key that ran is put back and was queued meanwhile, the larger number of attempts is
  /// kept, so that a key that is queued often still reaches its limit. The Go queue forgets them.
  bool keeps_attempts = true;
  /// Leave hints for dispatchers when keys with a positive priority are queued. Without, a key that
  /// is queued behind a large backlog is found within the dispatcher's sweep_round.
  bool leaves_hints = false;
  /// The tenant of a key. Keys of one priority are taken from all tenants in turn. Unset: one
  /// tenant. Called from any thread.
  std::function<std::string(std::string_view key)> tenant_of;
  /// If positive: `on_scheduled_wait_warning` is called for each key that is claimed at least this
  /// long after it became due, on the thread of the claim.
  Duration scheduled_wait_warning_threshold = absl::ZeroDuration();
  std::function<void(const ScheduledWaitWarning&)> on_scheduled_wait_warning = {};
  /// Keys with more attempts get a series of their own in workqueue_task_max_attempts.
  std::int64_t task_attempts_threshold = 20;
};

/// Leases end at whole seconds, so shorter ones could expire almost immediately.
inline constexpr Duration kLeaseMin = absl::Seconds(3);

}  // namespace sluice::workqueue
