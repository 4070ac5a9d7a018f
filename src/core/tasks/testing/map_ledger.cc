// SPDX-License-Identifier: Apache-2.0
#include "core/tasks/testing/map_ledger.h"

#include "sluice/status.h"

namespace sluice::core::testing {

MapLedger::QueueRecords& MapLedger::Records(Incarnation queue) {
  const auto it = queues_.find(queue);
  SLUICE_CHECK(it != queues_.end(), "a change in a queue that is not stored");
  return it->second;
}

Lookup MapLedger::FindTask(Incarnation queue, Sequence sequence, Task* task) {
  const TaskKey key{queue, sequence};
  if (has_cold_reads_ && !warm_tasks_.contains(key)) {
    cold_tasks_.insert(key);
    return Lookup::kCold;
  }
  const QueueRecords& records = Records(queue);
  const auto it = records.tasks.find(sequence);
  if (it == records.tasks.end()) return Lookup::kAbsent;
  *task = it->second;
  return Lookup::kFound;
}

Lookup MapLedger::FindName(Incarnation queue, std::string_view task_id, NameEntry* entry) {
  const NameKey key{queue, std::string(task_id)};
  if (has_cold_reads_ && !warm_names_.contains(key)) {
    cold_names_.insert(key);
    return Lookup::kCold;
  }
  const QueueRecords& records = Records(queue);
  const auto it = records.names.find(task_id);
  if (it == records.names.end()) return Lookup::kAbsent;
  *entry = it->second;
  return Lookup::kFound;
}

void MapLedger::PutQueue(const Queue& queue) {
  ++writes_;
  queues_[queue.incarnation].queue = queue;
}

void MapLedger::EraseQueue(const Queue& queue) {
  ++writes_;
  SLUICE_CHECK(queues_.erase(queue.incarnation) == 1, "erased a queue that is not stored");
}

void MapLedger::PutQueueReservation(const QueueName& name, Time until) {
  ++writes_;
  reservations_[name] = until;
}

void MapLedger::EraseQueueReservation(const QueueName& name) {
  ++writes_;
  SLUICE_CHECK(reservations_.erase(name) == 1, "erased a reservation that is not stored");
}

void MapLedger::PutTask(Incarnation queue, std::shared_ptr<const TaskBody> body) {
  ++writes_;
  QueueRecords& records = Records(queue);
  const Sequence sequence = body->sequence;
  SLUICE_CHECK(records.tasks.empty() || records.tasks.rbegin()->first < sequence,
               "sequences must grow");
  SLUICE_CHECK(records.schedule.insert(ScheduleEntry(*body, body->schedule_time)).second,
               "schedule entry");
  records.schedule_by_flow[body->flow_key].insert(ScheduleEntry(*body, body->schedule_time));
  const TaskProgress progress{.schedule_time = body->schedule_time};
  records.tasks.emplace(sequence, Task{std::move(body), progress});
  if (has_cold_reads_) warm_tasks_.insert({queue, sequence});
}

void MapLedger::PutProgress(Incarnation queue, const Task& before, const TaskProgress& after) {
  ++writes_;
  QueueRecords& records = Records(queue);
  const Sequence sequence = before.body->sequence;
  const auto it = records.tasks.find(sequence);
  SLUICE_CHECK(it != records.tasks.end(), "progress of a task that is not stored");
  SLUICE_CHECK(it->second.progress == before.progress, "progress from a state that is not stored");
  SLUICE_CHECK(
      records.schedule.erase(ScheduleEntry(*before.body, before.progress.schedule_time)) == 1,
      "schedule entry");
  std::set<ScheduleKey>& of_flow = records.schedule_by_flow[before.body->flow_key];
  of_flow.erase(ScheduleEntry(*before.body, before.progress.schedule_time));
  of_flow.insert(ScheduleEntry(*before.body, after.schedule_time));
  it->second.progress = after;
  records.schedule.insert(ScheduleEntry(*before.body, after.schedule_time));
  if (has_cold_reads_) warm_tasks_.insert({queue, sequence});
}

void MapLedger::EraseTask(Incarnation queue, const Task& task) {
  ++writes_;
  QueueRecords& records = Records(queue);
  const Sequence sequence = task.body->sequence;
  const auto it = records.tasks.find(sequence);
  SLUICE_CHECK(it != records.tasks.end(), "erased a task that is not stored");
  SLUICE_CHECK(it->second.progress == task.progress, "erased a state that is not stored");
  SLUICE_CHECK(records.schedule.erase(ScheduleEntry(*task.body, task.progress.schedule_time)) == 1,
               "schedule entry");
  records.schedule_by_flow[task.body->flow_key].erase(
      ScheduleEntry(*task.body, task.progress.schedule_time));
  records.tasks.erase(it);
}

void MapLedger::PutName(Incarnation queue, std::string_view task_id, const NameEntry& entry) {
  ++writes_;
  QueueRecords& records = Records(queue);
  const std::string id(task_id);
  const auto it = records.names.find(id);
  SLUICE_CHECK(it == records.names.end() || !it->second.reserved_until.has_value(),
               "a tombstone was overwritten and stays in the order of expiry");
  records.names.insert_or_assign(id, entry);
  if (entry.reserved_until.has_value()) expiry_[{*entry.reserved_until, queue, id}] = 0;
  warm_names_.insert({queue, id});
}

void MapLedger::PutTombstone(Incarnation queue, std::string_view task_id, Time until,
                             Sequence owner) {
  PutName(queue, task_id, {.reserved_until = until});
  expiry_.at({until, queue, std::string(task_id)}) = owner;
}

Lookup MapLedger::FindTombstoneOwner(Incarnation queue, std::string_view task_id, Time until,
                                     Sequence* owner) {
  *owner = expiry_.at({until, queue, std::string(task_id)});
  return Lookup::kFound;
}

void MapLedger::ForgetTombstoneOwners() {
  for (auto& [tombstone, owner] : expiry_) owner = 0;
}

void MapLedger::EraseName(Incarnation queue, std::string_view task_id, const NameEntry& entry) {
  ++writes_;
  const std::string id(task_id);
  // The entries in the index by expiry outlive their queue.
  if (const auto it = queues_.find(queue); it != queues_.end()) {
    const auto name = it->second.names.find(id);
    SLUICE_CHECK(name != it->second.names.end() && name->second == entry,
                 "erased a name that is not stored like this");
    it->second.names.erase(name);
  }
  if (entry.reserved_until.has_value()) {
    SLUICE_CHECK(expiry_.erase({*entry.reserved_until, queue, id}) == 1, "order of expiry");
  }
}

Lookup MapLedger::FindFlow(Incarnation queue, std::string_view key, FlowRecord* flow) {
  if (const NameKey name(queue, key); has_cold_reads_ && !warm_flows_.contains(name)) {
    cold_flows_.insert(name);
    return Lookup::kCold;
  }
  const auto found = Records(queue).flows.find(key);
  if (found == Records(queue).flows.end()) return Lookup::kAbsent;
  *flow = found->second;
  return Lookup::kFound;
}

void MapLedger::PutFlow(Incarnation queue, const FlowRecord& flow) {
  ++writes_;
  Records(queue).flows[flow.key] = flow;
}

void MapLedger::EraseFlow(Incarnation queue, std::string_view key) {
  ++writes_;
  SLUICE_CHECK(Records(queue).flows.erase(std::string(key)) == 1,
               "erased a flow that is not stored");
}

void MapLedger::PutFirstFlow(Incarnation queue, const FlowRecord& flow) {
  ++writes_;
  Records(queue).first_flow = flow;
}

Lookup MapLedger::FindKey(Incarnation queue, std::string_view key, KeyRecord* record) {
  if (FlowRecord flow; FindFlow(queue, key, &flow) == Lookup::kCold) return Lookup::kCold;
  const auto found = Records(queue).keys.find(key);
  if (found == Records(queue).keys.end()) return Lookup::kAbsent;
  *record = found->second;
  return Lookup::kFound;
}

void MapLedger::PutKey(Incarnation queue, const KeyRecord& record, bool was_failing) {
  ++writes_;
  KeyRecord& stored = Records(queue).keys[record.key];
  SLUICE_CHECK(stored.is_reported() == was_failing, "a key was changed without its record");
  stored = record;
}

void MapLedger::EraseKey(Incarnation queue, const KeyRecord& record) {
  ++writes_;
  SLUICE_CHECK(Records(queue).keys.erase(record.key) == 1, "erased a key that is not stored");
}

void MapLedger::PutDeadLetterHead(Incarnation queue, Sequence sequence,
                                  const DeadLetterHead& head) {
  ++writes_;
  Records(queue).dead_letters.at(sequence).second = head;
}

void MapLedger::PutTurn(Incarnation queue, ScheduleKey turn, std::string_view key) {
  ++writes_;
  SLUICE_CHECK(Records(queue).turns.insert({turn, std::string(key)}).second,
               "a ticket is used twice");
}

void MapLedger::EraseTurn(Incarnation queue, ScheduleKey turn) {
  ++writes_;
  SLUICE_CHECK(Records(queue).turns.erase(Turn{turn}) == 1, "erased a turn that is not stored");
}

Lookup MapLedger::FindDeadLetter(Incarnation queue, Sequence sequence, DeadLetter* letter) {
  const TaskKey key{queue, sequence};
  if (has_cold_reads_ && !warm_letters_.contains(key)) {
    cold_letters_.insert(key);
    return Lookup::kCold;
  }
  const QueueRecords& records = Records(queue);
  const auto it = records.dead_letters.find(sequence);
  if (it == records.dead_letters.end()) return Lookup::kAbsent;
  *letter = it->second.first;
  return Lookup::kFound;
}

Lookup MapLedger::FindDeadLetterHead(Incarnation queue, Sequence sequence, DeadLetterHead* head) {
  if (DeadLetter letter; FindDeadLetter(queue, sequence, &letter) == Lookup::kCold)
    return Lookup::kCold;
  return AwaitDeadLetterHead(queue, sequence, head);
}

Lookup MapLedger::AwaitDeadLetterHead(Incarnation queue, Sequence sequence, DeadLetterHead* head) {
  const QueueRecords& records = Records(queue);
  const auto it = records.dead_letters.find(sequence);
  if (it == records.dead_letters.end()) return Lookup::kAbsent;
  *head = it->second.second;
  return Lookup::kFound;
}

void MapLedger::PutDeadLetter(Incarnation queue, const DeadLetter& letter,
                              const DeadLetterHead& head) {
  ++writes_;
  const Sequence sequence = letter.task.body->sequence;
  SLUICE_CHECK(Records(queue).dead_letters.emplace(sequence, std::pair(letter, head)).second,
               "a task ends once");
  warm_letters_.insert({queue, sequence});
}

void MapLedger::EraseDeadLetter(Incarnation queue, Sequence sequence) {
  ++writes_;
  SLUICE_CHECK(Records(queue).dead_letters.erase(sequence) == 1,
               "erased a dead letter that is not stored");
}

Lookup MapLedger::FindOperation(const OperationName& name, Operation* operation) {
  if (has_cold_reads_ && !warm_operations_.contains(name)) {
    cold_operations_.insert(name);
    return Lookup::kCold;
  }
  const auto it = operations_.find(name);
  if (it == operations_.end()) return Lookup::kAbsent;
  *operation = it->second;
  return Lookup::kFound;
}

void MapLedger::PutOperation(const Operation& operation) {
  ++writes_;
  SLUICE_CHECK(operations_.emplace(operation.name(), operation).second, "an operation is put once");
  warm_operations_.insert(operation.name());
}

void MapLedger::EraseOperation(const OperationName& name) {
  ++writes_;
  SLUICE_CHECK(operations_.erase(name) == 1, "erased an operation that is not stored");
}

void MapLedger::PutCounters(Incarnation queue, const QueueCounters& counters) {
  ++writes_;
  Records(queue).counters = counters;
}

MapLedger::Rows MapLedger::ReadWindow(const LoadWindow& request) const {
  Rows rows;
  const auto queue = queues_.find(request.queue);
  if (queue == queues_.end()) return Rows{.is_complete = true};
  const auto flow = queue->second.schedule_by_flow.find(request.flow_key);
  if (flow == queue->second.schedule_by_flow.end()) return Rows{.is_complete = true};
  const std::set<ScheduleKey>& schedule = flow->second;
  auto it = schedule.upper_bound(request.after);
  for (; it != schedule.end() && rows.entries.size() < request.rows_max; ++it) {
    rows.entries.push_back(*it);
  }
  rows.is_complete = it == schedule.end();
  return rows;
}

MapLedger::Turns MapLedger::ReadTurns(const LoadTurns& request) {
  if (!queues_.contains(request.queue)) return {.is_complete = true};
  const std::set<Turn>& turns = Records(request.queue).turns;
  Turns found;
  auto it = turns.upper_bound(request.after);
  const auto end = request.line == 0
                       ? turns.end()
                       : turns.lower_bound(Turn{{request.after.time + absl::Microseconds(1), 0}});
  for (; it != end && found.turns.size() < request.rows_max; ++it) {
    found.turns.push_back(*it);
    if (request.rescan != 0) warm_flows_.insert({request.queue, it->key});
  }
  found.is_complete = it == end;
  return found;
}

std::optional<TaskMachine::Oldest> MapLedger::ReadOldest(const FindOldest& request) const {
  const auto queue = queues_.find(request.queue);
  if (queue == queues_.end()) return std::nullopt;
  const auto it = queue->second.tasks.lower_bound(request.from);
  if (it == queue->second.tasks.end()) return std::nullopt;
  return TaskMachine::Oldest{it->first, it->second.body->create_time};
}

MapLedger::Bodies MapLedger::ReadPurged(const FindPurged& request) {
  Bodies bodies;
  const auto queue = queues_.find(request.queue);
  if (queue == queues_.end()) return Bodies{.is_complete = true};
  const std::map<Sequence, Task>& tasks = queue->second.tasks;
  auto it = tasks.lower_bound(request.from);
  for (; it != tasks.end() && it->first <= request.through; ++it) {
    if (bodies.sequences.size() == request.rows_max) return bodies;
    bodies.sequences.push_back(it->first);
    warm_tasks_.insert({request.queue, it->first});
  }
  bodies.is_complete = true;
  return bodies;
}

MapLedger::Tombstones MapLedger::ReadTombstones(const FindTombstones& request) const {
  Tombstones found;
  for (auto it = expiry_.lower_bound({request.from, 0, ""}); it != expiry_.end(); ++it) {
    const auto& [until, queue, id] = it->first;
    if (until > request.until) break;
    if (found.tombstones.size() == request.rows_max) return found;
    found.tombstones.push_back({queue, id, until});
  }
  found.is_complete = true;
  return found;
}

void MapLedger::EvictAll() {
  warm_tasks_.clear();
  warm_names_.clear();
  warm_flows_.clear();
  warm_letters_.clear();
  warm_operations_.clear();
}

void MapLedger::Warm(const LoadTasks& request) {
  for (const std::string& key : request.flow_keys) warm_flows_.insert({request.queue, key});
  for (const Sequence sequence : request.sequences) warm_tasks_.insert({request.queue, sequence});
}

void MapLedger::WarmColdReads() {
  warm_flows_.merge(std::exchange(cold_flows_, {}));
  warm_tasks_.merge(cold_tasks_);
  warm_names_.merge(cold_names_);
  cold_tasks_.clear();
  warm_letters_.merge(cold_letters_);
  cold_names_.clear();
  cold_letters_.clear();
  warm_operations_.merge(cold_operations_);
  cold_operations_.clear();
}

void MapLedger::CheckFlows(const QueueRecords& records) {
  QueueCounters keys;
  for (const auto& [key, record] : records.keys) {
    if (!record.settings.empty()) ++keys.configured_key_count;
    if (record.is_reported()) ++keys.failing_key_count;
    SLUICE_CHECK(
        !record.settings.empty() || key == records.first_flow.key || records.flows.contains(key),
        "nothing will ever erase the health of a key");
  }
  SLUICE_CHECK(records.counters.key_record_count == records.keys.size() &&
                   records.counters.configured_key_count == keys.configured_key_count &&
                   records.counters.failing_key_count == keys.failing_key_count,
               "the counters of keys are wrong");
  std::map<std::string_view, std::uint64_t> live;
  std::uint64_t tasks = 0;
  for (const ScheduleKey& entry : records.schedule) {
    const std::string& key = records.tasks.at(entry.sequence).body->flow_key;
    if (key.empty() || entry.sequence <= records.queue.purged_through) continue;
    ++tasks;
    if (++live[key] > 1) continue;
    const FlowRecord& flow = records.flows.at(key);
    SLUICE_CHECK(flow.is_head_exact ? flow.head == entry : flow.head < entry,
                 "the head of a flow is wrong");
  }
  std::uint64_t delayed = 0;
  for (const auto& [key, flow] : records.flows) {
    const bool is_purged = flow.purged_through < records.queue.purged_through;
    SLUICE_CHECK((is_purged ? 0 : flow.task_count) == live[key],
                 "the task count of a flow is wrong");
    const auto turn = records.turns.find(Turn{flow.turn});
    SLUICE_CHECK(turn != records.turns.end() && turn->key == key, "a flow has no turn");
    SLUICE_CHECK(flow.turn.sequence <= records.counters.last_ticket,
                 "a ticket could be issued again");
    SLUICE_CHECK(key != records.first_flow.key, "a key has two flows");
    if (flow.is_delayed) ++delayed;
  }
  const QueueCounters& counters = records.counters;
  SLUICE_CHECK(records.turns.size() == records.flows.size(), "a turn has no flow");
  SLUICE_CHECK(counters.flow_count == records.flows.size() && counters.flow_task_count == tasks &&
                   counters.delayed_flow_count == delayed,
               "the counters of flows are wrong");
}

void MapLedger::Check() const {
  for (const auto& [incarnation, records] : queues_) {
    const QueueCounters& counters = records.counters;
    std::size_t live = 0;
    SLUICE_CHECK(records.tasks.size() == records.schedule.size(), "one schedule entry a task");
    for (const auto& [sequence, task] : records.tasks) {
      const Time scheduled = ScheduleEntry(*task.body, task.progress.schedule_time).time;
      SLUICE_CHECK(sequence >= counters.body_floor, "a body lies below the floor");
      SLUICE_CHECK(records.schedule.contains({scheduled, sequence}), "schedule entry");
      if (!task.body->is_generated_id) {
        SLUICE_CHECK(records.names.contains(task.body->task_id), "a named task without a name");
      }
      if (sequence <= records.queue.purged_through) continue;
      ++live;
      SLUICE_CHECK(!task.body->flow_key.empty() || scheduled >= counters.schedule_floor,
                   "a schedule entry lies below the floor");
    }
    SLUICE_CHECK(counters.task_count == live, "task_count is wrong");
    CheckFlows(records);
  }
  // The harness knows the tombstone floor, and checks it.
}

}  // namespace sluice::core::testing
