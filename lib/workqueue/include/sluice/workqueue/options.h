// SPDX-License-Identifier: Apache-2.0
#pragma once

// The options of a work queue, and the options for queueing and requeueing a key.
//
// Threading: the options are plain values.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "sluice/time.h"

namespace sluice::workqueue {

struct EnqueueOptions {
  std::int64_t priority = 0;  // keys with a larger priority run first
  std::optional<Time> not_before;
  /// Whether `not_before` is a floor, which means that queueing the key again cannot make it run
  /// earlier. A floor requires `not_before` to be set.
  bool is_floor = false;
};

struct NewKey {
  std::string key;
  EnqueueOptions options = {};
};

struct RequeueOptions {
  std::int64_t priority = 0;  // the key's new priority; 0 leaves it unchanged
  /// If positive, the key runs again after this time, and its attempts are reset. Use it when
  /// nothing has failed.
  Duration delay = absl::ZeroDuration();
  /// If positive, the key runs again after this time, and keeps its attempts. It takes precedence
  /// over `delay`.
  Duration backoff_delay = absl::ZeroDuration();
  /// Whether the delay is a minimum, so that queueing the key again cannot make it run earlier.
  bool is_floor = false;
};

/// A warning that a key started to run long after it became due. As in Chainguard's Go work queue,
/// with which this queue is compatible, the warning leaves out the key so that identical log lines
/// can be grouped.
struct ScheduledWaitWarning {
  Duration wait;
  Duration threshold;
  std::string tenant;  // empty if QueueOptions::tenant_of is not set
};

struct QueueOptions {
  /// The name of the queue, meant for the metrics label queue_name. The queue does not add that
  /// label itself, so also pass it to the constructor of Metrics.
  std::string name;
  /// The name that is recorded as the owner of the keys that this process runs. It may be empty.
  std::string identity;
  /// How long a running key stays reserved for this process without a refresh. Once the lease has
  /// expired, other processes may run the key. The queue refreshes the lease after a third of this
  /// time, or after 20 seconds if that is sooner. The minimum is kLeaseMin.
  Duration lease = absl::Seconds(60);
  /// The base of the backoff, which grows up to `backoff_max`. After a failed run, a dispatcher
  /// delays the key by this time, doubled for each further attempt, and then adds up to 50% jitter.
  /// A requeue that specifies no delay waits for this time multiplied by the number of attempts, or
  /// not at all if the key's priority is 0.
  Duration backoff_period = absl::Seconds(30);
  Duration backoff_max = absl::Minutes(10);
  /// Whether a key keeps its count of attempts if it is queued again during its run. When the run
  /// puts the key back, the two entries are merged, and this option keeps the larger count. That
  /// ensures that a failing key reaches its attempt limit even if it is queued often. The Go work
  /// queue forgets the attempts in this case.
  bool keeps_attempts = true;
  /// Whether to leave a hint when a key with a positive priority is queued. A hint is a note in the
  /// store that makes dispatchers look at the key right away. Without hints, a key behind a large
  /// backlog is found within DispatcherOptions::sweep_round.
  bool leaves_hints = false;
  /// Returns the tenant, such as the customer, to which a key belongs. Among keys of the same
  /// priority, tenants take turns. If it is unset, all keys belong to one tenant. It may be called
  /// from any thread.
  std::function<std::string(std::string_view key)> tenant_of;
  /// If this threshold is positive, `on_scheduled_wait_warning` is called for each key that is
  /// claimed at least this long after it became due. The callback runs on the thread that claims
  /// the key.
  Duration scheduled_wait_warning_threshold = absl::ZeroDuration();
  std::function<void(const ScheduledWaitWarning&)> on_scheduled_wait_warning = {};
  /// Once a key has had more attempts than this, it gets its own series in the metric
  /// workqueue_task_max_attempts.
  std::int64_t task_attempts_threshold = 20;
};

/// The shortest lease allowed. Leases end at whole seconds, so a shorter lease could expire almost
/// immediately.
inline constexpr Duration kLeaseMin = absl::Seconds(3);

}  // namespace sluice::workqueue
