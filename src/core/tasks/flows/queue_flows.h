// SPDX-License-Identifier: Apache-2.0
#pragma once

// The flows of one queue. A flow is the tasks of one key, and its turn is its place in line
// (flow.h). This class finds the flows, counts their tasks, and moves them between the ledger and
// memory. A flow's exact turn is stored only when the flow is evicted, so a busy flow causes no
// writes of turns. Until then, the stored turn may be too early, which is harmless after a restart.
//
// Every queue begins with one flow, called the first flow, which is special. It is always in memory
// and uses the queue's own schedule and counters, so that a queue with one destination stores no
// turns and no separate schedule. Its tasks and loads have an empty `flow_key`. While the queue
// ignores keys, a new task joins the first flow unless its key has tasks in another flow. The first
// flow then mixes several keys, and has no key of its own.
//
// This class hides how the first flow is stored and counted, but not that it exists. Until
// QueueRuntime::takes_turns() is true, the first flow is the only one, and callers use first()
// directly and skip the turns. The commands on keys also use first(), because its tasks may belong
// to several keys.
//
// Threading: one thread. Ownership: a reference to a flow is valid until Evict.

#include <cstdint>
#include <functional>
#include <map>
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

  /// Restores the first flow after a restart, from the record that Ledger::PutFirstFlow has stored.
  /// Requires: the queue's counters have been restored.
  void Restore(const FlowRecord& record);

  /// Brings a flow into memory if it is stored or its key has a record. Returns false if a record
  /// must first be read from disk. It writes nothing, so a command may call it before it has
  /// finished its other reads (see ledger.h).
  [[nodiscard]] bool Load(MachineState& state, std::string_view flow_key);
  /// Returns the flow, or null if it is not in memory.
  [[nodiscard]] Flow* Find(std::string_view flow_key);
  /// Requires: Load has succeeded for the task's key, or the task is in flight.
  [[nodiscard]] Flow& Of(const TaskBody& task);
  [[nodiscard]] const Flow& Of(const TaskBody& task) const;
  /// Returns the first flow. It is the queue's only flow until QueueRuntime::takes_turns() is true.
  [[nodiscard]] Flow& first() { return first_; }
  [[nodiscard]] const Flow& first() const { return first_; }

  /// Loads the flow that a new task with this key would join. Like Load, it returns false if a
  /// record must first be read from disk.
  [[nodiscard]] bool LoadForNewTask(MachineState& state, std::string_view key);
  /// Returns the flow that a new task joins, or null if the caller must Add one. This may give the
  /// first flow a new key, or take its key away.
  /// Requires: LoadForNewTask has succeeded.
  [[nodiscard]] Flow* FlowForNewTask(MachineState& state, const TaskKey& key);
  Flow& Add(MachineState& state, std::string_view key);

  /// Returns whether the flow is "attributed", which means that all of its tasks are known to have
  /// the flow's key. Only the first flow can be unattributed, because only it can hold the tasks of
  /// several keys.
  [[nodiscard]] bool IsAttributed(const Flow& flow) const {
    return !IsFirst(flow) || (first_.record.is_attributed && !first_.record.key.empty());
  }
  /// Returns the number of tasks whose key is not known. These are all tasks of the first flow,
  /// unless that flow is attributed. The settings of keys do not apply to these tasks.
  [[nodiscard]] std::uint64_t UnattributedTasks() const {
    return IsAttributed(first_) ? 0 : TaskCount(first_);
  }
  /// Returns the flow that holds only this key's tasks (see IsAttributed), or null.
  /// Requires: LoadForNewTask has succeeded.
  [[nodiscard]] Flow* FindByKey(std::string_view key);
  /// Returns the flow that holds only this key's tasks, and adds one if there is none. The key's
  /// settings can be applied to that flow without affecting other keys.
  /// Requires: LoadForNewTask has succeeded, and QueueRuntime::takes_turns() is true.
  Flow& Attribute(MachineState& state, std::string_view key);

  /// Returns whether `flow` must wait because the first flow may still have an earlier task with
  /// the same key. It need not wait if the first flow is throttled or its requests hang, because
  /// isolating keys from a bad receiver matters more than their order.
  [[nodiscard]] bool MayOvertakeOwnKey(const Flow& flow, Time schedule_time, Time now) const;
  /// Returns the `flow_key` of the flow's tasks and loads, which is empty for the first flow.
  [[nodiscard]] std::string FlowKey(const Flow& flow) const;

  [[nodiscard]] std::uint64_t TaskCount(const Flow& flow) const;
  [[nodiscard]] std::uint64_t WaitingTasks(const Flow& flow) const {
    return TaskCount(flow) - flow.in_flight_entries.size();
  }
  // The next three functions also change the queue's count of tasks.
  void TaskAdded(Flow& flow);
  void TaskRemoved(Flow& flow);
  void TasksPurged();

  /// Returns whether the flow can be evicted. An evictable flow needs a turn even if it has no task
  /// to send, because only a turn makes the scheduler load it again.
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
  /// Returns whether Prefetch would request anything.
  [[nodiscard]] bool WantsPrefetch() const;
  /// Requests more of the first flow's schedule and of the stored turns, if few are in memory.
  void Prefetch(MachineState& state);
  /// Computes a lower bound for the schedule times of the first flow's tasks, for
  /// QueueCounters::schedule_floor.
  [[nodiscard]] Time ScheduleFloor() const;

  /// Visits the flows in memory.
  void ForEach(absl::FunctionRef<void(Flow&)> visit);
  void ForEach(absl::FunctionRef<void(const Flow&)> visit) const;
  [[nodiscard]] std::size_t cached_count() const { return cached_.size(); }

  /// Visits the keys that have tasks and a trouble. Of the keys on disk, it knows some that this
  /// process has evicted, and the paused ones whose turns it has read.
  void ForEachTroubled(Time now, absl::FunctionRef<void(KeyTrouble, std::string_view)> visit) const;

  /// Returns the number of keys that have tasks or a backoff.
  [[nodiscard]] std::uint64_t ListedCount(Time now) const;
  /// Visits the flows that belong on one page of a listing of keys, in any order. `records` are the
  /// stored records of the keys that `selection` selects.
  void ForEachListed(const MachineState& state, const KeySelection& selection,
                     std::vector<StoredKey> records, bool is_complete, Time now,
                     absl::FunctionRef<void(const Flow&)> visit) const;

 private:
  [[nodiscard]] bool IsFirst(const Flow& flow) const { return &flow == &first_; }
  [[nodiscard]] bool IsFirstFree(Time now) const;
  [[nodiscard]] bool IsFirstListed(Time now) const;
  [[nodiscard]] std::optional<KeyTrouble> TroubleOf(const Flow& flow, Time now) const;
  void ReuseFirst(std::string key, Time now);
  void MixIntoFirst(MachineState& state, const std::string& key);
  Flow& Cache(MachineState& state, FlowRecord record);

  QueueRuntime& queue_;
  Flow first_;
  /// The keys of the first flow's tasks, while that flow has no key of its own. It is unset if the
  /// keys are unknown or too many.
  std::optional<std::set<std::string>> mixed_keys_;
  absl::btree_map<std::string_view, Flow*> cached_;  // by the key in the record
  /// Some of the keys that had a trouble when they were evicted, so that many healthy keys cannot
  /// push them out of sight.
  std::map<std::string, KeyTrouble, std::less<>> evicted_troubles_;
};

}  // namespace sluice::core
