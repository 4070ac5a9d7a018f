// SPDX-License-Identifier: Apache-2.0
#pragma once

// The commands that the engine takes, and their results. Commands are plain values, which the API
// layer (src/front) has already validated as far as that is possible without the engine's state.
//
// The large variants are wrapped in classes whose copy operations and destructors are defined in
// commands.cc. If these were inline, they would add five to ten seconds to the compilation of every
// file that uses one of the variants.

#include <cstddef>
#include <limits>
#include <map>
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

struct ClientWait;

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
/// Returns at most `count_max` queues after `after_id`. A shorter result means that no more follow.
struct ListQueues {
  LocationName parent;
  std::string after_id;
  std::size_t count_max = 0;
};
struct DeleteQueue {
  QueueName name;
  bool requires_empty = false;  // fail if the queue has tasks or dead letters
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
  bool cancels_attempts = false;  // also abort the queue's attempts in flight
};
/// Replaces the queue's IAM policy. See core::TaskMachine::SetAccessPolicy.
struct SetAccessPolicy {
  QueueName name;
  std::string policy;
  std::string etag;
};
struct CreateTask {
  QueueName queue;
  core::NewTask task;
};
/// This command and the next two call the core::TaskMachine methods of the same names.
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
/// Calls core::TaskMachine::EraseTasks, and erases entries of the history in the same frame. Every
/// node then sweeps its disk (space/eraser.h), even if nothing was found.
struct EraseTasks {
  QueueName queue;
  core::TaskFamily family;
  std::vector<HistoryRow> history;
};
struct RunTask {
  TaskName name;
};
struct ExpediteTask {
  TaskName name;
};
/// Creates the tasks of a replay. See core::TaskMachine::AddTasks.
struct AddTasks {
  QueueName queue;
  std::vector<core::BatchTask> tasks;
  bool is_dry_run = false;
  /// For each task id, the history entry that the task copies. A task is left out if its entry is
  /// gone. Otherwise a replay could bring back a task that an operator erased while the replay was
  /// running.
  std::map<std::string, HistoryNumber> originals = {};
};
struct ReadHistory {
  HistoryQuery query;
};
struct ExplainTask {
  TaskName name;
};
/// Lists the tasks that were created after the task with sequence `after`, in order of creation.
struct ListTasks {
  QueueName queue;
  core::Sequence after = 0;
  std::size_t count_max = 0;
  bool includes_removed = false;  // whether to list purged and expired tasks that are still stored
};
/// Returns the state of the selected keys, sorted by key.
struct ListKeys {
  QueueName queue;
  core::KeySelection selection;
  /// If this is set, the command instead lists the keys that have a success in the history. They
  /// come in the order of the history's index, beginning at this position. With `selection.key`, it
  /// returns that key if the history or the queue knows it. Of the rest of `selection`, only
  /// `count_max` applies.
  std::optional<KeyPosition> recent_from = std::nullopt;
};
/// This command and the next two call the core::TaskMachine methods of the same names.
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
/// Returns one page of a key's schedule, which has an entry for each of its tasks. See
/// core::TaskMachine::PlanKeyScan.
struct ScanKey {
  core::KeyName name;
  bool of_unattributed = false;
  core::ScheduleKey after;
  std::size_t count_max = 0;
};
/// Lists the tasks that succeeded most recently. See core::TaskMachine::CompletedTasks.
struct ListCompletedTasks {
  QueueName queue;
};
/// Each of the three dead letter commands does one step of its work. The result says where the next
/// step begins.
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
/// Returns the statistics of `queues` in the order given, and skips queues that do not exist. If
/// `queues` is unset, it covers at most `count_max` queues after `after`, in name order.
struct CollectStats {
  std::optional<std::vector<QueueName>> queues = std::nullopt;
  std::optional<QueueName> after = std::nullopt;
  std::size_t count_max = std::numeric_limits<std::size_t>::max();
};
/// Returns an Outlook, which says when and how far a virtual clock can be moved.
struct LookAhead {
  bool lists_handlers = false;  // whether to fill Outlook::being_handled
};

using AnyCommand =
    std::variant<CreateQueue, UpdateQueue, GetQueue, ListQueues, DeleteQueue, PauseQueue,
                 ResumeQueue, DisableQueue, PurgeQueue, SetAccessPolicy, CreateTask, CreateTasks,
                 RecordOperation, GetOperation, GetTask, DeleteTask, EraseTasks, RunTask,
                 ExpediteTask, AddTasks, ReadHistory, ExplainTask, ListTasks, ListKeys, UpdateKey,
                 ForgetKey, ChangeKeyTasks, ScanKey, ListCompletedTasks, ListDeadLetters,
                 RedriveDeadLetters, DeleteDeadLetters, CollectStats, MessageCommand, JobCommand,
                 LookAhead>;
struct Command : AnyCommand {
  using AnyCommand::AnyCommand;
  Command(const Command&);
  Command(Command&&) noexcept;
  Command& operator=(Command other) noexcept;
  ~Command();

  /// The client that waits for the reply, or null if the command must run however late it is. The
  /// object must stay alive until the reply.
  const ClientWait* client = nullptr;
};

struct TaskPage {
  std::vector<core::Task> tasks;
  core::Sequence next_after = 0;  // where the next page begins, or zero after the last page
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
/// The state of all tasks, messages and jobs at one moment.
struct Outlook {
  Time now;  // the engine's time
  /// Whether nothing more will happen until the clock moves or a client calls. This requires that
  /// no attempt or push is open, and that no open stream has a lease.
  bool is_settled = false;
  /// When work is due next, or InfiniteFuture. Housekeeping does not count as work.
  Time next_due;
  /// Differs between two outlooks if stored data has changed between them.
  std::uint64_t revision = 0;
  /// The number of tasks, runs or messages that handlers have not finished, by the full name of the
  /// queue, job or subscription.
  std::map<std::string, std::int64_t> being_handled = {};
};

/// The result of a command. Most commands return the resource that they act on, and listings return
/// a vector or a page. DeleteQueue, DeleteTask and ForgetKey return std::monostate. AddTasks
/// returns one status for each task that it has not left out. Message commands return a
/// MessageResult.
using AnyResult =
    std::variant<std::monostate, core::Queue, core::Task, core::Explanation, TaskPage,
                 std::vector<core::Queue>, std::vector<NamedStats>, core::DeadLetterStep,
                 std::vector<core::CompletedTask>, core::BatchResult, core::Operation,
                 core::KeyPage, core::KeyUpdate, core::KeyTasksChanged, core::TasksErased,
                 SchedulePage, HistoryPage, std::vector<Status>, MessageResult, core::Job,
                 std::vector<core::Job>, Outlook>;
struct Result : AnyResult {
  using AnyResult::AnyResult;
  Result(const Result&);
  Result(Result&&) noexcept;
  Result& operator=(Result other) noexcept;
  ~Result();

  /// The number of unfinished tasks, dead letters and messages that the command has removed.
  std::uint64_t removed = 0;
};
using Reply = StatusOr<Result>;

/// Receives the reply to a command. It is called once, when everything that the reply depends on is
/// durable, and it must not block. It normally runs on the lane's thread. If the inbox is full or
/// the engine is stopping, it runs on the caller's thread instead.
using Done = absl::AnyInvocable<void(Reply)>;

}  // namespace sluice::engine
