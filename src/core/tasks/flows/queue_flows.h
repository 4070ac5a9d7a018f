// SPDX-License-Identifier: Apache-2.0
#pragma once

// The flows of one queue: finds them, counts their tasks, and moves them between the ledger and
// memory. A flow in memory takes its turns there, and its stored turn only has to be early enough
// for a restart. The exact turn is written when the flow is evicted, so a busy flow causes no
// writes of turns.
//
// Only this class knows that the first flow is special. It is always in memory and uses the queue's
// own schedule and counters, so that a queue with one destination stores nothing for flow control.
// Its tasks and loads have an empty `flow_key`. While the queue ignores keys, the first flow takes
// the tasks of all keys that have none elsewhere, and then has no key of its own.
//
// Threading: one thread. Ownership: a reference to a flow is valid until Evict.

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/functional/function_ref.h"
#include "core/tasks/flows/flow.h"
#include "core/tasks/flows/task_key.h"
#include "core/tasks/types.h"

namespace sluice::core {

struct MachineState;
struct QueueRuntime;

class QueueFlows {
 public:
  /// This object is a member of `queue`, whose settings must be initialized.
  QueueFlows(QueueRuntime& queue, Window empty_window);
  QueueFlows(const QueueFlows&) = delete;
  QueueFlows& operator=(const QueueFlows&) = delete;

  /// After a restart, once the queue has its counters. `record` is from Ledger::PutFirstFlow.
  void Restore(const FlowRecord& record);

  /// Brings a flow into memory if it is stored or its key has a record. Returns false if a record
  /// is cold. Writes nothing, so that a command can call it among its reads.
  [[nodiscard]] bool Load(MachineState& state, std::string_view flow_key);
  /// Null if the flow is not in memory.
  [[nodiscard]] Flow* Find(std::string_view flow_key);
  /// Requires: Load has succeeded for the task's key, or the task is in flight.
  [[nodiscard]] Flow& Of(const TaskBody& task);
  [[nodiscard]] const Flow& Of(const TaskBody& task) const;
  /// The flow of a queue that does not take turns.
  [[nodiscard]] Flow& first() { return first_; }
  [[nodiscard]] const Flow& first() const { return first_; }

  /// As Load, for the flow that a new task with this key would join.
  [[nodiscard]] bool LoadForNewTask(MachineState& state, std::string_view key);
  /// The flow for a new task, or null if it must be added. Requires: LoadForNewTask has succeeded.
  [[nodiscard]] Flow* FlowForNewTask(MachineState& state, const TaskKey& key);
  Flow& Add(MachineState& state, std::string_view key);

  /// Whether all tasks of the flow have its key.
  [[nodiscard]] bool IsAttributed(const Flow& flow) const {
    return !IsFirst(flow) || (first_.record.is_attributed && !first_.record.key.empty());
  }
  /// The tasks in the first flow if it is not. The settings of keys do not apply to them.
  [[nodiscard]] std::uint64_t UnattributedTasks() const {
    return IsAttributed(first_) ? 0 : TaskCount(first_);
  }
  /// The attributed flow of a key, or null. Requires: LoadForNewTask has succeeded.
  [[nodiscard]] Flow* FindByKey(std::string_view key);
  /// The same, but adds a missing one. Requires also: the queue takes turns.
  Flow& Attribute(MachineState& state, std::string_view key);

  /// Whether the first flow may still have an earlier task with the key of `flow`.
  [[nodiscard]] bool MayOvertakeOwnKey(const Flow& flow, Time schedule_time, Time now) const;
  /// The `flow_key` of the flow's tasks and loads.
  [[nodiscard]] std::string FlowKey(const Flow& flow) const;

  [[nodiscard]] std::uint64_t TaskCount(const Flow& flow) const;
  [[nodiscard]] std::uint64_t WaitingTasks(const Flow& flow) const {
    return TaskCount(flow) - flow.in_flight_entries.size();
  }
  // These three also change the queue's count of tasks.
  void TaskAdded(Flow& flow);
  void TaskRemoved(Flow& flow);
  void TasksPurged();

  /// Whether the flow can be evicted. It then needs a turn even without a task to send.
  [[nodiscard]] bool IsEvictable(const Flow& flow) const;
  /// Writes the record of a flow if it has changed.
  void Save(MachineState& state, Flow& flow);
  /// Erases the record of a flow that is empty and evictable.
  void Erase(MachineState& state, Flow& flow);
  void Evict(MachineState& state, Flow& flow);
  /// Removes all flows from the cache, just before the queue itself is removed.
  void Drop(MachineState& state) const;

  /// Requests more entries of the flow's schedule if it has few in memory. UpdateFlow must follow.
  void PrefetchSchedule(MachineState& state, Flow& flow);
  /// Whether Prefetch would request anything.
  [[nodiscard]] bool WantsPrefetch() const;
  /// Requests more of what the queue reads ahead whichever flow is next.
  void Prefetch(MachineState& state);
  /// The current value of QueueCounters::schedule_floor.
  [[nodiscard]] Time ScheduleFloor() const;

  /// Visits the flows in memory.
  void ForEach(absl::FunctionRef<void(Flow&)> visit);
  void ForEach(absl::FunctionRef<void(const Flow&)> visit) const;
  [[nodiscard]] std::size_t cached_count() const { return cached_.size(); }

  /// The number of keys that have tasks or a backoff.
  [[nodiscard]] std::uint64_t ListedCount(Time now) const;
  /// Visits the flows of one page in any order. `records` are what the ledger has for `selection`.
  void ForEachListed(const MachineState& state, const KeySelection& selection,
                     std::vector<StoredKey> records, bool is_complete, Time now,
                     absl::FunctionRef<void(const Flow&)> visit) const;

 private:
  [[nodiscard]] bool IsFirst(const Flow& flow) const { return &flow == &first_; }
  [[nodiscard]] bool IsFirstFree(Time now) const;
  [[nodiscard]] bool IsFirstListed(Time now) const;
  void ReuseFirst(std::string key, Time now);
  void MixIntoFirst(MachineState& state, const std::string& key);
  Flow& Cache(MachineState& state, FlowRecord record);

  QueueRuntime& queue_;
  Flow first_;
  bool first_ignores_key_ = false;  // it got its tasks while the queue ignored keys
  /// The keys of its tasks while it has no key of its own. Unset: they are unknown, or too many.
  std::optional<std::set<std::string>> mixed_keys_;
  absl::btree_map<std::string_view, Flow*> cached_;  // by the key in the record
};

}  // namespace sluice::core
