// SPDX-License-Identifier: Apache-2.0
#pragma once

// Runs a TaskMachine in place of the engine. The test controls the time and the outcomes of
// attempts. Loads are answered from a MapLedger: all at once by Settle, or one by one from
// `pending`, late and out of date. Commands run again after cold reads. The ledger is checked after
// every call.
//
// Threading: one thread.

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "base/names.h"
#include "core/tasks/effects.h"
#include "core/tasks/machine.h"
#include "core/tasks/testing/map_ledger.h"
#include "sluice/status.h"

namespace sluice::core::testing {

/// The start time of tests, in whole seconds.
[[nodiscard]] Time TestEpoch();

/// `projects/p/locations/l/queues/ID`
[[nodiscard]] QueueName TestQueue(std::string_view queue_id);
[[nodiscard]] TaskName TestTask(std::string_view queue_id, std::string_view task_id);

[[nodiscard]] inline bool Mentions(const Status& status, std::string_view text) {
  return Message(status).find(text) != std::string_view::npos;
}

/// An effect of the machine that has not been answered.
struct PendingLoad {
  std::variant<LoadWindow, LoadTurns, LoadTasks, FindOldest, FindPurged, FindTombstones> request;
  /// Read from the ledger, perhaps long before it is delivered.
  std::variant<std::monostate, MapLedger::Rows, MapLedger::Turns,
               std::optional<TaskMachine::Oldest>, MapLedger::Bodies, MapLedger::Tombstones>
      answer;
  bool is_read = false;
  /// For a LoadWindow: the queue's whole schedule at the time of the request.
  std::set<ScheduleKey> schedule_at_request;
};

class MachineHarness {
 public:
  explicit MachineHarness(const TaskLimits& limits = {});

  /// For tests with too many tasks to check all of them after every call.
  void DisableLedgerChecks() { checks_ledger_ = false; }

  // --- Time ---
  [[nodiscard]] Time now() const { return now_; }
  /// Time since TestEpoch.
  [[nodiscard]] Duration elapsed() const { return now_ - TestEpoch(); }
  /// Answers loads and advances until nothing more is due now. Attempts stay open.
  void Settle();
  /// Moves time to every deadline up to `until`, settling at each.
  void RunUntil(Time until);
  void RunFor(Duration span) { RunUntil(now_ + span); }
  /// Moves time without a call of the machine.
  void SkipTo(Time t);
  /// Calls Advance once, without answering loads.
  void Advance();

  // --- Commands, repeated after cold reads ---
  StatusOr<Queue> CreateQueue(std::string_view queue_id, const QueuePatch& settings = {});
  StatusOr<Queue> UpdateQueue(std::string_view queue_id, const QueuePatch& patch);
  Status DeleteQueue(std::string_view queue_id);
  StatusOr<Queue> PauseQueue(std::string_view queue_id);
  StatusOr<Queue> DisableQueue(std::string_view queue_id);
  StatusOr<Queue> ResumeQueue(std::string_view queue_id);
  StatusOr<Queue> PurgeQueue(std::string_view queue_id);
  StatusOr<Task> CreateTask(std::string_view queue_id, NewTask task = {});
  StatusOr<BatchResult> CreateTasks(const Operation& call, const std::vector<BatchTask>& tasks);
  StatusOr<Operation> RecordOperation(const Operation& operation);
  /// In the location of TestQueue.
  StatusOr<Operation> GetOperation(std::string_view operation_id);
  StatusOr<Task> GetTask(std::string_view queue_id, std::string_view task_id);
  Status DeleteTask(std::string_view queue_id, std::string_view task_id);
  StatusOr<Task> RunTask(std::string_view queue_id, std::string_view task_id);
  StatusOr<Explanation> ExplainTask(std::string_view queue_id, std::string_view task_id);
  StatusOr<KeyUpdate> UpdateKey(std::string_view queue_id, std::string_view key,
                                const KeyPatch& patch);
  Status ForgetKey(std::string_view queue_id, std::string_view key);
  /// Applies the action to all tasks of the key in one step.
  StatusOr<KeyTasksChanged> ChangeKeyTasks(std::string_view queue_id, std::string_view key,
                                           KeyTaskChange::Action action);
  StatusOr<DeadLetterStep> ListDeadLetters(std::string_view queue_id,
                                           const DeadLetterSelection& selection);
  StatusOr<DeadLetterStep> RedriveDeadLetters(std::string_view queue_id,
                                              const DeadLetterSelection& selection);
  StatusOr<DeadLetterStep> DeleteDeadLetters(std::string_view queue_id,
                                             const DeadLetterSelection& selection);

  // --- Attempts ---
  /// Attempts without an outcome, in the order of their start.
  [[nodiscard]] const std::deque<StartAttempt>& open() const { return open_; }
  /// A caller that removes an attempt must report its outcome to the machine itself.
  std::deque<StartAttempt>& open() { return open_; }
  /// Reports the outcome of an open attempt.
  void Finish(AttemptId id, const AttemptOutcome& outcome);
  void Respond(AttemptId id, std::int32_t http_status);
  /// Responds to the oldest open attempt. Requires: there is one.
  void RespondFirst(std::int32_t http_status);

  // --- Loads that the test answers ---
  std::vector<PendingLoad>& pending() { return pending_; }
  /// Reads the answer from the ledger as it is now.
  void Read(PendingLoad& load);
  /// The same for a LoadWindow whose store changes during the read: for each entry that changed
  /// since the request, `shows_old` tells whether the response has its old state. Requires:
  /// the queue has one flow.
  void ReadMixed(PendingLoad& load, const std::function<bool()>& shows_old);
  /// Delivers the answer of pending()[index], which is read first if it was not yet.
  void Deliver(std::size_t index);

  /// Simulates a crash: the machine, open attempts and loads are lost, the ledger is not.
  void Restart();

  TaskMachine& machine() { return *machine_; }
  MapLedger& ledger() { return ledger_; }
  /// Tasks that ended since the test cleared it last.
  std::vector<TaskEnded>& ended() { return ended_; }
  std::vector<QueueEvent>& events() { return events_; }
  /// How much work the machine has reported as removed for this cause.
  [[nodiscard]] std::uint64_t removed(RemovalCause cause) const {
    return removed_[static_cast<std::size_t>(cause)];
  }
  /// The entries of all finished tasks. They are not collected after DisableLedgerChecks.
  [[nodiscard]] const std::vector<HistoryEntry>& history() const { return history_; }
  /// The number of commands that ran again after a cold read.
  [[nodiscard]] std::size_t cold_commands() const { return cold_commands_; }

 private:
  template <typename Command>
  auto Run(Command command);
  void Collect();
  void StartMachine(bool is_new);

  TaskLimits limits_;
  MapLedger ledger_;
  Effects effects_;
  std::unique_ptr<TaskMachine> machine_;
  Time now_ = TestEpoch();
  bool checks_ledger_ = true;

  // The engine stores these in every frame.
  Incarnation next_incarnation_ = 1;
  Sequence next_sequence_ = 1;
  Time tombstone_floor_ = absl::InfinitePast();

  std::deque<StartAttempt> open_;
  std::vector<PendingLoad> pending_;
  std::vector<TaskEnded> ended_;
  std::vector<QueueEvent> events_;
  std::vector<HistoryEntry> history_;
  RemovalCounts removed_{};
  std::size_t cold_commands_ = 0;
};

}  // namespace sluice::core::testing
