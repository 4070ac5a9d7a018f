// SPDX-License-Identifier: Apache-2.0
#pragma once

// What the state machine asks the engine to do. The engine answers each effect exactly once, by
// calling the machine.
//
// Attempts leave only when the log is durable up to the frame that records their start. Loads may
// run at once. The answer to a load includes all changes from before the request, and may or may
// not include later ones; the machine merges those.
//
// Plain values; any thread.

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/removal.h"
#include "core/tasks/flows/flow_record.h"
#include "core/tasks/lifecycle/history_entry.h"
#include "core/tasks/model.h"

namespace sluice::core {

/// Identifies an attempt; unique in the process.
using AttemptId = std::uint64_t;

/// Send the task to its target. The same frame records the start of the attempt.
/// Answer: TaskMachine::AttemptFinished.
struct StartAttempt {
  AttemptId id = 0;
  QueueName queue;
  Task task;                      // its dispatch_count includes this attempt
  double log_sampling_ratio = 0;  // of the queue: the ratio of attempts to be logged
  QueueTargets targets;           // of the queue at the start of the attempt
  // Sluice has acted on these headers, so they are not sent (base/sluice_headers.h).
  bool omits_key_headers = false;
  bool omits_option_headers = false;
  /// Not empty: the attempt belongs to this job, has no queue, and has only the body of a task.
  std::string job = {};
  bool is_manual_run = false;
  std::string user_agent = {};  // empty: that of the service
  bool may_be_last = false;     // the task has reached its max_attempts
};

/// Read the next entries of a flow's schedule, in order, from `after`
/// (exclusive). Answer: TaskMachine::WindowLoaded.
struct LoadWindow {
  Incarnation queue = 0;
  ScheduleKey after;
  std::size_t rows_max = 0;
  std::string flow_key = {};  // empty: the first flow
};

/// Read the next stored turns of a queue, in order, from `after` (exclusive).
/// Answer: TaskMachine::TurnsLoaded.
struct LoadTurns {
  Incarnation queue = 0;
  Turn after;
  std::size_t rows_max = 0;
  /// Not zero: identifies the TurnReview that needs them. Their flows are then read into memory.
  std::uint64_t review = 0;
};

/// Read these tasks and flows, with the records of their keys, into memory.
/// Answer: TaskMachine::TasksLoaded.
struct LoadTasks {
  Incarnation queue = 0;
  std::vector<Sequence> sequences;
  std::vector<std::string> flow_keys = {};
};

/// Find the stored task with the lowest sequence >= `from`. Answer: TaskMachine::OldestFound.
struct FindOldest {
  Incarnation queue = 0;
  Sequence from = 0;
};

/// Find tasks with `from` <= sequence <= `through`, lowest first, and read them
/// into memory. Answer: TaskMachine::PurgedFound.
struct FindPurged {
  Incarnation queue = 0;
  Sequence from = 0;
  Sequence through = 0;
  std::size_t rows_max = 0;
};

/// Find tombstones of all queues that expire by `until`, which may be in the future, earliest
/// first. Answer: TaskMachine::TombstonesFound.
struct FindTombstones {
  Time from;  // none expires earlier
  Time until;
  std::size_t rows_max = 0;
};

/// For metrics, logs and the simulator's checks; needs no answer. A deleted queue reports one with
/// sequence zero for all of its tasks.
struct TaskEnded {
  Incarnation queue = 0;
  Sequence sequence = 0;
  TaskEnd end = TaskEnd::kDone;
  std::uint64_t count = 1;
};

/// The attempts of a task are exhausted, or the task has expired. For logs; needs no answer.
struct TaskGaveUp {
  QueueName queue;
  std::shared_ptr<const TaskBody> body;
  std::int32_t dispatch_count = 0;
  AttemptStatus last;                 // of the last attempt whose outcome is known
  SharedResponse response = nullptr;  // to that attempt
  TaskEnd end = TaskEnd::kExhausted;
  bool is_kept = false;            // as a dead letter
  std::string path_override = {};  // the queue's, as `/PATH?QUERY`, which the log must not show
};

/// Something that a client has probably not intended. For logs; needs no answer.
struct QueueWarning {
  std::string_view event;  // a string literal
  QueueName queue;
  std::string message;
};

/// The warning that the engine gives for an event which it cannot publish.
inline constexpr std::string_view kEventDropped = "event_dropped";

/// What an application may want to react to. The engine logs changes of health, and publishes the
/// event in the frame of its cause.
struct QueueEvent {
  enum class Type : std::uint8_t { kKeyFailing, kKeyRecovered, kKeyForgotten, kDeadLetter };
  Type type = Type::kKeyFailing;
  QueueName queue;
  std::string topic;  // as in QueueOptions
  std::string key;
  Time time;
  Time failing_since = {};  // of a key
  // The last failure. Its message may name a host, so it is not published.
  std::int32_t http_status = 0;
  AttemptStatus last;
  // Of a dead letter.
  std::string task_id = {};
  Sequence sequence = 0;  // zero: it was not kept
  std::int32_t dispatch_count = 0;
  TaskEnd end = TaskEnd::kExhausted;
};

/// The machine adds effects; the engine takes them after every call.
struct Effects {
  std::vector<StartAttempt> attempts;
  std::vector<LoadWindow> window_loads;
  std::vector<LoadTurns> turn_loads;
  std::vector<LoadTasks> task_loads;
  std::vector<FindOldest> oldest_queries;
  std::vector<FindPurged> purged_queries;
  std::vector<FindTombstones> tombstone_queries;
  std::vector<TaskEnded> ended;
  std::vector<TaskGaveUp> gave_up;
  std::vector<QueueWarning> warnings;
  /// The engine writes these four to the frame that has the changes which caused them.
  std::vector<HistoryEntry> history;
  std::vector<TaskCopy> copies;
  std::vector<Incarnation> erased_queues;
  std::vector<QueueEvent> events;
  Removals removals;

  void Clear() {
    attempts.clear();
    window_loads.clear();
    turn_loads.clear();
    task_loads.clear();
    oldest_queries.clear();
    purged_queries.clear();
    tombstone_queries.clear();
    ended.clear();
    gave_up.clear();
    warnings.clear();
    history.clear();
    copies.clear();
    erased_queues.clear();
    events.clear();
    removals = {};
  }
};

}  // namespace sluice::core
