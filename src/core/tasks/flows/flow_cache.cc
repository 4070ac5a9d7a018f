// SPDX-License-Identifier: Apache-2.0
#include "core/tasks/flows/flow_cache.h"

#include <algorithm>
#include <utility>

namespace sluice::core {
namespace {

// Most flows have few tasks. The window of a busy one grows with each load.
constexpr std::size_t kFlowWindowRowsFirst = 16;
// The entries of a flow in the indexes of its queue, and the allocator's overhead.
constexpr std::size_t kFlowOverheadBytes = 256;

/// Marks a flow as recently used, and pins or unpins it.
void Touch(FlowCache& cache, FlowCache::Position flow) {
  std::list<Flow>& from = flow->cached_bytes == 0 ? cache.pinned : cache.evictable;
  const bool is_pinned = flow->attempts.open() > 0 || flow->window.is_loading();
  std::list<Flow>& to = is_pinned ? cache.pinned : cache.evictable;
  to.splice(to.begin(), from, flow);
  cache.evictable_bytes -= flow->cached_bytes;
  flow->cached_bytes = is_pinned ? 0
                                 : sizeof(Flow) + kFlowOverheadBytes + flow->record.key.size() +
                                       2 * sizeof(ScheduleKey) * flow->window.rows_max();
  cache.evictable_bytes += flow->cached_bytes;
}

Flow& Cache(MachineState& state, QueueRuntime& queue, Flow flow) {
  FlowCache& cache = state.flow_cache;
  const auto position = cache.pinned.insert(cache.pinned.begin(), std::move(flow));
  position->position = position;
  queue.flows.cached.emplace(position->record.key, position);
  Touch(cache, position);
  return *position;
}

void Uncache(FlowCache& cache, FlowCache::Position flow) {
  cache.evictable_bytes -= flow->cached_bytes;
  (flow->cached_bytes == 0 ? cache.pinned : cache.evictable).erase(flow);
}

/// Brings `head` up to date. It covers the tasks in flight, which are due again after a crash.
void UpdateHead(Flow& flow) {
  std::optional<ScheduleKey> head = flow.window.empty() ? flow.window.bound() : flow.window.front();
  bool is_exact = !flow.window.empty();
  if (!flow.in_flight_entries.empty() && (!head || *flow.in_flight_entries.begin() <= *head)) {
    head = *flow.in_flight_entries.begin();
    is_exact = true;
  }
  if (!head || (*head == flow.record.head && is_exact == flow.record.is_head_exact)) return;
  flow.record.head = *head;
  flow.record.is_head_exact = is_exact;
  flow.is_changed = true;
}

void EraseStoredTurn(MachineState& state, QueueRuntime& queue, Flow& flow) {
  state.ledger.EraseTurn(flow.queue, flow.record.turn);
  // The window has no turn of a flow in memory, but an open load may return this one.
  queue.flows.stored_turns.Erase(Turn{flow.record.turn});
  if (std::exchange(flow.record.is_delayed, false)) --queue.counters.delayed_flow_count;
}

void StoreTurn(MachineState& state, QueueRuntime& queue, Flow& flow, ScheduleKey turn) {
  if (flow.is_stored) {
    EraseStoredTurn(state, queue, flow);
  } else {
    ++queue.counters.flow_count;
  }
  flow.is_stored = true;
  flow.is_changed = true;
  flow.record.turn = turn;
  state.ledger.PutTurn(flow.queue, turn, flow.record.key);
}

void WriteIfChanged(MachineState& state, Flow& flow) {
  if (std::exchange(flow.is_changed, false)) state.ledger.PutFlow(flow.queue, flow.record);
}

/// Stores what only memory has known so far: the exact turn and the backoff.
void StoreForEviction(MachineState& state, QueueRuntime& queue, Flow& flow) {
  SLUICE_CHECK(flow.turn.has_value(), "a stored flow without open attempts has a turn");
  FlowRecord& record = flow.record;
  if (*flow.turn != record.turn) {
    StoreTurn(state, queue, flow, *flow.turn);
    record.is_delayed =
        record.task_count > 0 && record.turn.time > std::max(state.now, flow.NextTaskTime());
    if (record.is_delayed) ++queue.counters.delayed_flow_count;
  }
  std::optional<StoredBackoff> backoff;
  if (flow.throttle.IsActive(state.now)) {
    backoff = {queue.flows.backoff_generation, flow.throttle.rate_share(),
               flow.throttle.paused_until()};
  }
  if (std::exchange(record.backoff, backoff) != backoff) flow.is_changed = true;
  WriteIfChanged(state, flow);
  queue.flows.stored_turns.Insert(Turn{record.turn, record.key});
}

}  // namespace

Flow* FindFlow(QueueRuntime& queue, std::string_view key) {
  if (key.empty()) return &queue.flows.first;
  const auto found = queue.flows.cached.find(key);
  return found == queue.flows.cached.end() ? nullptr : &*found->second;
}

Flow& FlowOf(QueueRuntime& queue, const TaskBody& task) {
  Flow* const flow = FindFlow(queue, task.flow_key);
  SLUICE_CHECK(flow != nullptr, "the flow of a live task is not in memory");
  return *flow;
}

const Flow& FlowOf(const QueueRuntime& queue, const TaskBody& task) {
  return task.flow_key.empty() ? queue.flows.first : *queue.flows.cached.at(task.flow_key);
}

bool LoadFlow(MachineState& state, QueueRuntime& queue, std::string_view key) {
  if (queue.counters.flow_count == 0 || FindFlow(queue, key) != nullptr) return true;
  FlowRecord record;
  const Lookup lookup = state.ledger.FindFlow(queue.incarnation(), key, &record);
  if (lookup != Lookup::kFound) return lookup == Lookup::kAbsent;
  Flow& flow = Cache(state, queue, FlowFromRecord(state, queue, std::move(record)));
  flow.is_stored = true;
  queue.flows.stored_turns.Erase(Turn{flow.record.turn});
  SetTurn(queue, flow, flow.record.turn);
  return true;
}

Flow& AddFlow(MachineState& state, QueueRuntime& queue, std::string_view key) {
  return Cache(state, queue, FlowFromRecord(state, queue, {.key = std::string(key)}));
}

Flow FlowFromRecord(const MachineState& state, const QueueRuntime& queue, FlowRecord record) {
  const std::size_t rows =
      std::clamp<std::size_t>(state.limits.window_rows_max, 1, kFlowWindowRowsFirst);
  Flow flow(queue.incarnation(), Window(rows, rows / 4));
  if (std::exchange(record.purged_through, queue.queue.purged_through) <
      queue.queue.purged_through) {
    record.task_count = 0;
  }
  if (record.task_count > 0) {
    // The record describes a flow with a single task completely, which saves a scan.
    if (record.task_count > 1 || !record.is_head_exact) flow.window.StartAt(record.head);
    if (record.is_head_exact) flow.window.Insert(record.head);
  }
  if (record.backoff && record.backoff->generation == queue.flows.backoff_generation) {
    flow.throttle = Throttle(record.backoff->rate_share, record.backoff->paused_until);
  }
  flow.record = std::move(record);
  return flow;
}

void SaveFlow(MachineState& state, QueueRuntime& queue, Flow& flow) {
  if (queue.IsFirst(flow)) {
    if (state.CanStoreFlows(queue) && std::exchange(flow.is_changed, false)) {
      state.ledger.PutFirstFlow(flow.queue, flow.record);
    }
    return;
  }
  Touch(state.flow_cache, flow.position);
  UpdateHead(flow);
  const Time latest =
      flow.record.task_count > 0 ? std::max(state.now, flow.record.head.time) : state.now;
  if (!flow.is_stored || flow.record.turn.time > latest || flow.record.is_delayed) {
    const bool is_exact = flow.turn && flow.turn->time <= latest;
    StoreTurn(state, queue, flow, is_exact ? *flow.turn : queue.NewTurn(latest));
  }
  WriteIfChanged(state, flow);
}

void EraseFlow(MachineState& state, QueueRuntime& queue, Flow& flow) {
  SetTurn(queue, flow, std::nullopt);
  Touch(state.flow_cache, flow.position);
  flow.record.tokens.reset();
  if (!std::exchange(flow.is_stored, false)) return;
  EraseStoredTurn(state, queue, flow);
  state.ledger.EraseFlow(flow.queue, flow.record.key);
  --queue.counters.flow_count;
}

void SetTurn(QueueRuntime& queue, Flow& flow, std::optional<ScheduleKey> turn) {
  const bool is_held = !flow.attempts.may_use_reserve();
  if (turn == flow.turn && is_held == flow.is_held) return;
  if (flow.turn) (flow.is_held ? queue.flows.held : queue.flows.ready).erase(*flow.turn);
  flow.turn = turn;
  flow.is_held = is_held;
  if (turn) (is_held ? queue.flows.held : queue.flows.ready).emplace(*turn, &flow);
}

std::optional<Incarnation> QueueOfFlowToEvict(const MachineState& state) {
  if (state.flow_cache.evictable_bytes <= state.limits.flow_cache_bytes) return std::nullopt;
  return state.flow_cache.evictable.back().queue;
}

void EvictFlow(MachineState& state, QueueRuntime& queue) {
  FlowCache& cache = state.flow_cache;
  Flow& flow = cache.evictable.back();
  if (flow.is_stored) StoreForEviction(state, queue, flow);
  SetTurn(queue, flow, std::nullopt);
  queue.flows.cached.erase(flow.record.key);
  Uncache(cache, flow.position);
}

void DropFlows(MachineState& state, const QueueRuntime& queue) {
  for (const auto& [key, flow] : queue.flows.cached) Uncache(state.flow_cache, flow);
}

}  // namespace sluice::core
