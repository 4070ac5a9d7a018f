// SPDX-License-Identifier: Apache-2.0
#include "core/tasks/flows/stored_flow.h"

#include <algorithm>
#include <optional>
#include <utility>

namespace sluice::core {
namespace {

// Most flows have few tasks. The window of a busy one grows with each load.
constexpr std::size_t kFlowWindowRowsFirst = 16;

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
  queue.turns.WindowOf(flow.record.turn).Erase(Turn{flow.record.turn});
  if (std::exchange(flow.record.is_delayed, false)) --queue.counters.delayed_flow_count;
}

void StoreTurn(MachineState& state, QueueRuntime& queue, Flow& flow, const TurnPlace& turn) {
  if (flow.is_stored) {
    EraseStoredTurn(state, queue, flow);
  } else {
    ++queue.counters.flow_count;
  }
  flow.is_stored = true;
  flow.is_changed = true;
  flow.record.turn = turn.ToStored();
  state.ledger.PutTurn(flow.queue, flow.record.turn, flow.record.key);
}

void WriteIfChanged(MachineState& state, Flow& flow) {
  if (std::exchange(flow.is_changed, false)) state.ledger.PutFlow(flow.queue, flow.record);
}

}  // namespace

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
  if (record.backoff && record.backoff->generation == queue.turns.backoff_generation) {
    flow.throttle = Throttle(record.backoff->rate_share, record.backoff->paused_until);
  }
  flow.record = std::move(record);
  return flow;
}

void StoreFlow(MachineState& state, QueueRuntime& queue, Flow& flow) {
  UpdateHead(flow);
  const Time latest =
      flow.record.task_count > 0 ? std::max(state.now, flow.record.head.time) : state.now;
  const Time stored = flow.record.turn.time;
  // After a restart, the flow must not find itself in a line that it has left.
  const bool has_left_line =
      LineNumberOf(stored) != 0 && flow.turn && flow.turn->due_time() != stored;
  if (!flow.is_stored || stored > latest || flow.record.is_delayed || has_left_line) {
    const bool is_exact = flow.turn && flow.turn->due_time() <= latest;
    StoreTurn(state, queue, flow, is_exact ? *flow.turn : queue.NewTurn(latest));
  }
  WriteIfChanged(state, flow);
}

void StoreForEviction(MachineState& state, QueueRuntime& queue, Flow& flow) {
  SLUICE_CHECK(flow.turn.has_value(), "a stored flow without open attempts has a turn");
  FlowRecord& record = flow.record;
  if (flow.turn->ToStored() != record.turn) {
    StoreTurn(state, queue, flow, *flow.turn);
    record.is_delayed = record.task_count > 0 && !flow.turn->is_paused() &&
                        flow.turn->due_time() > std::max(state.now, flow.NextTaskTime());
    if (record.is_delayed) ++queue.counters.delayed_flow_count;
  }
  std::optional<StoredBackoff> backoff;
  if (flow.throttle.IsActive(state.now)) {
    backoff = {queue.turns.backoff_generation, flow.throttle.rate_share(),
               flow.throttle.paused_until()};
  }
  if (std::exchange(record.backoff, backoff) != backoff) flow.is_changed = true;
  WriteIfChanged(state, flow);
  queue.turns.WindowOf(record.turn).Insert(Turn{record.turn, record.key});
}

void EraseStoredFlow(MachineState& state, QueueRuntime& queue, Flow& flow) {
  flow.record.tokens.reset();
  if (!std::exchange(flow.is_stored, false)) return;
  EraseStoredTurn(state, queue, flow);
  state.ledger.EraseFlow(flow.queue, flow.record.key);
  --queue.counters.flow_count;
}

}  // namespace sluice::core
