// SPDX-License-Identifier: Apache-2.0
#pragma once

// A ledger of maps for tests. It can make reads cold. It ends the process when a call contradicts
// what is stored: changes of absent records, progress that does not follow from the stored one, a
// tombstone that is overwritten without being erased from the index by expiry.
//
// It outlives the machine: a restart is a new machine with the same ledger.
//
// Threading: one thread.

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "core/tasks/effects.h"
#include "core/tasks/ledger.h"
#include "core/tasks/machine.h"
#include "core/tasks/model.h"

namespace sluice::core::testing {

class MapLedger final : public Ledger {
 public:
  /// The stored records of a queue.
  struct QueueRecords {
    Queue queue;
    QueueCounters counters;
    std::map<Sequence, Task> tasks;
    std::set<ScheduleKey> schedule;  // of all flows
    std::map<std::string, std::set<ScheduleKey>> schedule_by_flow;
    FlowRecord first_flow;
    std::map<std::string, FlowRecord, std::less<>> flows;
    std::set<Turn> turns;
    std::map<std::string, KeyRecord, std::less<>> keys;
    std::map<std::string, NameEntry, std::less<>> names;
    std::map<Sequence, std::pair<DeadLetter, DeadLetterHead>> dead_letters;
  };

  // --- Ledger ---
  Lookup FindTask(Incarnation queue, Sequence sequence, Task* task) override;
  Lookup FindName(Incarnation queue, std::string_view task_id, NameEntry* entry) override;
  void PutQueue(const Queue& queue) override;
  void EraseQueue(const Queue& queue) override;
  void PutQueueReservation(const QueueName& name, Time until) override;
  void EraseQueueReservation(const QueueName& name) override;
  void PutTask(Incarnation queue, std::shared_ptr<const TaskBody> body) override;
  void PutProgress(Incarnation queue, const Task& before, const TaskProgress& after) override;
  void EraseTask(Incarnation queue, const Task& task) override;
  void PutName(Incarnation queue, std::string_view task_id, const NameEntry& entry) override;
  void PutTombstone(Incarnation queue, std::string_view task_id, Time until,
                    Sequence owner) override;
  Lookup FindTombstoneOwner(Incarnation queue, std::string_view task_id, Time until,
                            Sequence* owner) override;
  /// Leaves the tombstones as releases up to 0.10.0 stored them.
  void ForgetTombstoneOwners();
  void EraseName(Incarnation queue, std::string_view task_id, const NameEntry& entry) override;
  Lookup FindFlow(Incarnation queue, std::string_view key, FlowRecord* flow) override;
  void PutFlow(Incarnation queue, const FlowRecord& flow) override;
  void EraseFlow(Incarnation queue, std::string_view key) override;
  void PutFirstFlow(Incarnation queue, const FlowRecord& flow) override;
  void PutTurn(Incarnation queue, ScheduleKey turn, std::string_view key) override;
  void EraseTurn(Incarnation queue, ScheduleKey turn) override;
  Lookup FindKey(Incarnation queue, std::string_view key, KeyRecord* record) override;
  void PutKey(Incarnation queue, const KeyRecord& record, bool was_failing) override;
  void EraseKey(Incarnation queue, const KeyRecord& record) override;

  Lookup FindDeadLetter(Incarnation queue, Sequence sequence, DeadLetter* letter) override;
  Lookup FindDeadLetterHead(Incarnation queue, Sequence sequence, DeadLetterHead* head) override;
  Lookup AwaitDeadLetterHead(Incarnation queue, Sequence sequence, DeadLetterHead* head) override;
  void PutDeadLetter(Incarnation queue, const DeadLetter& letter,
                     const DeadLetterHead& head) override;
  void PutDeadLetterHead(Incarnation queue, Sequence sequence, const DeadLetterHead& head) override;
  void EraseDeadLetter(Incarnation queue, Sequence sequence) override;
  Lookup FindOperation(const OperationName& name, Operation* operation) override;
  void PutOperation(const Operation& operation) override;
  void EraseOperation(const OperationName& name) override;
  void PutCounters(Incarnation queue, const QueueCounters& counters) override;

  // --- Answers to effects ---
  struct Rows {
    std::vector<ScheduleKey> entries;
    bool is_complete = false;
  };
  [[nodiscard]] Rows ReadWindow(const LoadWindow& request) const;
  struct Turns {
    std::vector<Turn> turns;
    bool is_complete = false;
  };
  [[nodiscard]] Turns ReadTurns(const LoadTurns& request);
  [[nodiscard]] std::optional<TaskMachine::Oldest> ReadOldest(const FindOldest& request) const;
  struct Bodies {
    std::vector<Sequence> sequences;
    bool is_complete = false;
  };
  /// Makes the tasks warm.
  [[nodiscard]] Bodies ReadPurged(const FindPurged& request);
  struct Tombstones {
    std::vector<TaskMachine::Tombstone> tombstones;
    bool is_complete = false;
  };
  [[nodiscard]] Tombstones ReadTombstones(const FindTombstones& request) const;

  // --- Cold reads ---
  /// From now on, a record is cold until it is written or loaded.
  void MakeReadsCold() { has_cold_reads_ = true; }
  /// Makes all records cold.
  void EvictAll();
  void Warm(const LoadTasks& request);
  /// Loads the records that were found cold since the last call.
  void WarmColdReads();

  // --- For checks ---
  [[nodiscard]] const std::map<Incarnation, QueueRecords>& queues() const { return queues_; }
  [[nodiscard]] const std::map<QueueName, Time>& reservations() const { return reservations_; }
  [[nodiscard]] const std::map<OperationName, Operation>& operations() const { return operations_; }
  [[nodiscard]] std::size_t tombstone_count() const { return expiry_.size(); }
  /// Grows with every change.
  [[nodiscard]] std::size_t writes() const { return writes_; }
  /// Ends the process if the records or counters of a queue are inconsistent.
  void Check() const;

 private:
  using TaskKey = std::pair<Incarnation, Sequence>;
  using NameKey = std::pair<Incarnation, std::string>;

  QueueRecords& Records(Incarnation queue);
  static void CheckFlows(const QueueRecords& records);

  std::map<Incarnation, QueueRecords> queues_;
  std::map<QueueName, Time> reservations_;
  std::map<OperationName, Operation> operations_;
  std::map<std::tuple<Time, Incarnation, std::string>, Sequence> expiry_;  // with the owner
  std::size_t writes_ = 0;

  bool has_cold_reads_ = false;
  std::set<TaskKey> warm_tasks_;
  std::set<NameKey> warm_names_;  // with absent ones
  std::set<NameKey> warm_flows_;
  std::set<TaskKey> warm_letters_;
  std::set<OperationName> warm_operations_;
  std::set<TaskKey> cold_tasks_;  // found cold
  std::set<NameKey> cold_names_;
  std::set<NameKey> cold_flows_;
  std::set<TaskKey> cold_letters_;
  std::set<OperationName> cold_operations_;
};

}  // namespace sluice::core::testing
