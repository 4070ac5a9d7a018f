// SPDX-License-Identifier: Apache-2.0
#pragma once

// The ledger is the interface through which the state machine reads and changes the stored state of
// the task service. The engine implements it on top of the store, with an overlay of the changes
// that have not reached the store yet. Tests implement it with maps.
//
// Reads see all earlier writes, whether or not these are durable yet. The state machine never waits
// for a disk, so a read returns kCold if the record would have to come from there. The command then
// returns `ColdRead()` without changing anything, and the engine loads the record in the background
// and runs the command again. A command must therefore do all of its reads before its first write.
//
// Threading: only the lane, which is the engine's single thread.

#include <cstdint>
#include <memory>
#include <string_view>

#include "core/cold_read.h"
#include "core/tasks/flows/key_record.h"
#include "core/tasks/model.h"
#include "core/tasks/operation.h"

namespace sluice::core {

enum class Lookup : std::uint8_t { kFound, kAbsent, kCold };

class Ledger {
 public:
  virtual ~Ledger() = default;

  virtual Lookup FindTask(Incarnation queue, Sequence sequence, Task* task) = 0;
  virtual Lookup FindName(Incarnation queue, std::string_view task_id, NameEntry* entry) = 0;

  virtual void PutQueue(const Queue& queue) = 0;
  /// Removes the queue and every record of its incarnation.
  virtual void EraseQueue(const Queue& queue) = 0;
  /// Records that the name of a deleted queue cannot be used again before `until`.
  virtual void PutQueueReservation(const QueueName& name, Time until) = 0;
  virtual void EraseQueueReservation(const QueueName& name) = 0;

  /// Stores the body of a new task, and adds its ScheduleEntry to the schedule of its flow. A flow
  /// is the tasks of one key.
  virtual void PutTask(Incarnation queue, std::shared_ptr<const TaskBody> body) = 0;
  /// Replaces the progress of a live task. If the schedule time changes, the task's schedule entry
  /// moves from `before.progress.schedule_time` to `after.schedule_time`.
  virtual void PutProgress(Incarnation queue, const Task& before, const TaskProgress& after) = 0;
  /// Removes the task's body, progress and schedule entry. Its entry in the name index stays.
  virtual void EraseTask(Incarnation queue, const Task& task) = 0;

  /// Sets an entry of the name index. A tombstone, which reserves the name of an ended task, is
  /// also added to the index by expiry time.
  virtual void PutName(Incarnation queue, std::string_view task_id, const NameEntry& entry) = 0;
  /// Like PutName for a tombstone, but also records `owner`, the task that has just ended.
  virtual void PutTombstone(Incarnation queue, std::string_view task_id, Time until,
                            Sequence owner) = 0;
  /// Sets `owner` to zero if the tombstone does not record it.
  virtual Lookup FindTombstoneOwner(Incarnation queue, std::string_view task_id, Time until,
                                    Sequence* owner) = 0;
  /// Removes `entry` from the name index and, if it is a tombstone, from the index by expiry.
  virtual void EraseName(Incarnation queue, std::string_view task_id, const NameEntry& entry) = 0;

  virtual Lookup FindFlow(Incarnation queue, std::string_view key, FlowRecord* flow) = 0;
  virtual void PutFlow(Incarnation queue, const FlowRecord& flow) = 0;
  virtual void EraseFlow(Incarnation queue, std::string_view key) = 0;
  virtual void PutFirstFlow(Incarnation queue, const FlowRecord& flow) = 0;
  virtual void PutTurn(Incarnation queue, ScheduleKey turn, std::string_view key) = 0;
  virtual void EraseTurn(Incarnation queue, ScheduleKey turn) = 0;

  virtual Lookup FindKey(Incarnation queue, std::string_view key, KeyRecord* record) = 0;
  /// PutKey and EraseKey also maintain the index of failing keys.
  virtual void PutKey(Incarnation queue, const KeyRecord& record, bool was_failing) = 0;
  virtual void EraseKey(Incarnation queue, const KeyRecord& record) = 0;

  virtual Lookup FindDeadLetter(Incarnation queue, Sequence sequence, DeadLetter* letter) = 0;
  virtual Lookup FindDeadLetterHead(Incarnation queue, Sequence sequence, DeadLetterHead* head) = 0;
  /// Like FindDeadLetterHead, but waits for the disk instead of returning kCold. This is only for
  /// the copies of dead letters, which can end in the middle of any change.
  virtual Lookup AwaitDeadLetterHead(Incarnation queue, Sequence sequence,
                                     DeadLetterHead* head) = 0;
  virtual void PutDeadLetter(Incarnation queue, const DeadLetter& letter,
                             const DeadLetterHead& head) = 0;
  virtual void PutDeadLetterHead(Incarnation queue, Sequence sequence,
                                 const DeadLetterHead& head) = 0;
  virtual void EraseDeadLetter(Incarnation queue, Sequence sequence) = 0;

  virtual Lookup FindOperation(const OperationName& name, Operation* operation) = 0;
  virtual void PutOperation(const Operation& operation) = 0;
  virtual void EraseOperation(const OperationName& name) = 0;

  virtual void PutCounters(Incarnation queue, const QueueCounters& counters) = 0;
};

}  // namespace sluice::core
