// SPDX-License-Identifier: Apache-2.0
#pragma once

// Queues, tasks and dead letters as they are stored: one model for all versions of the public API.
// The front converts requests and fills in the service's defaults.
//
// Plain values; any thread.

#include <compare>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "base/names.h"
#include "core/incarnation.h"
#include "core/kept_response.h"
#include "core/tasks/target.h"
#include "sluice/time.h"

namespace sluice::core {

/// The number of a task in the creation order of the whole server; never reused.
using Sequence = std::uint64_t;

enum class QueueState : std::uint8_t { kRunning = 1, kPaused = 2, kDisabled = 3 };

struct RateLimits {
  double max_dispatches_per_second = 500;
  std::int32_t max_burst_size = 100;
  std::int32_t max_concurrent_dispatches = 1000;
  friend bool operator==(const RateLimits&, const RateLimits&) = default;
};

/// A zero max_retry_duration means no limit by time.
struct RetryConfig {
  std::int32_t max_attempts = 100;  // with the first one; -1: no limit by count
  Duration max_retry_duration = absl::ZeroDuration();
  Duration min_backoff = absl::Milliseconds(100);
  Duration max_backoff = absl::Hours(1);
  std::int32_t max_doublings = 16;
  friend bool operator==(const RetryConfig&, const RetryConfig&) = default;
};

inline constexpr Duration kTaskTtlDefault = absl::Hours(24 * 31);
inline constexpr Duration kTombstoneTtlDefault = absl::Hours(1);

struct QueueConfig {
  RateLimits rate;
  RetryConfig retry;
  double log_sampling_ratio = 0;
  Duration task_ttl = kTaskTtlDefault;            // from creation to expiry
  Duration tombstone_ttl = kTombstoneTtlDefault;  // how long a used name stays reserved
  QueueTargets targets;                           // shared with the attempts in flight
  friend bool operator==(const QueueConfig&, const QueueConfig&) = default;
};

/// The IAM policy of a queue, encoded by the front. It is stored and returned, not enforced.
struct AccessPolicy {
  std::string bytes;           // empty: none was set
  std::uint64_t revision = 0;  // counts the changes
  friend bool operator==(const AccessPolicy&, const AccessPolicy&) = default;
};

struct Queue {
  QueueName name;
  Incarnation incarnation = 0;
  QueueState state = QueueState::kRunning;
  QueueConfig config;
  std::optional<Time> purge_time;
  /// Tasks with a sequence at or below this were purged; zero before the first purge.
  Sequence purged_through = 0;
  AccessPolicy policy;
  /// The options in the header overrides are active (queue_options.h). They are not if an earlier
  /// release has stored them, for which they were ordinary headers.
  bool has_options = false;
  /// The queue has used flow control at some time, so it may have several flows (flow.h).
  bool takes_turns = false;
};

/// Changes with each SetAccessPolicy, and when a queue is deleted and created again.
[[nodiscard]] std::string PolicyEtag(const Queue& queue);

/// The request of a task as stored: with a User-Agent, without the headers that the service sets.
struct HttpRequest {
  HttpMethod method = HttpMethod::kPost;
  std::string url;              // of an App Engine task: the relative URI
  std::vector<Header> headers;  // in name order
  std::string body;
  /// Set: the target is an App Engine application.
  std::optional<AppEngineRouting> app_engine = std::nullopt;
  Token token = {};  // not for App Engine
  /// The header `traceparent` of the call that created the task. Attempts send it unless `headers`
  /// has one. Empty: the call had none.
  std::string trace_parent = {};
  friend bool operator==(const HttpRequest&, const HttpRequest&) = default;
};

/// The size of a request in memory and in a dead letter.
[[nodiscard]] std::size_t BytesOf(const HttpRequest& request);

/// What identifies a task for its receiver, which computes the default `webhook-id` from it.
struct TaskOrigin {
  std::string task_id;
  Time create_time;
};

/// The part of a task that never changes.
struct TaskBody {
  Sequence sequence = 0;
  std::string task_id;  // last segment of the name
  Time create_time;     // exact; the API truncates it to seconds
  Time schedule_time;   // of the first attempt
  /// Zero: the service's default for App Engine.
  Duration dispatch_deadline = absl::Minutes(10);
  HttpRequest request;
  std::optional<RetryConfig> retry;  // replaces the queue's
  /// A generated id encodes the sequence and has no entry in the name index (task_id.h).
  bool is_generated_id = false;
  bool is_ordered = false;    // its flow sends in the order of creation
  std::string flow_key = {};  // empty: the task belongs to the queue's first flow
  std::optional<TaskOrigin> origin = std::nullopt;  // of a redriven task: as it was first created
};

struct AttemptStatus {
  std::int32_t code = 0;  // google.rpc.Code; 0 means success
  std::string message;
  friend bool operator==(const AttemptStatus&, const AttemptStatus&) = default;
};

struct Attempt {
  Time schedule_time;
  Time dispatch_time;
  std::optional<Time> response_time;
  AttemptStatus status;
  friend bool operator==(const Attempt&, const Attempt&) = default;
};

/// A failed attempt in the history of a task.
struct PastAttempt {
  Time dispatch_time;
  Time end_time;
  std::int32_t http_status = 0;  // zero: no response
  std::int32_t code = 0;         // google.rpc.Code, as in AttemptStatus
  SharedResponse response = nullptr;
  friend bool operator==(const PastAttempt& a, const PastAttempt& b) {
    return a.dispatch_time == b.dispatch_time && a.end_time == b.end_time &&
           a.http_status == b.http_status && a.code == b.code && AreEqual(a.response, b.response);
  }
};
/// Older ones are dropped from the history; dispatch_count still includes them.
inline constexpr std::size_t kPastAttemptsMax = 100;
/// Every attempt rewrites the history, so it has at most this many responses: the first, and the
/// latest. Consecutive equal responses are one.
inline constexpr std::size_t kKeptResponsesMax = 10;

/// The part of a task that attempts change. Before the first attempt it is the default value with
/// the `schedule_time` of the body, and is not stored.
struct TaskProgress {
  Time schedule_time;                // of the next attempt; key of the schedule index
  std::int32_t dispatch_count = 0;   // attempts sent, answered or not
  std::int32_t response_count = 0;   // responses; 5xx only from App Engine or earlier releases
  std::int32_t execution_count = 0;  // responses other than 5xx
  std::optional<Time> first_dispatch_time;
  std::optional<Attempt> last_attempt;
  /// The HTTP status that the next attempt reports as the previous response: 504 after a time-out,
  /// 503 after a failed connection. Zero when an App Engine target did not answer.
  std::int32_t previous_response = 0;
  /// Failed attempts whose outcome is known, oldest first. If dead letters are off, only those
  /// with a response.
  std::vector<PastAttempt> past;
  friend bool operator==(const TaskProgress&, const TaskProgress&) = default;
};

/// The size of the responses in the history, in memory and as stored.
[[nodiscard]] std::size_t ResponseBytesOf(const TaskProgress& progress);

/// The schedule time that clients see. RunTask makes a task due, but they see the earlier time
/// until the attempt has ended.
[[nodiscard]] inline Time VisibleScheduleTime(const TaskProgress& progress) {
  const std::optional<Attempt>& last = progress.last_attempt;
  return last && !last->response_time ? last->schedule_time : progress.schedule_time;
}

/// A task in memory. The cache, attempts in flight and replies share its body.
struct Task {
  std::shared_ptr<const TaskBody> body;
  TaskProgress progress;
  QueueTargets queue_targets = {};  // only in the results of commands
};

/// A task whose attempts are exhausted, kept for inspection and redrive. The task's sequence
/// identifies it.
struct DeadLetter {
  Time end_time;
  Task task;
};

/// What has become of the latest copy that a replay or an edit has made of a dead letter.
enum class CopyState : std::uint8_t {
  kNone,
  kUnknown,  // an earlier release has stored the letter; only the history can tell
  kWaiting,  // unless it has been purged
  kEnded,    // without a success; it may be a dead letter itself
  kDelivered,
};

/// The part of a dead letter that is in memory.
struct DeadLetterHead {
  Time end_time;
  std::uint64_t bytes = 0;       // of request, id and attempts
  std::int32_t last_status = 0;  // HTTP status of the last response; zero: none
  std::string key;               // Sluice-Key, or else the destination; empty: unknown
  // HashOfTaskId of its id and of its OriginalId; zero: unknown.
  std::uint32_t id_hash = 0;
  std::uint32_t original_id_hash = 0;
  CopyState copy = CopyState::kNone;
  Sequence copy_sequence = 0;
  friend bool operator==(const DeadLetterHead&, const DeadLetterHead&) = default;
};

/// An entry of a queue's name index. It exists as long as the name cannot be reused.
struct NameEntry {
  Sequence sequence = 0;               // zero: a tombstone
  std::optional<Time> reserved_until;  // set for a tombstone
  friend bool operator==(const NameEntry&, const NameEntry&) = default;
};

/// A position in a queue's schedule: by time, then by creation.
struct ScheduleKey {
  Time time;
  Sequence sequence = 0;
  friend bool operator==(const ScheduleKey&, const ScheduleKey&) = default;
  friend std::strong_ordering operator<=>(const ScheduleKey& a, const ScheduleKey& b) {
    if (a.time != b.time)
      return a.time < b.time ? std::strong_ordering::less : std::strong_ordering::greater;
    return a.sequence <=> b.sequence;
  }
};

/// The entry of a task in the schedule of its flow. All entries of an ordered flow have the same
/// time, so that they are sorted by creation.
[[nodiscard]] inline ScheduleKey ScheduleEntry(const TaskBody& body, Time schedule_time) {
  return {body.is_ordered ? absl::UnixEpoch() : schedule_time, body.sequence};
}

/// Stored for each queue in every frame that changes it.
struct QueueCounters {
  std::uint64_t task_count = 0;                // live tasks, without purged ones
  Sequence body_floor = 0;                     // no stored body is below, purged ones included
  Time schedule_floor = absl::InfinitePast();  // of the live tasks in the first flow
  /// The lowest sequence whose generated id a user gave to a task before the sequence was reached;
  /// zero: none. From it on, generated ids are checked against the name index (task_lookup.h).
  Sequence lookalike_floor = 0;

  // The stored flows, which exclude the first one.
  std::uint64_t flow_count = 0;
  std::uint64_t flow_task_count = 0;
  std::uint64_t delayed_flow_count = 0;  // see FlowRecord::is_delayed
  std::uint64_t last_ticket = 0;         // see Turn

  // The keys that have a KeyRecord.
  std::uint64_t key_record_count = 0;
  std::uint64_t configured_key_count = 0;
  std::uint64_t failing_key_count = 0;
  friend bool operator==(const QueueCounters&, const QueueCounters&) = default;
};

}  // namespace sluice::core
