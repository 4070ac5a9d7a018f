// SPDX-License-Identifier: Apache-2.0
#include "core/tasks/flows/flow_turns.h"

#include <algorithm>
#include <array>
#include <limits>
#include <memory>
#include <optional>
#include <utility>

#include "core/tasks/flows/admission.h"
#include "core/tasks/flows/flow_limits.h"
#include "core/tasks/keys/key_records.h"

namespace sluice::core {
namespace {

// The longest delay of a turn by a Retry-After or by the lowest rate of a key.
constexpr Duration kTurnDelayMax = absl::Minutes(61);
static_assert(kTurnDelayMax > kRetryAfterMax);

// What an attempt of each class costs in virtual time. Classes that all have due tasks share the
// rate as 40 : 16 : 12 : 3 : 1, so that the prompt class gets more than half.
constexpr std::array<std::uint64_t, kPriorityClassCount> kClassCosts = {6, 15, 20, 80, 240};
/// A flow has a backlog if its next task has been due for this long.
constexpr Duration kBacklogDelay = absl::Seconds(2);
/// A key's last dead letter may go while its flow is on disk. A turn then erases its health.
constexpr Duration kDeadLetterCheckInterval = absl::Hours(1);

PriorityClass ClassFor(const QueueRuntime& queue, const Flow& flow, Time now) {
  if (!queue.uses_flow_control()) return PriorityClass::kPrompt;
  const Responsiveness& attempts = flow.attempts;
  if (attempts.IsFailing(now)) return PriorityClass::kFailing;
  if (!attempts.IsResponding(now))
    return attempts.owes_response() ? PriorityClass::kHeld : PriorityClass::kUntried;
  if (attempts.keeps_failing()) return PriorityClass::kUntried;
  const bool is_late = !flow.record.is_ordered && flow.NextTaskTime() + kBacklogDelay < now;
  return is_late || !queue.capacity.HasFewUnanswered(attempts) ? PriorityClass::kBacklog
                                                               : PriorityClass::kPrompt;
}

/// Returns whether the flow has a task to send, and is below its concurrency limit.
bool HasTaskAndSlot(const QueueRuntime& queue, const Flow& flow) {
  return queue.flows.WaitingTasks(flow) > 0 && !IsAtConcurrencyLimit(queue, flow);
}

/// Returns the place of a flow that can send at `due`. A flow that can still send keeps its place,
/// and a task from the past does not give it an earlier one.
TurnPlace PlaceFor(QueueRuntime& queue, const Flow& flow, Time due, Time now) {
  if (flow.admission_wait != AdmissionWait::kNone && due <= now)
    return TurnPlace::Front(0, flow.turn->ticket());
  const bool keeps_turn = flow.turn && !flow.turn->is_paused() &&
                          std::max(flow.turn->due_time(), now) == std::max(due, now);
  return keeps_turn ? *flow.turn : queue.NewTurn(std::max(due, now));
}

/// Returns nothing if the class has no turn, or waits for a load.
std::optional<NextTurn> FirstTurnOf(const QueueTurns& turns, PriorityClass priority) {
  const TurnQueue& turn_queue = turns.ready_queue(priority);
  Flow* const flow = turn_queue.empty() ? nullptr : turn_queue.begin()->second;
  Time earliest = absl::InfinitePast();
  if (priority == PriorityClass::kUntried) {
    if (turns.is_loading_records) return std::nullopt;
    earliest = turns.untried_paused_until;
    const TurnWindow& stored = turns.stored;
    if (!stored.empty()) {
      if (flow == nullptr || stored.front() < flow->turn->ToStored())
        return NextTurn{std::max(earliest, TurnPlace::FromStored(stored.front()).due_time())};
    } else if (stored.bound() && (flow == nullptr || *stored.bound() < flow->turn->ToStored())) {
      return std::nullopt;  // an earlier turn may be on disk
    }
  }
  if (flow == nullptr || (flow->window.empty() && flow->window.is_loading())) return std::nullopt;
  return NextTurn{std::max(earliest, flow->turn->due_time()), flow};
}

void RequestRescan(MachineState& state, QueueRuntime& queue) {
  QueueTurns& turns = queue.turns;
  if (!turns.rescan || turns.is_rescan_load_open) return;
  turns.is_rescan_load_open = true;
  state.effects.turn_loads.push_back(
      {.queue = queue.incarnation(),
       .after = turns.rescan->after,
       .rows_max = std::max<std::size_t>(1, state.limits.purge_rows_max),
       .rescan = turns.rescan->ticket_end});
}

void BeginRescan(MachineState& state, QueueRuntime& queue, Time from, Time until) {
  std::optional<TurnRescan>& rescan = queue.turns.rescan;
  if (rescan) {
    from = std::min(from, rescan->after.time);
    until = std::max(until, rescan->until);
  }
  rescan = {.after = Turn{{from, 0}}, .until = until, .ticket_end = queue.NewTicket()};
  RequestRescan(state, queue);
}

void ContinueRescan(MachineState& state, QueueRuntime& queue, std::span<const Turn> turns,
                    bool is_complete) {
  std::optional<TurnRescan>& rescan = queue.turns.rescan;
  for (const Turn& turn : turns) {
    if (turn.time > rescan->until) return rescan.reset();
    if (turn.sequence < rescan->ticket_end) {
      if (!queue.flows.Load(state, turn.key)) return;
      if (Flow* flow = queue.flows.Find(turn.key)) UpdateFlow(state, queue, *flow);
    }
    rescan->after = turn;
  }
  if (is_complete) rescan.reset();
}

}  // namespace

Time NextSendTime(const QueueRuntime& queue, const Flow& flow, Time now) {
  if (!HasTaskAndSlot(queue, flow) || flow.settings().is_paused) return absl::InfiniteFuture();
  return std::max(flow.NextTaskTime(), NextPermittedTime(queue, flow, now));
}

void UpdateFlow(MachineState& state, QueueRuntime& queue, Flow& flow) {
  EraseKeyRecordIfUnused(state, queue, flow);
  if (!queue.takes_turns()) return queue.flows.Save(state, flow);
  const Time now = state.now;
  Time due = NextSendTime(queue, flow, now);
  const bool must_have_turn = queue.flows.IsEvictable(flow);
  if (must_have_turn && flow.record.task_count == 0) {
    // The last turn of an empty flow erases it.
    due = IdleTime(queue, flow, now);
    if (due <= now && IsKeptForDeadLetters(state, queue, flow))
      due = now + kDeadLetterCheckInterval;
    if (due <= now) return queue.flows.Erase(state, flow);
  }
  if (flow.settings().is_paused && HasTaskAndSlot(queue, flow)) {
    const bool was_paused = flow.turn && flow.turn->is_paused();
    QueueTurns::Set(flow, was_paused ? *flow.turn : TurnPlace::Paused(queue.NewTicket()),
                    queue.turns.ready_queue(ClassFor(queue, flow, now)));
  } else if (due == absl::InfiniteFuture() && !must_have_turn) {
    queue.turns.Remove(flow);
  } else {
    QueueTurns::Set(flow, PlaceFor(queue, flow, due, now),
                    queue.turns.ready_queue(ClassFor(queue, flow, now)));
  }
  queue.flows.Save(state, flow);
}

void UseTurn(QueueRuntime& queue, Flow& flow, Time now) {
  QueueTurns& turns = queue.turns;
  const auto priority = static_cast<std::size_t>(*turns.ClassOf(flow));
  turns.virtual_time = std::max(turns.virtual_time, turns.classes[priority].next_start);
  turns.classes[priority].next_start = turns.virtual_time + kClassCosts[priority];
  turns.Remove(flow);
  std::optional<TokenBucket> bucket = BucketOf(queue, flow, now);
  if (!bucket) return;
  const bool has_token = bucket->TryTake(now);
  SLUICE_CHECK(has_token, "a flow sends before its token is due");
  flow.record.tokens = bucket->level();
  flow.is_changed = true;
}

void NoteBlock(Flow& flow, const Task& task) {
  if (!task.body->is_ordered || !task.progress.first_dispatch_time || flow.block) return;
  // RunTask may have sent a later task.
  if (!flow.window.empty() && flow.window.front().sequence < task.body->sequence) return;
  flow.block =
      std::make_unique<KeyBlock>(KeyBlock{task.body->task_id, *task.progress.first_dispatch_time});
}

void LookForDueTask(MachineState& state, Flow& flow) {
  std::size_t left = std::max<std::size_t>(1, state.limits.prefetch_rows_max);
  for (const ScheduleKey& entry : flow.window.entries()) {
    if (left-- == 0 || flow.earliest_waiting <= state.now) return;
    if (Task task; state.ledger.FindTask(flow.queue, entry.sequence, &task) == Lookup::kFound)
      flow.earliest_waiting = std::min(flow.earliest_waiting, task.progress.schedule_time);
  }
}

void RenewEarliestWaiting(MachineState& state, const QueueRuntime& queue, Flow& flow) {
  if (!flow.record.is_ordered) return;
  const Time before = std::exchange(flow.earliest_waiting, absl::InfiniteFuture());
  if (queue.flows.WaitingTasks(flow) == 0) return;
  LookForDueTask(state, flow);
  // Until the next task has been read from disk, the previous one is the best estimate.
  if (flow.earliest_waiting == absl::InfiniteFuture()) flow.earliest_waiting = before;
}

bool IsClassOpen(const Capacities& capacities, PriorityClass priority) {
  if (priority == PriorityClass::kHeld) return !capacities.is_reserve_reached();
  return priority == PriorityClass::kPrompt || priority == PriorityClass::kBacklog ||
         capacities.AllowProbe();
}

NextTurn FindNextTurn(const MachineState& state, const QueueRuntime& queue) {
  if (queue.loading_front) return {};
  const QueueTurns& turns = queue.turns;
  const Capacities capacities = CapacitiesOf(state, queue);
  NextTurn next;
  std::pair best(absl::InfiniteFuture(), std::numeric_limits<std::uint64_t>::max());
  for (std::size_t index = 0; index < kPriorityClassCount; ++index) {
    const std::optional<NextTurn> first = FirstTurnOf(turns, static_cast<PriorityClass>(index));
    if (!first) continue;
    const std::pair rank(std::max(first->time, state.now),
                         std::max(turns.classes[index].next_start, turns.virtual_time));
    if (rank < best && IsClassOpen(capacities, static_cast<PriorityClass>(index))) {
      best = rank;
      next = *first;
    }
  }
  return next;
}

void UpdateAllFlows(MachineState& state, QueueRuntime& queue) {
  queue.flows.ForEach([&](Flow& flow) { UpdateFlow(state, queue, flow); });
  if (queue.counters.delayed_flow_count > 0)
    BeginRescan(state, queue, state.now, state.now + kTurnDelayMax);
}

void RecallDeferredFlows(MachineState& state, QueueRuntime& queue, Destination& destination) {
  // This visits all flows, so a host that keeps failing again must not cause it each time.
  QueueTurns& turns = queue.turns;
  if (!destination.has_deferred || state.now < turns.deferred_recalled_at + kDeferral) return;
  destination.has_deferred = false;
  turns.deferred_recalled_at = state.now;
  turns.last_deferred = absl::InfinitePast();
  UpdateAllFlows(state, queue);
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
  if (queue.counters.flow_count == 0) return;
  // New tasks must not wait until the rescan has erased all earlier turns.
  queue.turns.stored.StartAt(Turn{{state.now, 0}});
  BeginRescan(state, queue, absl::InfinitePast(), absl::InfiniteFuture());
}

void ResumePurgeOfFlows(MachineState& state, QueueRuntime& queue) {
  if (queue.queue.purge_time && queue.counters.flow_count > 0)
    BeginRescan(state, queue, absl::InfinitePast(), *queue.queue.purge_time);
}

void TurnsLoaded(MachineState& state, QueueRuntime& queue, const LoadTurns& request,
                 std::span<const Turn> turns, bool is_complete) {
  if (request.rescan == 0) {
    return queue.turns.stored.Loaded(request.after, turns, is_complete, [&queue](const Turn& turn) {
      return queue.flows.Find(turn.key) != nullptr;
    });
  }
  queue.turns.is_rescan_load_open = false;
  // A rescan that has begun again since the request must also see the turns stored in between.
  if (queue.turns.rescan->ticket_end == request.rescan)
    ContinueRescan(state, queue, turns, is_complete);
  RequestRescan(state, queue);
}

}  // namespace sluice::core
