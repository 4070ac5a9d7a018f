// SPDX-License-Identifier: Apache-2.0
#include "core/tasks/lifecycle.h"

#include <algorithm>
#include <limits>
#include <utility>

namespace sluice::core {

namespace {

/// The lower bound of the schedule entries of live tasks.
Time ScheduleFloor(const QueueRuntime& queue) {
  Time floor = absl::InfiniteFuture();
  if (!queue.window.empty()) {
    floor = queue.window.front().time;
  } else if (queue.window.bound().has_value()) {
    floor = queue.window.bound()->time;
  }
  if (!queue.in_flight_keys.empty()) floor = std::min(floor, queue.in_flight_keys.begin()->time);
  // An empty queue keeps its bound until the next task.
  return floor == absl::InfiniteFuture() ? queue.counters.schedule_floor : floor;
}

void RemoveInFlight(QueueRuntime& queue, ScheduleKey key) {
  if (queue.in_flight_tasks.erase(key.sequence) > 0) queue.in_flight_keys.erase(key);
}

}  // namespace

void AddTask(MachineState& state, QueueRuntime& queue, std::shared_ptr<const TaskBody> body) {
  const ScheduleKey key{body->schedule_time, body->sequence};
  if (queue.counters.task_count == 0) queue.expiry.RaiseBounds(body->sequence, body->create_time);
  ++queue.counters.task_count;
  queue.activity.Created();
  state.ledger.PutTask(queue.incarnation(), std::move(body));
  queue.window.Insert(key);
  SaveCounters(state, queue);
}

Task BeginAttempt(MachineState& state, QueueRuntime& queue, const Task& task, bool is_forced,
                  Time now) {
  const ScheduleKey key_before = KeyOf(task);
  TaskProgress progress = task.progress;
  const Time scheduled = is_forced ? VisibleScheduleTime(progress) : progress.schedule_time;
  if (is_forced) progress.schedule_time = now;
  // An attempt that has no outcome and is not in flight was lost in a crash. The stored response is
  // then that of an earlier attempt, not of the previous one.
  const bool was_lost = progress.last_attempt && !progress.last_attempt->response_time &&
                        !queue.in_flight_tasks.contains(task.body->sequence);
  if (was_lost) progress.previous_response = 0;
  if (progress.dispatch_count < std::numeric_limits<std::int32_t>::max()) ++progress.dispatch_count;
  if (!progress.first_dispatch_time.has_value()) progress.first_dispatch_time = now;
  progress.last_attempt = Attempt{.schedule_time = scheduled, .dispatch_time = now};
  state.ledger.PutProgress(queue.incarnation(), task, progress);

  const auto [it, is_first] = queue.in_flight_tasks.try_emplace(task.body->sequence);
  // Also if the task is in flight already and not in the window: an open load may return the old
  // entry after the task was rescheduled or ended.
  queue.window.Erase(key_before);
  if (!is_first) queue.in_flight_keys.erase(key_before);
  queue.in_flight_keys.insert({progress.schedule_time, task.body->sequence});

  InFlightTask& in_flight = it->second;
  in_flight.task = Task{task.body, std::move(progress)};
  ++in_flight.open_attempts;
  in_flight.latest =
      state.attempts.Open(OpenAttempt{.queue = queue.incarnation(),
                                      .sequence = task.body->sequence,
                                      .attempt = *in_flight.task.progress.last_attempt,
                                      .is_forced = is_forced,
                                      .bytes = BytesOf(task.body->request)});
  ++queue.open_attempts;
  queue.open_bytes += BytesOf(task.body->request);
  state.effects.attempts.push_back(
      StartAttempt{.id = in_flight.latest,
                   .queue = queue.queue.name,
                   .task = in_flight.task,
                   .log_sampling_ratio = queue.queue.config.log_sampling_ratio,
                   .targets = queue.queue.config.targets});
  Task started = in_flight.task;
  SaveCounters(state, queue);
  return started;
}

void ScheduleRetry(MachineState& state, QueueRuntime& queue, const Task& before,
                   const TaskProgress& progress) {
  state.ledger.PutProgress(queue.incarnation(), before, progress);
  const ScheduleKey key_before = KeyOf(before);
  const ScheduleKey key{progress.schedule_time, before.body->sequence};
  RemoveInFlight(queue, key_before);  // `before` may be part of what this removes
  // The window does not have the old entry, but an open load may return it.
  if (key != key_before) queue.window.Erase(key_before);
  queue.window.Insert(key);
  SaveCounters(state, queue);
}

void EndTask(MachineState& state, QueueRuntime& queue, const Task& task, TaskEnd end, Time now) {
  // A copy, since `task` may be part of the InFlightTask that is removed below.
  const Task ended = task;  // NOLINT(performance-unnecessary-copy-initialization)
  const Incarnation incarnation = queue.incarnation();
  const Sequence sequence = ended.body->sequence;
  SLUICE_CHECK(!queue.IsPurged(sequence), "a purged task ends only by purge");
  SLUICE_CHECK(queue.counters.task_count > 0, "more tasks end than were created");

  state.ledger.EraseTask(incarnation, ended);
  if (!ended.body->is_generated_id) {
    const Time until = now + queue.queue.config.tombstone_ttl;
    state.ledger.PutName(incarnation, ended.body->task_id,
                         NameEntry{.sequence = 0, .reserved_until = until});
    state.tombstones.Added(until);
  }
  RemoveInFlight(queue, KeyOf(ended));
  queue.window.Erase(KeyOf(ended));
  --queue.counters.task_count;
  ++queue.expiry.ends_since_query;
  if (queue.counters.task_count == 0) {
    queue.expiry.RaiseBounds(state.next_sequence, now);
    queue.expiry.ends_since_query = 0;
  }
  state.effects.ended.push_back(TaskEnded{.queue = incarnation, .sequence = sequence, .end = end});
  SaveCounters(state, queue);
}

void SaveCounters(MachineState& state, QueueRuntime& queue) {
  QueueCounters counters = queue.counters;
  counters.schedule_floor = ScheduleFloor(queue);
  const Sequence body_floor =
      queue.cleanup.is_running ? queue.cleanup.next : queue.expiry.sequence_min;
  counters.body_floor = std::max(counters.body_floor, body_floor);
  queue.counters = counters;
  if (queue.counters_saved == counters) return;
  queue.counters_saved = counters;
  state.ledger.PutCounters(queue.incarnation(), counters);
}

}  // namespace sluice::core
