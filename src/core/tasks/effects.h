// SPDX-License-Identifier: Apache-2.0
#pragma once

// The effects: work that the state machine asks the engine to do, and events that it reports. The
// engine answers each request for work exactly once, by calling a method of the machine. Each
// effect's comment names that method after "Answer:".
//
// The start of an attempt is recorded in a frame of the log, and the engine sends the attempt only
// after that frame is durable. It may run a load at once. The answer to a load reflects every
// change from before the request, but may miss later changes. The machine merges those later
// changes into the answer itself.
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

/// The id of an attempt, which is unique within the process.
using AttemptId = std::uint64_t;

/// Asks the engine to send a task to its target. The current frame records the attempt's start.
/// Answer: TaskMachine::AttemptFinished.
struct StartAttempt {
  AttemptId id = 0;
  QueueName queue;
  Task task;                      // its dispatch_count includes this attempt
  double log_sampling_ratio = 0;  // the fraction of the queue's attempts to log
  QueueTargets targets;           // the queue's overrides when the attempt started
  // Whether to leave out Sluice's own headers for keys, such as Sluice-Key, and for queue options,
  // such as Sluice-Queue (see base/sluice_headers.h). They are not sent to the target if Sluice has
  // acted on them.
  bool omits_key_headers = false;
  bool omits_option_headers = false;
  /// The name of the job that this attempt belongs to, or empty for the attempt of a task. The
  /// attempt of a job has no queue, and only the body of `task` is set.
  std::string job = {};
  bool is_manual_run = false;
  std::string user_agent = {};  // if empty, the service's default User-Agent is sent
  bool may_be_last = false;     // whether this attempt reaches the task's max_attempts
  bool has_key_url = false;     // whether the task's URL is that of its key
  bool wants_result = false;    // whether a 2xx must come with AttemptOutcome::result
};

/// Asks for the entries of a flow's schedule that follow `after`, in order. A flow is the tasks of
/// a queue that have the same key, and its window is the part of its schedule that is in memory.
/// Answer: TaskMachine::WindowLoaded.
struct LoadWindow {
  Incarnation queue = 0;
  ScheduleKey after;
  std::size_t rows_max = 0;
  /// The key of the flow. It is empty for the "first flow", with which every queue begins and which
  /// uses the queue's own schedule (see flows/queue_flows.h).
  std::string flow_key = {};
};

/// Asks for the stored turns of a queue that follow `after`, in order. A turn is the time at which
/// the queue next looks at one of its flows.
/// Answer: TaskMachine::TurnsLoaded.
struct LoadTurns {
  Incarnation queue = 0;
  Turn after;
  std::size_t rows_max = 0;
  /// Identifies the background scan (TurnRescan) that recomputes these turns, or is zero for an
  /// ordinary load. For a rescan, the engine also reads the flows of the turns into memory.
  std::uint64_t rescan = 0;
  /// Identifies a load for the line of a host, or is zero. Such a load asks only for the turns that
  /// have the same time as `after`.
  std::uint64_t line = 0;
};

/// Asks the engine to read these tasks and flows into memory, with the records of their keys.
/// Answer: TaskMachine::TasksLoaded.
struct LoadTasks {
  Incarnation queue = 0;
  std::vector<Sequence> sequences;
  std::vector<std::string> flow_keys = {};
};

/// Asks for the stored task with the lowest sequence that is at least `from`. This oldest task is
/// the next to expire.
/// Answer: TaskMachine::OldestFound.
struct FindOldest {
  Incarnation queue = 0;
  Sequence from = 0;
};

/// Asks the engine to find the purged tasks with `from` <= sequence <= `through`, lowest first. The
/// engine also reads them into memory, so that they can be erased.
/// Answer: TaskMachine::PurgedFound.
struct FindPurged {
  Incarnation queue = 0;
  Sequence from = 0;
  Sequence through = 0;
  std::size_t rows_max = 0;
};

/// Asks for the tombstones of all queues that expire by `until`, earliest first. `until` may be in
/// the future. A tombstone keeps the name of an ended task reserved.
/// Answer: TaskMachine::TombstonesFound.
struct FindTombstones {
  Time from;  // no tombstone expires before this time
  Time until;
  std::size_t rows_max = 0;
};

/// Reports that a task has ended, for metrics, logs and the simulator's checks. It needs no answer.
/// When a queue is deleted, a single report with sequence zero covers all of its tasks.
struct TaskEnded {
  Incarnation queue = 0;
  Sequence sequence = 0;
  TaskEnd end = TaskEnd::kDone;
  std::uint64_t count = 1;
};

/// Asks the engine to log that a task has exhausted its attempts or has expired. It needs no
/// answer.
struct TaskGaveUp {
  QueueName queue;
  std::shared_ptr<const TaskBody> body;
  std::int32_t dispatch_count = 0;
  AttemptStatus last;  // the status of the last attempt whose outcome is known
  TaskEnd end = TaskEnd::kExhausted;
  bool is_kept = false;  // whether the task was kept as a dead letter
};

/// Asks the engine to log a warning about something that a client probably did not intend. It needs
/// no answer.
struct QueueWarning {
  std::string_view event;  // the name of the log event; a string literal
  QueueName queue;
  std::string message;
};

/// The name of the warning that the engine logs when it cannot publish a QueueEvent.
inline constexpr std::string_view kEventDropped = "event_dropped";

/// An event that an application may want to react to. The engine publishes it in the same frame as
/// the change that caused it. The engine also logs the events about a key's health.
struct QueueEvent {
  enum class Type : std::uint8_t { kKeyFailing, kKeyRecovered, kKeyForgotten, kDeadLetter };
  Type type = Type::kKeyFailing;
  QueueName queue;
  std::string topic;  // the queue's QueueOptions::events_topic
  std::string key;
  Time time;
  Time failing_since = {};  // only set in events about a key
  // The next two members describe the last failure. Its message is not published, because it may
  // name a host.
  std::int32_t http_status = 0;
  AttemptStatus last;
  // The remaining members are only set in an event of type kDeadLetter.
  std::string task_id = {};
  Sequence sequence = 0;  // zero if the dead letter was not kept
  std::int32_t dispatch_count = 0;
  TaskEnd end = TaskEnd::kExhausted;
};

/// The effects that are waiting for the engine. The machine appends to these lists, and the engine
/// takes their contents after every call.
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
  /// The engine writes the next four lists to the same frame as the changes that caused them.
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
