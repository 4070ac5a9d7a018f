// SPDX-License-Identifier: Apache-2.0
#pragma once

// The task half of a lane: runs the commands of the task service, repeats those that met a cold
// record, and turns the effects of the state machine into reads and attempts.
//
// Threading: the lane's thread. Ownership: ledger and context outlive it.

#include <functional>
#include <vector>

#include "core/tasks/machine.h"
#include "engine/lane/lane_context.h"
#include "engine/lane/lane_stats.h"
#include "engine/ledger/store_ledger.h"
#include "engine/ledger/task_history.h"
#include "engine/records/frame.h"

namespace sluice::engine {

/// Gets every end of a task as it is computed; for the simulator.
using EndObserver = std::function<void(const core::TaskEnded&)>;

using EventPublisher = std::function<Status(const core::JobMessage&)>;

class TaskLane {
 public:
  TaskLane(const core::TaskLimits& limits, StoreLedger& ledger, const LaneContext& context);

  /// Loads the state from the store and starts the machine. Errors: those of the records.
  Status Recover(const store::Store& store, const Checkpoint& checkpoint);
  /// As Lane::Handle. Requires: not a MessageCommand.
  void Handle(Command&& command, Done&& done);
  void OnRead(PendingTaskRead& pending, ReadResult& result);
  void OnAttemptFinished(core::AttemptId id, const core::AttemptOutcome& outcome);
  /// Does what is due and passes on what the machine computed.
  void FinishRound();

  /// While held, no attempt starts except those that RunTask asks for.
  void HoldDispatch() { is_dispatching_ = false; }
  void WindDown() { machine_.WindDown(); }
  void StartDispatch() { is_dispatching_ = true; }
  /// Holds dispatch permanently and ends background work.
  void StopDispatch() {
    HoldDispatch();
    is_stopping_ = true;
  }

  void BeginIds(std::uint64_t first) { machine_.AddIdBlock({machine_.next_sequence(), first}); }
  void AllowFlowRecords(bool is_allowed) { machine_.AllowFlowRecords(is_allowed); }
  void SetClockDoubt(const core::ClockDoubt& doubt) { machine_.SetClockDoubt(doubt); }
  void set_publisher(EventPublisher publish) { publish_ = std::move(publish); }
  void set_end_observer(EndObserver observer) { end_observer_ = std::move(observer); }

  [[nodiscard]] Time NextDeadline() const {
    if (!is_dispatching_) return absl::InfiniteFuture();
    return std::min(machine_.NextDeadline(), history_.NextExpiry() + context_.time.doubt().span);
  }
  [[nodiscard]] const core::TaskMachine& machine() const { return machine_; }
  [[nodiscard]] TaskHistory& history() { return history_; }
  [[nodiscard]] const TaskStats& stats() const { return stats_; }

 private:
  class CommandRunner;

  [[nodiscard]] Time now() const { return context_.time.now(); }
  [[nodiscard]] Time sure_now() const { return context_.time.doubt().Sure(now()); }
  /// `tries`: how often the command has met a cold record.
  void Run(Command& command, Done& done, int tries);
  void BeginList(const ListTasks& list, Done done);
  void BeginList(const ListKeys& list, Done done);
  void BeginList(const ScanKey& scan, Done done);
  void BeginHistoryRead(HistoryQuery query, Done done);
  void ReplyWithPage(PendingList& list, ReadResult& result);
  void ReplyWithKeys(PendingKeyList& list, ReadResult& result);
  /// Takes the task over unless there is an error.
  StatusOr<core::Task> Create(CreateTask& create);
  StatusOr<core::BatchResult> Create(const CreateTasks& create);
  /// Whether the schedule time means the same on the client's clock and in the engine's time.
  [[nodiscard]] bool IsScheduleKept(const core::NewTask& task) const;
  /// Runs `work`, whose reads wait for the disk if they must. For records that a reader has just
  /// brought into memory, so that a small cache cannot make the machine request them forever.
  template <typename Work>
  void WithBlockingReads(const Work& work);
  /// Begins to write the records that a raised format of the cluster allows.
  void ObserveFormat();
  void DrainEffects();
  /// Writes the effects that belong in the frame of their cause.
  void WriteHistory();
  void HandleEvent(core::QueueEvent event);
  [[nodiscard]] bool is_held() const { return !is_dispatching_ && !is_stopping_; }
  template <typename T>
  void RequestReads(std::vector<T>& requests);

  const LaneContext context_;
  StoreLedger& ledger_;
  core::Effects effects_;
  core::TaskMachine machine_;
  TaskHistory history_;
  bool is_dispatching_ = true;
  bool is_stopping_ = false;
  TaskStats stats_;
  EndObserver end_observer_;
  EventPublisher publish_;
};

}  // namespace sluice::engine
