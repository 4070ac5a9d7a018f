// SPDX-License-Identifier: Apache-2.0
#pragma once

// The state machine of the task service: queues, their tasks, and when each task is sent. Its input
// is commands, outcomes and the time; its output is changes to the ledger, and effects. It has no
// clock, thread, file, socket or random source, so the server, the simulator and the tests run the
// same code.
//
// All queues are in memory. Of their tasks there is only a window of the next schedule entries of
// each queue, and the tasks in flight.
//
// Threading: one thread. Ownership: ledger and effects outlive the machine.
// Failure: client errors are statuses; broken invariants end the process.

#include <cstddef>
#include <cstdint>
#include <limits>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/clock_doubt.h"
#include "core/id_map.h"
#include "core/responsiveness.h"
#include "core/tasks/effects.h"
#include "core/tasks/ledger.h"
#include "core/tasks/model.h"
#include "core/tasks/operation.h"
#include "core/tasks/types.h"
#include "sluice/status.h"

namespace sluice::core {

class TaskMachine {
 public:
  TaskMachine(const TaskLimits& limits, Ledger& ledger, Effects& effects);
  ~TaskMachine();
  TaskMachine(const TaskMachine&) = delete;
  TaskMachine& operator=(const TaskMachine&) = delete;

  // --- Recovery: before any command, in any order. Buckets start empty. ---
  void RestoreCounters(Incarnation next_incarnation, Sequence next_sequence);
  void RestoreGeneratedIdKey(std::uint64_t key);
  /// Adds a stored block of id numbers, in ascending order. The engine also calls this later, to
  /// begin the block of this process at next_sequence().
  void AddIdBlock(const IdBlock& block);
  void RestoreQueue(const Queue& queue, const QueueCounters& counters, const FlowRecord& first_flow,
                    Time now);
  /// After its queue: for the key of its first flow, and for up to kFailingKeysShown failing keys.
  void RestoreKey(Incarnation queue, const KeyRecord& record);
  void RestoreQueueReservation(const QueueName& name, Time until);
  /// After its queue.
  void RestoreDeadLetter(Incarnation queue, Sequence sequence, const DeadLetterHead& head);
  void RestoreOperation(const Operation& operation);
  /// No tombstone expires before this.
  void RestoreTombstoneFloor(Time floor);
  /// After the last Restore call. Requests the first loads.
  void Start(Time now);

  /// The engine stores them in every frame. They never decrease.
  [[nodiscard]] Incarnation next_incarnation() const;
  [[nodiscard]] Sequence next_sequence() const;
  [[nodiscard]] const IdMap& id_numbers() const;
  /// The totals of all queues.
  [[nodiscard]] std::uint64_t CountTasks() const;
  [[nodiscard]] std::uint64_t CountDeadLetters() const;
  [[nodiscard]] Time tombstone_floor() const;

  /// Whether the records of flow control may be written, which is the default. Otherwise that
  /// feature, the history and signatures are off. It can be allowed at any time, but forbidden only
  /// before Start.
  void AllowFlowRecords(bool is_allowed);
  /// The same for the records of keys, and for what else cluster format 6 adds.
  void AllowKeyRecords(bool is_allowed);
  /// The same for the queue option `jitter`.
  void AllowJitter(bool is_allowed);

  // --- Queues ---
  /// Errors: ALREADY_EXISTS; FAILED_PRECONDITION while the name is reserved;
  /// INVALID_ARGUMENT for a setting out of bounds; RESOURCE_EXHAUSTED at queues_max.
  StatusOr<Queue> CreateQueue(const QueueName& name, const QueuePatch& settings, Time now);
  /// Creates the queue when it does not exist. Errors: as CreateQueue.
  StatusOr<Queue> UpdateQueue(const QueueName& name, const QueuePatch& patch, Time now);
  /// Errors: NOT_FOUND.
  StatusOr<Queue> GetQueue(const QueueName& name) const;
  /// Queues of a location in name order, from behind `after_id`.
  [[nodiscard]] std::vector<Queue> ListQueues(const LocationName& parent, std::string_view after_id,
                                              std::size_t count_max) const;
  Status DeleteQueue(const QueueName& name, Time now);
  StatusOr<Queue> PauseQueue(const QueueName& name, Time now);
  StatusOr<Queue> ResumeQueue(const QueueName& name, Time now);
  /// The state that the real service gives to queues that were removed from queue.yaml: tasks can
  /// be created, but none is sent until ResumeQueue. No API method asks for it.
  StatusOr<Queue> DisableQueue(const QueueName& name, Time now);
  StatusOr<Queue> PurgeQueue(const QueueName& name, Time now);
  /// Errors: NOT_FOUND; ABORTED when `etag` is not the PolicyEtag of the stored policy.
  StatusOr<Queue> SetAccessPolicy(const QueueName& name, std::string_view policy,
                                  std::string_view etag);

  // --- Tasks. Any of them may return ColdRead(). ---
  /// Errors: NOT_FOUND for the queue; ALREADY_EXISTS for a live or reserved
  /// name; INVALID_ARGUMENT for a schedule time too far ahead.
  StatusOr<Task> CreateTask(const QueueName& queue, const NewTask& task, Time now);
  /// The same; `task` is moved from on success and left as it was otherwise.
  StatusOr<Task> CreateTask(const QueueName& queue, NewTask&& task, Time now);
  /// Errors: NOT_FOUND, with a message that tells whether the task ever existed.
  StatusOr<Task> GetTask(const TaskName& name, Time now);
  Status DeleteTask(const TaskName& name, Time now);
  /// Starts an attempt now, regardless of schedule, rate, concurrency and pause.
  StatusOr<Task> RunTask(const TaskName& name, Time now);
  /// Makes a task due now. Unlike with RunTask, the limits of its queue and its key still apply.
  Status ExpediteTask(const TaskName& name, Time now);
  StatusOr<Explanation> ExplainTask(const TaskName& name, Time now);

  // --- Batches. Any of them may return ColdRead(). ---
  /// Creates the tasks that can be created and their operation in one step. `call` has the queue,
  /// id, kind, version and start time of the call. If an operation of this name exists, it is the
  /// result, and nothing changes.
  /// Errors: if the queue exists and no task could be created, the first error of a task other than
  /// INVALID_ARGUMENT; no operation is stored then. In strict mode, ALREADY_EXISTS is not an error
  /// of this call, but only a failure in the stored operation.
  StatusOr<BatchResult> CreateTasks(const Operation& call, const std::vector<BatchTask>& tasks,
                                    Time now);
  /// For a replay: creates tasks in their order, without an operation, and returns the outcome of
  /// each. They do not change the limits of a key that has tasks.
  StatusOr<std::vector<Status>> AddTasks(const QueueName& queue,
                                         const std::vector<BatchTask>& tasks, Time now,
                                         bool is_dry_run = false);
  /// Stores the operation of a batch whose tasks had a command each; repeated calls are as above.
  StatusOr<Operation> RecordOperation(const Operation& operation, Time now);
  /// Errors: NOT_FOUND.
  StatusOr<Operation> GetOperation(const OperationName& name) const;

  // --- Dead letters. Errors: NOT_FOUND for the queue. May return ColdRead(). ---
  StatusOr<DeadLetterStep> ListDeadLetters(const QueueName& queue,
                                           const DeadLetterSelection& selection, Time now);
  /// Replaces each dead letter by a new task that is due now and has no attempts. The task keeps a
  /// name that a user chose; a letter whose name a live task has is skipped.
  StatusOr<DeadLetterStep> RedriveDeadLetters(const QueueName& queue,
                                              const DeadLetterSelection& selection, Time now);
  StatusOr<DeadLetterStep> DeleteDeadLetters(const QueueName& queue,
                                             const DeadLetterSelection& selection, Time now);
  /// Tells a dead letter with CopyState::kUnknown how a copy of it has ended.
  void NoteEarlierCopy(const HistoryEntry& entry);
  [[nodiscard]] const DeadLetterStats& dead_letter_stats() const;

  using Listing = TaskListing;
  /// Errors: NOT_FOUND.
  StatusOr<Listing> BeginListing(const QueueName& queue, Time now) const;

  /// The state of the selected keys. `records` are what is stored of them, in order and at most
  /// `selection.count_max`; `is_complete` tells that no more follow. Errors: NOT_FOUND.
  StatusOr<KeyPage> DescribeKeys(Incarnation queue, const KeySelection& selection,
                                 std::vector<StoredKey> records, bool is_complete, Time now);

  // --- Actions on one key. Errors: NOT_FOUND; FAILED_PRECONDITION if the queue ignores keys. ---
  /// The caller has validated the URL and the limits. Errors also: those of a secret that the queue
  /// may not use; RESOURCE_EXHAUSTED at configured_keys_max; ColdRead().
  StatusOr<KeyUpdate> UpdateKey(const KeyName& name, const KeyPatch& patch, Time now);
  /// Erases its settings, its health, and its part of the queue's activity. May return ColdRead().
  Status ForgetKey(const KeyName& name, Time now);
  /// Which schedule lists the tasks of the key, or those of the queue whose key is not known. Unset
  /// if there is none.
  StatusOr<std::optional<LoadWindow>> PlanKeyScan(const KeyName& name, bool of_unattributed) const;
  /// May return ColdRead().
  StatusOr<KeyTasksChanged> ChangeKeyTasks(const KeyName& name, const KeyTaskChange& change,
                                           Time now);

  // --- Answers to effects. Those for unknown queues and attempts are ignored. ---
  void AttemptFinished(AttemptId id, const AttemptOutcome& outcome, Time now);
  /// `entries` follow `request.after` without a gap; `is_complete`: nothing follows them.
  void WindowLoaded(const LoadWindow& request, std::span<const ScheduleKey> entries,
                    bool is_complete, Time now);
  void TurnsLoaded(const LoadTurns& request, std::span<const Turn> turns, bool is_complete,
                   Time now);
  void TasksLoaded(const LoadTasks& request, Time now);
  using Oldest = OldestTask;
  void OldestFound(const FindOldest& request, const std::optional<Oldest>& oldest, Time now);
  void PurgedFound(const FindPurged& request, std::span<const Sequence> sequences, bool is_complete,
                   Time now);
  using Tombstone = core::Tombstone;
  void TombstonesFound(const FindTombstones& request, std::span<const Tombstone> tombstones,
                       bool is_complete, Time now);

  /// Does what is due at `now`: starts attempts, ends expired tasks, requests loads. To be called
  /// after each batch of commands, and at NextDeadline().
  void Advance(Time now);
  /// The part of Advance that bounds the memory of flows. Call it instead while nothing may be
  /// sent.
  void EvictFlows();
  /// Sets the time that does not count for expiry, until the next call. Also before Start.
  void SetClockDoubt(const ClockDoubt& doubt);
  /// When Advance must be called next if there is no other call.
  [[nodiscard]] Time NextDeadline() const;

  /// Checks the invariants of everything in memory, for tests and the simulator. Requires: Start
  /// was called. Errors: INTERNAL, with the first one that does not hold.
  [[nodiscard]] Status Verify() const;

  [[nodiscard]] StatusOr<QueueStats> Stats(const QueueName& name, Time now) const;
  /// The tasks that last succeeded in this process, the latest first. Errors: NOT_FOUND.
  [[nodiscard]] StatusOr<std::vector<CompletedTask>> CompletedTasks(const QueueName& name) const;
  /// At most `count_max` names behind `after`, in order.
  [[nodiscard]] std::vector<QueueName> QueueNames(
      const std::optional<QueueName>& after = std::nullopt,
      std::size_t count_max = std::numeric_limits<std::size_t>::max()) const;
  [[nodiscard]] std::int32_t in_flight() const;
  [[nodiscard]] StartRange OpenAttemptStarts() const;
  /// Before a hand-over. From now on, only attempts start that will most likely end within a
  /// second, and that the next owner could repeat.
  void WindDown();

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace sluice::core
