// SPDX-License-Identifier: Apache-2.0
#include "core/tasks/flows/queue_flows.h"

#include <algorithm>
#include <utility>

#include "core/tasks/flows/flow_limits.h"
#include "core/tasks/flows/stored_flow.h"
#include "core/tasks/keys/key_records.h"
#include "core/tasks/state/state.h"

namespace sluice::core {
namespace {

constexpr std::size_t kFlowWindowRowsMax = 256;
constexpr std::size_t kMixedKeysMax = 256;
constexpr std::size_t kEvictedTroublesMax = 100;
// A receiver that has not responded yet may just be slow, so a few seconds prove nothing.
constexpr Duration kHangingAttemptAgeMin = absl::Seconds(10);

}  // namespace

QueueFlows::QueueFlows(QueueRuntime& queue, Window empty_window)
    : queue_(queue), first_(queue.incarnation(), std::move(empty_window)) {}

void QueueFlows::Restore(const FlowRecord& record) {
  first_.record = record;
  first_.is_changed = true;  // an earlier release has not stored it
  if (TaskCount(first_) > 0) first_.window.StartAt({queue_.counters.schedule_floor, 0});
  // This covers the lines of earlier processes, but none of those that are yet to begin.
  if (queue_.counters.flow_count > 0)
    queue_.turns.stored.StartAt(Turn{{TimeOfLine(queue_.counters.last_ticket), 0}});
}

Flow& QueueFlows::Cache(MachineState& state, FlowRecord record) {
  Flow& flow = state.flow_cache.Add(FlowFromRecord(state, queue_, std::move(record)));
  cached_.emplace(flow.record.key, &flow);
  evicted_troubles_.erase(flow.record.key);
  return flow;
}

bool QueueFlows::Load(MachineState& state, std::string_view flow_key) {
  const QueueCounters& counters = queue_.counters;
  if (!queue_.takes_turns() || Find(flow_key) != nullptr) return true;
  FlowRecord record{.key = std::string(flow_key)};
  KeyRecord key;
  const Lookup of_flow = counters.flow_count == 0
                             ? Lookup::kAbsent
                             : state.ledger.FindFlow(queue_.incarnation(), flow_key, &record);
  const Lookup of_key = counters.key_record_count == 0
                            ? Lookup::kAbsent
                            : state.ledger.FindKey(queue_.incarnation(), flow_key, &key);
  if (of_flow == Lookup::kCold || of_key == Lookup::kCold) return false;
  if (of_flow == Lookup::kAbsent && of_key == Lookup::kAbsent) return true;
  Flow& flow = Cache(state, std::move(record));
  if (of_key == Lookup::kFound) {
    flow.key_record = std::make_unique<KeyRecord>(std::move(key));
    state.flow_cache.Touch(flow);
  }
  if (of_flow == Lookup::kAbsent) return true;
  flow.is_stored = true;
  const ScheduleKey turn = flow.record.turn;
  queue_.turns.WindowOf(turn).Erase(Turn{turn});
  if (HostLine* line = queue_.turns.FindLine(LineNumberOf(turn.time))) {
    line->Add(flow, turn.sequence);
  } else {
    QueueTurns::Set(flow, TurnPlace::FromStored(turn),
                    queue_.turns.ready_queue(PriorityClass::kUntried));
  }
  return true;
}

Flow* QueueFlows::Find(std::string_view flow_key) {
  if (flow_key.empty()) return &first_;
  const auto found = cached_.find(flow_key);
  return found == cached_.end() ? nullptr : found->second;
}

Flow& QueueFlows::Of(const TaskBody& task) {
  Flow* const flow = Find(task.flow_key);
  SLUICE_CHECK(flow != nullptr, "the flow of a live task is not in memory");
  return *flow;
}

const Flow& QueueFlows::Of(const TaskBody& task) const {
  return task.flow_key.empty() ? first_ : *cached_.at(task.flow_key);
}

/// Whether the first flow can take another key without any effect on its present one.
bool QueueFlows::IsFirstFree(Time now) const {
  if (queue_.counters.task_count > 0 || queue_.counters.flow_count > 0) return false;
  if (first_.key_record) return false;
  return first_.record.key.empty() ||
         (first_.attempts.open() == 0 && IdleTime(queue_, first_, now) <= now &&
          queue_.throttle.paused_until() <= now);
}

void QueueFlows::ReuseFirst(std::string key, Time now) {
  first_.record = {.key = std::move(key), .is_attributed = true};
  first_.is_changed = true;
  first_.throttle = {};
  if (first_.attempts.open() == 0) first_.attempts = {};
  if (queue_.allows_flow_control() && !queue_.takes_turns()) {
    queue_.throttle = {};  // it has served as the throttle of the previous key
    queue_.ApplyRate(now);
  }
}

bool QueueFlows::LoadForNewTask(MachineState& state, std::string_view key) {
  return key == first_.record.key || Load(state, key);
}

Flow* QueueFlows::FlowForNewTask(MachineState& state, const TaskKey& key) {
  const Time now = state.now;
  if (TaskCount(first_) == 0 && !std::exchange(first_.record.is_attributed, true))
    first_.is_changed = true;
  if (key.key == first_.record.key) return &first_;
  Flow* const own = Find(key.key);
  if (IsFirstFree(now) && (own == nullptr || !own->key_record)) {
    // Both keys would lose their record of successes.
    const bool is_known = own != nullptr || first_.attempts.HasRecentSuccess(now);
    if (is_known && queue_.uses_flow_control()) return own;
    ReuseFirst(key.key, now);
    return &first_;
  }
  if (!key.is_ignored || (own != nullptr && TaskCount(*own) > 0)) return own;
  // The order and the limits of the first key must not apply to others, nor be lifted by them.
  const bool has_limits = queue_.applies_key_limits() && first_.record.limits != KeyLimits{};
  if ((first_.record.is_ordered || has_limits) && TaskCount(first_) > 0) return own;
  MixIntoFirst(state, key.key);
  return &first_;
}

void QueueFlows::MixIntoFirst(MachineState& state, const std::string& key) {
  StoreKey(state, queue_, first_, std::nullopt);
  if (TaskCount(first_) == 0) mixed_keys_.emplace();
  if (!first_.record.key.empty()) {
    if (TaskCount(first_) > 0) mixed_keys_ = {first_.record.key};
    first_.record.key.clear();
    first_.is_changed = true;
  }
  if (mixed_keys_ && mixed_keys_->insert(key).second && mixed_keys_->size() > kMixedKeysMax)
    mixed_keys_.reset();
}

bool QueueFlows::MayOvertakeOwnKey(const Flow& flow, Time schedule_time, Time now) const {
  if (IsFirst(flow) || !first_.record.key.empty() || TaskCount(first_) == 0) return false;
  if (mixed_keys_ && !mixed_keys_->contains(flow.record.key)) return false;
  // Isolation comes first: an operator may have turned keys on to escape from a bad receiver.
  if (first_.throttle.IsActive(now) || first_.attempts.IsStalled(now)) return false;
  if (flow.record.is_ordered && !first_.in_flight_entries.empty()) return true;
  return WaitingTasks(first_) > 0 && first_.NextTaskTime() <= schedule_time;
}

Flow& QueueFlows::Add(MachineState& state, std::string_view key) {
  return Cache(state, {.key = std::string(key)});
}

Flow* QueueFlows::FindByKey(std::string_view key) {
  if (key != first_.record.key) return Find(key);
  return IsAttributed(first_) ? &first_ : nullptr;
}

Flow& QueueFlows::Attribute(MachineState& state, std::string_view key) {
  if (Flow* const flow = FindByKey(key)) return *flow;
  if (key == first_.record.key) {
    // The first flow may have tasks of other keys, which the settings must not affect.
    first_.record.key.clear();
    first_.is_changed = true;
    mixed_keys_.reset();
    Save(state, first_);
  }
  Flow* const cached = Find(key);
  return cached != nullptr ? *cached : Add(state, key);
}

std::string QueueFlows::FlowKey(const Flow& flow) const {
  return IsFirst(flow) ? std::string() : flow.record.key;
}

std::uint64_t QueueFlows::TaskCount(const Flow& flow) const {
  return IsFirst(flow) ? queue_.counters.task_count - queue_.counters.flow_task_count
                       : flow.record.task_count;
}

void QueueFlows::TaskAdded(Flow& flow) {
  ++queue_.counters.task_count;
  if (IsFirst(flow)) return;
  ++queue_.counters.flow_task_count;
  ++flow.record.task_count;
  flow.is_changed = true;
}

void QueueFlows::TaskRemoved(Flow& flow) {
  --queue_.counters.task_count;
  if (IsFirst(flow)) return;
  --queue_.counters.flow_task_count;
  if (--flow.record.task_count == 0) flow.window.Reset();
  flow.is_changed = true;
}

void QueueFlows::TasksPurged() {
  queue_.counters.task_count = 0;
  queue_.counters.flow_task_count = 0;
  evicted_troubles_.clear();
  ForEach([this](Flow& flow) {
    flow.window.Reset();
    flow.in_flight_entries.clear();
    flow.block.reset();
    flow.earliest_waiting = absl::InfiniteFuture();
    flow.record.task_count = 0;
    if (!IsFirst(flow)) flow.record.purged_through = queue_.queue.purged_through;
  });
}

bool QueueFlows::IsEvictable(const Flow& flow) const {
  return !IsFirst(flow) && flow.attempts.open() == 0;
}

void QueueFlows::Save(MachineState& state, Flow& flow) {
  if (!IsFirst(flow)) {
    state.flow_cache.Touch(flow);
    StoreFlow(state, queue_, flow);
  } else if (std::exchange(flow.is_changed, false)) {
    state.ledger.PutFirstFlow(flow.queue, flow.record);
  }
}

void QueueFlows::Erase(MachineState& state, Flow& flow) {
  QueueTurns::Remove(flow);
  state.flow_cache.Touch(flow);
  EraseStoredFlow(state, queue_, flow);
}

void QueueFlows::Evict(MachineState& state, Flow& flow) {
  if (flow.is_stored) StoreForEviction(state, queue_, flow);
  const std::optional<KeyTrouble> trouble = TroubleOf(flow, state.now);
  if (trouble && evicted_troubles_.size() < kEvictedTroublesMax)
    evicted_troubles_.emplace(flow.record.key, *trouble);
  QueueTurns::Remove(flow);
  cached_.erase(flow.record.key);
  state.flow_cache.Remove(flow);
}

void QueueFlows::Drop(MachineState& state) const {
  for (const auto& [key, flow] : cached_) state.flow_cache.Remove(*flow);
}

void QueueFlows::PrefetchSchedule(MachineState& state, Flow& flow) {
  if (!flow.window.WantsLoad()) return;
  if (!IsFirst(flow) && flow.record.task_count > flow.window.rows_max()) {
    flow.window.Grow(std::min(kFlowWindowRowsMax, state.limits.window_rows_max));
  }
  LoadWindow load{.queue = queue_.incarnation(), .flow_key = FlowKey(flow)};
  flow.window.BeginLoad(&load.after, &load.rows_max);
  state.effects.window_loads.push_back(std::move(load));
}

bool QueueFlows::WantsPrefetch() const {
  return first_.window.WantsLoad() || queue_.turns.stored.WantsLoad();
}

void QueueFlows::Prefetch(MachineState& state) {
  PrefetchSchedule(state, first_);
  if (!queue_.turns.stored.WantsLoad()) return;
  LoadTurns load{.queue = queue_.incarnation()};
  queue_.turns.stored.BeginLoad(&load.after, &load.rows_max);
  state.effects.turn_loads.push_back(std::move(load));
}

Time QueueFlows::ScheduleFloor() const {
  Time floor = absl::InfiniteFuture();
  if (!first_.window.empty()) {
    floor = first_.window.front().time;
  } else if (first_.window.bound().has_value()) {
    floor = first_.window.bound()->time;
  }
  if (!first_.in_flight_entries.empty())
    floor = std::min(floor, first_.in_flight_entries.begin()->time);
  // An empty queue keeps its bound until the next task.
  return floor == absl::InfiniteFuture() ? queue_.counters.schedule_floor : floor;
}

void QueueFlows::ForEach(absl::FunctionRef<void(Flow&)> visit) {
  visit(first_);
  for (const auto& [key, flow] : cached_) visit(*flow);
}

void QueueFlows::ForEach(absl::FunctionRef<void(const Flow&)> visit) const {
  visit(first_);
  for (const auto& [key, flow] : cached_) visit(*flow);
}

std::optional<KeyTrouble> QueueFlows::TroubleOf(const Flow& flow, Time now) const {
  if (TaskCount(flow) == 0 || flow.record.key.empty()) return std::nullopt;
  const std::optional<KeyTrouble> hang =
      flow.attempts.IsStalled(now) && flow.attempts.MeanAge(now) >= kHangingAttemptAgeMin
          ? std::optional(KeyTrouble::kUnresponsive)
          : std::nullopt;
  if (!flow.key_record) return hang;
  if (flow.key_record->is_reported()) return std::nullopt;
  if (flow.settings().is_paused) return KeyTrouble::kPaused;
  if (flow.block && TaskCount(flow) > 1) return KeyTrouble::kBlocked;
  // One failure between successes is routine.
  const bool is_routine =
      flow.attempts.failures_in_row() < 2 && flow.attempts.HasRecentSuccess(now);
  if (flow.key_record->health.failures_since && !is_routine) return KeyTrouble::kErrors;
  return hang;
}

void QueueFlows::ForEachTroubled(
    Time now, absl::FunctionRef<void(KeyTrouble, std::string_view)> visit) const {
  if (queue_.counters.key_record_count == 0 && !queue_.takes_turns()) return;
  std::uint64_t tasks_on_disk = queue_.counters.task_count;
  ForEach([&](const Flow& flow) {
    tasks_on_disk -= TaskCount(flow);
    if (const std::optional<KeyTrouble> trouble = TroubleOf(flow, now))
      visit(*trouble, flow.record.key);
  });
  if (tasks_on_disk == 0) return;
  for (const auto& [key, trouble] : evicted_troubles_) visit(trouble, key);
  const absl::btree_set<Turn>& turns = queue_.turns.stored.entries();
  for (auto at = turns.rbegin(); at != turns.rend() && TurnPlace::FromStored(*at).is_paused();
       ++at) {
    if (!evicted_troubles_.contains(at->key)) visit(KeyTrouble::kPaused, at->key);
  }
}

bool QueueFlows::IsFirstListed(Time now) const {
  return !first_.record.key.empty() && (TaskCount(first_) > 0 || first_.attempts.open() > 0 ||
                                        IdleTime(queue_, first_, now) > now);
}

std::uint64_t QueueFlows::ListedCount(Time now) const {
  return queue_.counters.flow_count + (IsFirstListed(now) ? 1 : 0);
}

void QueueFlows::ForEachListed(const MachineState& state, const KeySelection& selection,
                               std::vector<StoredKey> records, bool is_complete, Time now,
                               absl::FunctionRef<void(const Flow&)> visit) const {
  const std::string& key = first_.record.key;
  const bool is_selected =
      selection.key.empty() ? key > selection.after && (is_complete || key <= records.back().key())
                            : key == selection.key;
  if (is_selected && (IsFirstListed(now) || (selection.has_idle && first_.key_record)))
    visit(first_);
  for (StoredKey& stored : records) {
    if (stored.key() == key) continue;
    if (const auto cached = cached_.find(stored.key()); cached != cached_.end()) {
      const Flow& flow = *cached->second;
      if (flow.is_stored || (selection.has_idle && flow.key_record)) visit(flow);
      continue;
    }
    Flow flow =
        FlowFromRecord(state, queue_, stored.flow.value_or(FlowRecord{.key = stored.key()}));
    flow.line = queue_.turns.FindLine(LineNumberOf(flow.record.turn.time));
    if (stored.record) flow.key_record = std::make_unique<KeyRecord>(*std::move(stored.record));
    visit(flow);
  }
}

}  // namespace sluice::core
