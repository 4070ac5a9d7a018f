// SPDX-License-Identifier: Apache-2.0
#pragma once

// The commands that the engine takes and their results. Plain values, which the front has
// validated as far as that is possible without state.
//
// The large variants are classes whose copy operations and destructors are in commands.cc.
// Compiled inline, they would cost five to ten seconds in every file that uses one.

#include <cstddef>
#include <limits>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "base/names.h"
#include "core/tasks/machine.h"
#include "engine/history_query.h"
#include "engine/job_commands.h"
#include "engine/message_commands.h"
#include "sluice/status.h"

namespace sluice::engine {

struct CreateQueue {
  QueueName name;
  core::QueuePatch settings;
};
struct UpdateQueue {
  QueueName name;
  core::QueuePatch patch;
};
struct GetQueue {
  QueueName name;
};
/// Returns at most `count_max` queues after `after_id`; fewer mean that there are no more.
struct ListQueues {
  LocationName parent;
  std::string after_id;
  std::size_t count_max = 0;
};
struct DeleteQueue {
  QueueName name;
  bool requires_empty = false;  // of both tasks and dead letters
};
struct PauseQueue {
  QueueName name;
};
struct ResumeQueue {
  QueueName name;
};
/// Used only by fault injection (core::TaskMachine::DisableQueue).
struct DisableQueue {
  QueueName name;
};
struct PurgeQueue {
  QueueName name;
  bool cancels_attempts = false;  // aborts the queue's open requests
};
/// As core::TaskMachine::SetAccessPolicy.
struct SetAccessPolicy {
  QueueName name;
  std::string policy;
  std::string etag;
};
struct CreateTask {
  QueueName queue;
  core::NewTask task;
};
/// As core::TaskMachine::CreateTasks, RecordOperation and GetOperation.
struct CreateTasks {
  core::Operation call;
  std::vector<core::BatchTask> tasks;
};
struct RecordOperation {
  core::Operation operation;
};
struct GetOperation {
  OperationName name;
};
struct GetTask {
  TaskName name;
};
struct DeleteTask {
  TaskName name;
};
struct RunTask {
  TaskName name;
};
struct ExpediteTask {
  TaskName name;
};
/// As core::TaskMachine::AddTasks.
struct AddTasks {
  QueueName queue;
  std::vector<core::BatchTask> tasks;
  bool is_dry_run = false;
};
struct ReadHistory {
  HistoryQuery query;
};
struct ExplainTask {
  TaskName name;
};
/// In creation order, tasks created after the one with sequence `after`.
struct ListTasks {
  QueueName queue;
  core::Sequence after = 0;
  std::size_t count_max = 0;
};
/// Returns the state of the selected keys, in their order.
struct ListKeys {
  QueueName queue;
  core::KeySelection selection;
};
/// These three are as in core::TaskMachine.
struct UpdateKey {
  core::KeyName name;
  core::KeyPatch patch;
};
struct ForgetKey {
  core::KeyName name;
};
struct ChangeKeyTasks {
  core::KeyName name;
  core::KeyTaskChange change;
};
/// Returns a page of the schedule that core::TaskMachine::PlanKeyScan names.
struct ScanKey {
  core::KeyName name;
  bool of_unattributed = false;
  core::ScheduleKey after;
  std::size_t count_max = 0;
};
/// As core::TaskMachine::CompletedTasks.
struct ListCompletedTasks {
  QueueName queue;
};
/// These three do one step each; the result says where the next one begins.
struct ListDeadLetters {
  QueueName queue;
  core::DeadLetterSelection selection;
};
struct RedriveDeadLetters {
  QueueName queue;
  core::DeadLetterSelection selection;
};
struct DeleteDeadLetters {
  QueueName queue;
  core::DeadLetterSelection selection;
};
/// Returns statistics of these queues, in the order given and without those that do not exist.
/// Without a list: of at most `count_max` queues behind `after`, in name order.
struct CollectStats {
  std::optional<std::vector<QueueName>> queues = std::nullopt;
  std::optional<QueueName> after = std::nullopt;
  std::size_t count_max = std::numeric_limits<std::size_t>::max();
};

using AnyCommand =
    std::variant<CreateQueue, UpdateQueue, GetQueue, ListQueues, DeleteQueue, PauseQueue,
                 ResumeQueue, DisableQueue, PurgeQueue, SetAccessPolicy, CreateTask, CreateTasks,
                 RecordOperation, GetOperation, GetTask, DeleteTask, RunTask, ExpediteTask,
                 AddTasks, ReadHistory, ExplainTask, ListTasks, ListKeys, UpdateKey, ForgetKey,
                 ChangeKeyTasks, ScanKey, ListCompletedTasks, ListDeadLetters, RedriveDeadLetters,
                 DeleteDeadLetters, CollectStats, MessageCommand, JobCommand>;
struct Command : AnyCommand {
  using AnyCommand::AnyCommand;
  Command(const Command&);
  Command(Command&&) noexcept;
  Command& operator=(Command other) noexcept;
  ~Command();
};

struct TaskPage {
  std::vector<core::Task> tasks;
  core::Sequence next_after = 0;  // zero: the listing is complete
};
struct SchedulePage {
  std::vector<core::ScheduleKey> entries;
  bool is_complete = true;
};
struct NamedStats {
  QueueName name;
  core::QueueState state = core::QueueState::kRunning;
  core::QueueStats stats;
};

/// DeleteQueue and DeleteTask return nothing, ListQueues, ListCompletedTasks and CollectStats a
/// vector, all others the resource.
using AnyResult =
    std::variant<std::monostate, core::Queue, core::Task, core::Explanation, TaskPage,
                 std::vector<core::Queue>, std::vector<NamedStats>, core::DeadLetterStep,
                 std::vector<core::CompletedTask>, core::BatchResult, core::Operation,
                 core::KeyPage, core::KeyUpdate, core::KeyTasksChanged, SchedulePage, HistoryPage,
                 std::vector<Status>, MessageResult, core::Job, std::vector<core::Job>>;
struct Result : AnyResult {
  using AnyResult::AnyResult;
  Result(const Result&);
  Result(Result&&) noexcept;
  Result& operator=(Result other) noexcept;
  ~Result();

  /// The unfinished tasks, dead letters and messages that the command has removed.
  std::uint64_t removed = 0;
};
using Reply = StatusOr<Result>;

/// Called once, when everything that the reply depends on is durable. Runs on the lane's thread,
/// or on the caller's when the inbox is full. Must not block.
using Done = absl::AnyInvocable<void(Reply)>;

}  // namespace sluice::engine
