// SPDX-License-Identifier: Apache-2.0
#include "core/tasks/dispatch.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "core/tasks/dead_letters.h"
#include "core/tasks/expiry.h"
#include "core/tasks/lifecycle.h"
#include "core/tasks/operation_commands.h"
#include "core/tasks/retry.h"

namespace sluice::core {

namespace {

// Bounds the work of one call, so that commands and outcomes do not wait long.
constexpr int kDispatchesPerAdvance = 512;

// Bodies that are due within this time are loaded together with the first one.
constexpr Duration kPrefetchAhead = absl::Seconds(1);

/// When the queue may send its next task; the server's capacity is not considered.
Time NextDispatch(const QueueRuntime& queue) {
  if (queue.queue.state != QueueState::kRunning || queue.window.empty()) {
    return absl::InfiniteFuture();
  }
  if (queue.open_attempts >= queue.queue.config.rate.max_concurrent_dispatches) {
    return absl::InfiniteFuture();  // until an attempt ends
  }
  const ScheduleKey front = queue.window.front();
  if (queue.loading_front == front.sequence) return absl::InfiniteFuture();
  return std::max({front.time, queue.bucket.NextTokenTime(), queue.throttle.paused_until()});
}

/// When the queue needs something other than a dispatch.
Time NextMaintenance(const MachineState& state, const QueueRuntime& queue) {
  return queue.window.WantsLoad() ? absl::InfinitePast() : NextTaskExpiry(state, queue);
}

void MaintainQueue(MachineState& state, QueueRuntime& queue, Time now) {
  if (queue.window.WantsLoad()) {
    LoadWindow load{.queue = queue.incarnation()};
    queue.window.BeginLoad(&load.after, &load.rows_max);
    state.effects.window_loads.push_back(load);
  }
  if (NextTaskExpiry(state, queue) <= now) ExpireOldest(state, queue, now);
}

void LoadFront(MachineState& state, QueueRuntime& queue, Time now) {
  LoadTasks load{.queue = queue.incarnation()};
  const bool is_second_try = queue.loaded_front == queue.window.front().sequence;
  const std::size_t rows_max =
      is_second_try ? 1 : std::max<std::size_t>(1, state.limits.prefetch_rows_max);
  for (const ScheduleKey& key : queue.window.entries()) {
    if (load.sequences.size() >= rows_max) break;
    if (key.time > now + kPrefetchAhead) break;
    load.sequences.push_back(key.sequence);
  }
  queue.loading_front = load.sequences.front();
  state.effects.task_loads.push_back(std::move(load));
}

/// Sends or ends the first task of the schedule, or requests its body. Requires:
/// NextDispatch(queue) <= now.
void DispatchFront(MachineState& state, QueueRuntime& queue, Time now) {
  const ScheduleKey front = queue.window.front();
  Task task;
  switch (state.ledger.FindTask(queue.incarnation(), front.sequence, &task)) {
    case Lookup::kCold:
      LoadFront(state, queue, now);
      return;
    case Lookup::kAbsent:
      CheckFailed(__FILE__, __LINE__, "window", "a scheduled task is not in the ledger");
    case Lookup::kFound:
      break;
  }
  SLUICE_CHECK(task.progress.schedule_time == front.time, "schedule and progress disagree");

  if (queue.IsExpired(*task.body, state.sure_now())) {
    MoveToDeadLetters(state, queue, task, task.progress, TaskEnd::kExpired, now);
    return;
  }
  // Possible when a crash lost the outcome of the last attempt, and after the limits were lowered.
  // The time since that attempt does not count: only a failure after max_retry_duration is final.
  if (const std::optional<Attempt>& last = task.progress.last_attempt;
      last && IsExhausted(RetryConfigOf(*task.body, queue.queue.config), task.progress,
                          std::min(state.sure_now(task.progress),
                                   last->response_time.value_or(last->dispatch_time)))) {
    MoveToDeadLetters(state, queue, task, task.progress, TaskEnd::kExhausted, now);
    return;
  }
  const bool has_token = queue.bucket.TryTake(now);
  SLUICE_CHECK(has_token, "dispatch before the token is due");
  BeginAttempt(state, queue, task, /*is_forced=*/false, now);
}

void DispatchReadyQueues(MachineState& state, Time now) {
  for (int n = 0; n < kDispatchesPerAdvance; ++n) {
    if (!state.scheduler.has_ready() || !state.attempts.HasCapacity()) return;
    QueueRuntime& queue = *state.catalogue.Find(state.scheduler.TakeReady());
    queue.scheduler_entry.is_waiting = false;
    const bool has_capacity = HasCapacity(state, queue);
    if (has_capacity && NextDispatch(queue) <= now) DispatchFront(state, queue, now);
    MaintainQueue(state, queue, now);
    if (NextDispatch(queue) <= now) {
      if (has_capacity) {
        state.scheduler.AddReady(queue.incarnation(), &queue.scheduler_entry);
      } else {
        state.scheduler.AddBlocked(queue.incarnation(), &queue.scheduler_entry);
      }
    }
    UpdateTimer(state, queue);
  }
}

}  // namespace

bool HasCapacity(const MachineState& state, const QueueRuntime& queue) {
  return state.attempts.HasCapacityFor(queue.open_attempts, queue.open_bytes);
}

void UnblockQueues(MachineState& state) {
  state.scheduler.Unblock(
      [&state](Incarnation queue) { return HasCapacity(state, *state.catalogue.Find(queue)); });
}

void ApplyRate(QueueRuntime& queue, Time now) {
  const RateLimits& rate = queue.queue.config.rate;
  // A throttled queue has no burst: it would send the saved tokens to an overloaded target.
  queue.bucket.Configure(queue.throttle.RateFor(rate.max_dispatches_per_second),
                         queue.throttle.is_slow() ? 1 : rate.max_burst_size, now);
}

void UpdateTimer(MachineState& state, QueueRuntime& queue) {
  Time due = NextMaintenance(state, queue);
  if (!queue.scheduler_entry.is_waiting) due = std::min(due, NextDispatch(queue));
  state.scheduler.SetTimer(queue.incarnation(), &queue.scheduler_entry, due);
}

void Advance(MachineState& state, Time now) {
  while (const auto name = state.catalogue.FirstReleased(state.sure_now())) {
    state.ledger.EraseQueueReservation(*name);
    state.catalogue.Release(*name);
  }
  if (state.tombstones.due() <= state.sure_now()) {
    state.effects.tombstone_queries.push_back(state.tombstones.BeginQuery(state.sure_now()));
  }
  ExpireDeadLetters(state, now);
  ExpireOperations(state, state.sure_now());
  while (const auto due = state.scheduler.FirstDueTimer(now)) {
    QueueRuntime& queue = *state.catalogue.Find(*due);
    MaintainQueue(state, queue, now);
    if (NextDispatch(queue) <= now) state.scheduler.AddReady(*due, &queue.scheduler_entry);
    UpdateTimer(state, queue);
  }
  DispatchReadyQueues(state, now);
}

Time NextDeadline(const MachineState& state) {
  if (state.scheduler.has_ready() && state.attempts.HasCapacity()) return state.now;
  const Time next_end =
      std::min({state.tombstones.due(), state.catalogue.NextRelease(), NextOperationExpiry(state)});
  const Time next = std::min(
      {state.scheduler.next_timer(), next_end + state.doubt.span, NextDeadLetterExpiry(state)});
  return std::max(next, state.now);
}

void WindowLoaded(MachineState& state, QueueRuntime& queue, const LoadWindow& request,
                  std::span<const ScheduleKey> entries, bool is_complete) {
  queue.window.Loaded(request.after, entries, is_complete, [&queue](ScheduleKey key) {
    return queue.IsPurged(key.sequence) || queue.in_flight_tasks.contains(key.sequence);
  });
  SaveCounters(state, queue);
  UpdateTimer(state, queue);
}

void TasksLoaded(MachineState& state, QueueRuntime& queue, const LoadTasks& request) {
  if (request.sequences.empty()) return;
  const Sequence first = request.sequences.front();
  if (queue.loading_front == first) {
    queue.loading_front.reset();
    queue.loaded_front = first;
  }
  if (queue.expiry.loading == first) queue.expiry.loading.reset();
  UpdateTimer(state, queue);
}

}  // namespace sluice::core
