// SPDX-License-Identifier: Apache-2.0
#pragma once

// The stored state of the task service, as the state machine reads and changes it. The engine
// implements it over the store, with an overlay of changes that are not in the store yet; tests use
// maps.
//
// Reads see all earlier writes, durable or not. A read returns kCold if the record is on disk: the
// state machine never waits for a disk. It then returns `ColdRead()` with nothing changed; the
// engine reads the record in the background and runs the command again. Therefore all reads of a
// command come before its first write.
//
// Threading: one thread, that of the lane.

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
  /// A queue of this name was deleted and cannot be created again before `until`.
  virtual void PutQueueReservation(const QueueName& name, Time until) = 0;
  virtual void EraseQueueReservation(const QueueName& name) = 0;

  /// A new task: its body and its ScheduleEntry in the schedule of its flow.
  virtual void PutTask(Incarnation queue, std::shared_ptr<const TaskBody> body) = 0;
  /// Replaces the progress of a live task, whose schedule entry moves from
  /// `before.progress.schedule_time` to `after.schedule_time` when they differ.
  virtual void PutProgress(Incarnation queue, const Task& before, const TaskProgress& after) = 0;
  /// Removes body, progress and schedule entry, not the name.
  virtual void EraseTask(Incarnation queue, const Task& task) = 0;

  /// Sets an entry of the name index. A tombstone also enters the index by expiry.
  virtual void PutName(Incarnation queue, std::string_view task_id, const NameEntry& entry) = 0;
  /// Removes `entry` from the name index and, if it is a tombstone, from the index by expiry.
  virtual void EraseName(Incarnation queue, std::string_view task_id, const NameEntry& entry) = 0;

  virtual Lookup FindFlow(Incarnation queue, std::string_view key, FlowRecord* flow) = 0;
  virtual void PutFlow(Incarnation queue, const FlowRecord& flow) = 0;
  virtual void EraseFlow(Incarnation queue, std::string_view key) = 0;
  virtual void PutFirstFlow(Incarnation queue, const FlowRecord& flow) = 0;
  virtual void PutTurn(Incarnation queue, ScheduleKey turn, std::string_view key) = 0;
  virtual void EraseTurn(Incarnation queue, ScheduleKey turn) = 0;

  virtual Lookup FindKey(Incarnation queue, std::string_view key, KeyRecord* record) = 0;
  /// These two also maintain the index of failing keys.
  virtual void PutKey(Incarnation queue, const KeyRecord& record, bool was_failing) = 0;
  virtual void EraseKey(Incarnation queue, const KeyRecord& record) = 0;

  virtual Lookup FindDeadLetter(Incarnation queue, Sequence sequence, DeadLetter* letter) = 0;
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
