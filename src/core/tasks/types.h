// SPDX-License-Identifier: Apache-2.0
#pragma once

// The arguments and results of the state machine's functions (machine.h) and its limits. What is
// stored is in model.h and operation.h.
//
// Plain values; any thread.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/compatibility.h"
#include "core/kept_response.h"
#include "core/tasks/flows/flow_record.h"
#include "core/tasks/flows/key_status.h"
#include "core/tasks/model.h"
#include "core/tasks/operation.h"
#include "core/tasks/state/activity.h"
#include "core/tasks/wait.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::core {

/// A schedule time may exceed its limit by this much: client clocks differ.
inline constexpr Duration kScheduleAheadSlack = absl::Seconds(10);

/// How long Google reserves the name of a deleted queue.
inline constexpr Duration kGoogleQueueNameReservation = absl::Hours(24 * 3);

class SecretDirectory;

/// Server-wide settings of the task service.
struct TaskLimits {
  double dispatches_per_second_max = 500;          // highest rate a queue may ask for
  std::int32_t concurrent_dispatches_max = 5000;   // highest concurrency a queue may ask for
  Duration schedule_ahead_max = absl::Hours(720);  // with kScheduleAheadSlack on top
  Duration queue_name_reservation = absl::ZeroDuration();  // after DeleteQueue
  Duration tombstone_ttl_default = kTombstoneTtlDefault;   // of a queue that sets none
  /// A derived burst is what accrues at the rate in this time, at least 10.
  Duration derived_burst_span = absl::Milliseconds(200);
  std::size_t queues_max = 10'000;
  std::size_t configured_keys_max = 10'000'000;  // keys with settings, per queue
  std::size_t window_rows_max = 1024;            // schedule entries in memory, per queue
  std::size_t window_rows_low = 256;             // below this, more entries are loaded
  std::size_t prefetch_rows_max = 32;            // bodies loaded ahead, per queue
  std::int32_t in_flight_max = 5000;             // attempts of all queues
  // Bodies of those attempts; from here on no attempt starts.
  std::size_t in_flight_bytes_max = 256u << 20;
  std::size_t flow_cache_bytes = 32u << 20;  // for flows without open attempts
  std::size_t purge_rows_max = 256;          // purged tasks erased in one step
  // Dead letters of each queue; the key that uses most of a limit loses its oldest.
  std::size_t dead_letters_max = 10'000;  // zero: dead letters are off
  std::size_t dead_letter_bytes_max = 256u << 20;
  Duration dead_letter_ttl = absl::Hours(24 * 14);
  // Operations of batch calls, stored for kOperationTtl; the oldest are evicted.
  std::size_t operations_max = 10'000;
  std::size_t operation_bytes_max = 64u << 20;
  // The history of all queues together. Zero in either of them turns it off.
  Duration history_retention = absl::Hours(24 * 7);
  std::size_t history_bytes_max = 128u << 20;
  const SecretDirectory* signing_secrets = nullptr;  // null: there are none
  bool throttles = true;                             // an overloaded target slows its queue down
  /// A purge replaces the queue with an empty one, without reserved names and dead letters.
  bool is_purge_complete = false;
  Compatibility compatibility;

  [[nodiscard]] bool has_history() const {
    return history_retention > absl::ZeroDuration() && history_bytes_max > 0;
  }
};

/// Attempts beyond `in_flight_max` that RunTask may start.
inline constexpr std::int32_t kForcedAttemptsMax = 5000;

/// Changes to a queue's settings. Unset members stay as they are; for fields that a client cleared,
/// the front sets the service's default. A zero rate, concurrency, number of attempts or
/// tombstone_ttl means the default.
struct QueuePatch {
  std::optional<double> max_dispatches_per_second;
  /// Unset: derived from the rate when the queue is new or the patch sets the
  /// rate, else kept. Zero: derived, whatever the patch sets.
  std::optional<std::int32_t> max_burst_size;
  std::optional<std::int32_t> max_concurrent_dispatches;
  std::optional<std::int32_t> max_attempts;
  std::optional<Duration> max_retry_duration;
  std::optional<Duration> min_backoff;
  std::optional<Duration> max_backoff;
  std::optional<std::int32_t> max_doublings;
  std::optional<double> log_sampling_ratio;
  std::optional<Duration> task_ttl;
  std::optional<Duration> tombstone_ttl;
  std::shared_ptr<const TargetPatch> targets;  // null: unchanged
};

/// A task's own retry settings. Unset members are taken from its queue when the task is created. A
/// zero number of attempts means the default.
struct RetryPatch {
  RetryPatch() = default;
  /// Every member is set.
  RetryPatch(const RetryConfig& config)  // NOLINT(google-explicit-constructor): it is a patch
      : max_attempts(config.max_attempts),
        max_retry_duration(config.max_retry_duration),
        min_backoff(config.min_backoff),
        max_backoff(config.max_backoff),
        max_doublings(config.max_doublings) {}

  std::optional<std::int32_t> max_attempts;
  std::optional<Duration> max_retry_duration;
  std::optional<Duration> min_backoff;
  std::optional<Duration> max_backoff;
  std::optional<std::int32_t> max_doublings;
};

/// A task to be created; the front has validated the request.
struct NewTask {
  std::string task_id;                             // empty: generate one
  std::optional<Time> schedule_time;               // unset or past: now
  Duration dispatch_deadline = absl::Minutes(10);  // zero: as in TaskBody
  HttpRequest request;
  std::optional<RetryPatch> retry;  // unset: the queue's, also after it changes
  /// The client has set no dispatch_deadline, so that of the queue applies if it has one.
  bool has_default_deadline = false;
};

/// One request of a batch call.
struct BatchTask {
  Status refusal;  // not OK: the task is not created, and this is its error
  NewTask task;
};
struct BatchResult {
  Operation operation;
  std::vector<Task> tasks;   // those of operation.created; empty for a repeated call
  bool is_repeated = false;  // the operation is that of an earlier call with the same id
};

/// How an attempt ended.
struct AttemptOutcome {
  enum class Kind : std::uint8_t {
    kResponse,          // an HTTP status arrived
    kTimedOut,          // nothing by the deadline
    kConnectionFailed,  // refused, reset, DNS, TLS, a URL that cannot be called
  };
  Kind kind = Kind::kResponse;
  std::int32_t http_status = 0;  // for kResponse
  std::string message;           // for people; bounded by the caller
  /// The Retry-After of the response; zero: it had none.
  Duration retry_after = absl::ZeroDuration();
  SharedResponse response = nullptr;  // of a failure
  bool is_unreachable = false;        // no connection was made, so nothing was sent
  /// Nothing was sent, and the cause is on this server's side, such as a proxy that is down. The
  /// outcome then says nothing about the receiver.
  bool is_local = false;
  /// Unless this is zero, the attempt does not count, and is repeated after this delay.
  Duration repeat_after = absl::ZeroDuration();

  [[nodiscard]] bool counts() const { return repeat_after == absl::ZeroDuration(); }
};

struct Explanation {
  Task task;
  std::vector<Wait> waits;
  std::optional<KeyStatus> key = std::nullopt;  // with flow control
};

struct QueueStats {
  std::uint64_t task_count = 0;
  std::int32_t in_flight = 0;
  double tokens = 0;
  std::optional<Time> next_schedule_time;  // of the schedule entries in memory
  std::uint64_t executed_last_minute = 0;  // responses, of any status
  double effective_rate = 0;               // dispatches a second, at most the configured rate
  std::uint64_t dead_letter_count = 0;
  std::uint64_t dead_letter_bytes = 0;
  double configured_rate = 0;  // above effective_rate: the queue is throttled
  Incarnation incarnation = 0;
  ActivityStats activity = {};
  std::int32_t in_flight_of_ended_tasks = 0;      // deleted, purged or expired during the attempt
  Duration in_flight_age = absl::ZeroDuration();  // on average
  bool lacks_server_capacity = false;
  bool is_stalled = false;  // due tasks wait for slots whose attempts are overdue
  KeyStats keys = {};
  bool is_held = false;  // as Wait::Reason::kHeld
};

/// A position in a queue's dead letters, which are ordered by end time.
struct DeadLetterCursor {
  Time end_time;
  Sequence sequence = 0;
  friend bool operator==(const DeadLetterCursor&, const DeadLetterCursor&) = default;
};

/// Selects dead letters of a queue. All members that are set must match.
struct DeadLetterSelection {
  std::vector<Sequence> sequences;  // not empty: these, in this order; the rest is ignored
  std::optional<Time> ended_from;
  std::optional<Time> ended_before;
  std::optional<std::int32_t> last_status;
  std::optional<DeadLetterCursor> after;  // exclusive
  Sequence sequence_before = 0;           // zero: no bound
  std::size_t count_max = 1;              // of one step, which also ends at 4 MiB
  std::string key = {};                   // empty: any
  /// Not empty: the task and its copies. Only hashes are compared, so there may be others.
  std::string task_id = {};
  bool skips_copied = false;
  /// For a redrive: only ends the reservation of their names, so that edited tasks can take them.
  bool only_frees_names = false;
};

/// The result of one command on a selection of dead letters.
struct DeadLetterStep {
  struct Sent {
    Sequence sequence = 0;  // of the dead letter
    std::string old_id;
    std::string new_id;  // differs if the old one was generated
  };
  std::vector<DeadLetter> letters;       // by ListDeadLetters
  std::vector<Sent> sent;                // by RedriveDeadLetters
  std::vector<Sequence> deleted;         // by DeleteDeadLetters
  std::vector<Sequence> not_found;       // selected by sequence, but absent
  std::vector<Sequence> taken;           // not redriven: a live task has the name
  std::optional<DeadLetterCursor> next;  // where to continue; unset: at the end
  std::uint64_t skipped_copied = 0;
  Sequence sequence_end = 0;  // later tasks have this sequence or a higher one
};

/// Dead letters of all queues since the start of the process.
struct DeadLetterStats {
  std::uint64_t kept = 0;
  std::uint64_t evicted = 0;  // dropped because of a bound, the oldest first
  std::uint64_t expired = 0;
  std::uint64_t redriven = 0;
  std::uint64_t deleted = 0;
};

/// Which task records of a queue are live, for reads of the store that list them.
struct TaskListing {
  Incarnation queue = 0;
  Sequence first = 0;  // no live task has a lower one
  Sequence purged_through = 0;
  Time created_after;  // tasks created at this time or earlier are expired
  QueueTargets targets = {};
};

/// The answer to FindOldest.
struct OldestTask {
  Sequence sequence = 0;
  Time create_time;
};

/// The reserved name of an ended task.
struct Tombstone {
  Incarnation queue = 0;
  std::string task_id;
  Time reserved_until;
};

}  // namespace sluice::core
