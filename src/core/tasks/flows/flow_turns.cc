// SPDX-License-Identifier: Apache-2.0
#include "core/tasks/flows/flow_turns.h"

#include <algorithm>

#include "core/tasks/flows/flow_limits.h"

namespace sluice::core {
namespace {

// The longest delay of a turn by a Retry-After or by the lowest rate of a key.
constexpr Duration kTurnDelayMax = absl::Minutes(61);
static_assert(kTurnDelayMax > kRetryAfterMax);

void RequestReview(MachineState& state, QueueRuntime& queue) {
  QueueTurns& turns = queue.turns;
  if (!turns.review || turns.is_review_load_open) return;
  turns.is_review_load_open = true;
  state.effects.turn_loads.push_back(
      {.queue = queue.incarnation(),
       .after = turns.review->after,
       .rows_max = std::max<std::size_t>(1, state.limits.purge_rows_max),
       .review = turns.review->ticket_end});
}

void BeginReview(MachineState& state, QueueRuntime& queue, Time from, Time until) {
  std::optional<TurnReview>& review = queue.turns.review;
  if (review) {
    from = std::min(from, review->after.time);
    until = std::max(until, review->until);
  }
  review = {.after = Turn{{from, 0}}, .until = until, .ticket_end = queue.NewTicket()};
  RequestReview(state, queue);
}

void ContinueReview(MachineState& state, QueueRuntime& queue, std::span<const Turn> turns,
                    bool is_complete) {
  std::optional<TurnReview>& review = queue.turns.review;
  for (const Turn& turn : turns) {
    if (turn.time > review->until) return review.reset();
    if (turn.sequence < review->ticket_end) {
      if (!queue.flows.Load(state, turn.key)) return;
      if (Flow* flow = queue.flows.Find(turn.key)) UpdateFlow(state, queue, *flow);
    }
    review->after = turn;
  }
  if (is_complete) review.reset();
}

}  // namespace

Time NextSendTime(const QueueRuntime& queue, const Flow& flow, Time now) {
  if (queue.flows.WaitingTasks(flow) == 0 ||
      flow.attempts.open() >= LimitsOf(queue, flow).concurrency) {
    return absl::InfiniteFuture();
  }
  return std::max(flow.NextTaskTime(), NextPermittedTime(queue, flow, now));
}

void UpdateFlow(MachineState& state, QueueRuntime& queue, Flow& flow) {
  if (!queue.takes_turns()) return queue.flows.Save(state, flow);
  const Time now = state.now;
  Time due = NextSendTime(queue, flow, now);
  const bool must_have_turn = queue.flows.IsEvictable(flow);
  if (must_have_turn && flow.record.task_count == 0) {
    // The last turn of an empty flow erases it.
    due = IdleTime(queue, flow, now);
    if (due <= now) return queue.flows.Erase(state, flow);
  }
  if (due == absl::InfiniteFuture() && !must_have_turn) {
    queue.turns.Set(flow, std::nullopt);
  } else {
    // A flow that can still send keeps its place. A task from the past does not get an earlier one.
    const bool keeps_turn = flow.turn && std::max(flow.turn->time, now) == std::max(due, now);
    queue.turns.Set(flow, keeps_turn ? *flow.turn : queue.NewTurn(std::max(due, now)));
  }
  queue.flows.Save(state, flow);
}

void UseTurn(QueueRuntime& queue, Flow& flow, Time now) {
  queue.turns.Set(flow, std::nullopt);
  std::optional<TokenBucket> bucket = BucketOf(queue, flow, now);
  if (!bucket) return;
  const bool has_token = bucket->TryTake(now);
  SLUICE_CHECK(has_token, "a flow sends before its token is due");
  flow.record.tokens = bucket->level();
  flow.is_changed = true;
}

bool HoldsUnresponsiveFlows(const MachineState& state, const QueueRuntime& queue) {
  return state.attempts.is_reserve_reached() ||
         (queue.uses_flow_control() &&
          IsReserveReached(queue.attempts.open(),
                           queue.queue.config.rate.max_concurrent_dispatches));
}

NextTurn FindNextTurn(const MachineState& state, const QueueRuntime& queue) {
  const QueueTurns& turns = queue.turns;
  if (turns.is_loading_records || queue.loading_front) return {};
  Flow* flow = turns.ready.empty() ? nullptr : turns.ready.begin()->second;
  if (!turns.held.empty() && !HoldsUnresponsiveFlows(state, queue) &&
      (flow == nullptr || turns.held.begin()->first < *flow->turn)) {
    flow = turns.held.begin()->second;
  }
  const TurnWindow& stored = turns.stored;
  if (!stored.empty()) {
    if (flow == nullptr || stored.front() < *flow->turn) return {stored.front().time};
  } else if (stored.bound() && (flow == nullptr || *stored.bound() < *flow->turn)) {
    return {};  // an earlier turn may be on disk
  }
  if (flow == nullptr || (flow->window.empty() && flow->window.is_loading())) return {};
  return {flow->turn->time, flow};
}

void UpdateAllFlows(MachineState& state, QueueRuntime& queue) {
  queue.flows.ForEach([&](Flow& flow) { UpdateFlow(state, queue, flow); });
  if (queue.counters.delayed_flow_count > 0)
    BeginReview(state, queue, state.now, state.now + kTurnDelayMax);
}

void ResetBackoffs(MachineState& state, QueueRuntime& queue) {
  if (!queue.takes_turns()) return;
  queue.turns.backoff_generation = queue.NewTicket();
  queue.flows.ForEach([](Flow& flow) { flow.throttle = {}; });
  UpdateAllFlows(state, queue);
}

void PurgeFlows(MachineState& state, QueueRuntime& queue) {
  queue.flows.TasksPurged();
  queue.flows.ForEach([&](Flow& flow) { UpdateFlow(state, queue, flow); });
  if (queue.counters.flow_count > 0)
    BeginReview(state, queue, absl::InfinitePast(), absl::InfiniteFuture());
}

void TurnsLoaded(MachineState& state, QueueRuntime& queue, const LoadTurns& request,
                 std::span<const Turn> turns, bool is_complete) {
  if (request.review == 0) {
    return queue.turns.stored.Loaded(request.after, turns, is_complete, [&queue](const Turn& turn) {
      return queue.flows.Find(turn.key) != nullptr;
    });
  }
  queue.turns.is_review_load_open = false;
  // A review that has begun again since the request must also see the turns stored in between.
  if (queue.turns.review->ticket_end == request.review)
    ContinueReview(state, queue, turns, is_complete);
  RequestReview(state, queue);
}

}  // namespace sluice::core
