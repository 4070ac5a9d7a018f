// SPDX-License-Identifier: Apache-2.0
#include "core/tasks/lifecycle/lifecycle.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "core/tasks/attempts/retry.h"
#include "core/tasks/flows/admission.h"
#include "core/tasks/flows/flow_control.h"
#include "core/tasks/flows/flow_turns.h"
#include "core/tasks/flows/host_line.h"
#include "core/tasks/keys/key_request.h"
#include "core/tasks/lifecycle/results.h"

namespace sluice::core {

namespace {

void RemoveInFlight(MachineState& state, QueueRuntime& queue, Flow& flow, ScheduleKey key) {
  const auto in_flight = queue.in_flight_tasks.find(key.sequence);
  if (in_flight == queue.in_flight_tasks.end()) return;
  state.CountLiveAttempts(queue, -in_flight->second.open_attempts);
  queue.in_flight_tasks.erase(in_flight);
  flow.in_flight_entries.erase(key);
}

}  // namespace

void NoteCopyState(MachineState& state, Incarnation queue, std::string_view task_id,
                   Sequence sequence, CopyState copy) {
  if (state.dead_letters.Find(queue) == nullptr) return;
  const std::string_view original_id = IdBeforeMark(task_id);
  if (original_id.size() == task_id.size()) return;
  const Sequence letter = SequenceInCopyId(task_id);
  const DeadLetterHead* const old = state.dead_letters.FindOldHead(queue, letter);
  DeadLetterHead head = old == nullptr ? DeadLetterHead() : *old;
  if (old == nullptr && state.ledger.AwaitDeadLetterHead(queue, letter, &head) != Lookup::kFound)
    return;
  const std::uint32_t hash = HashOfTaskId(original_id);
  if ((head.id_hash != hash && head.original_id_hash != hash) ||
      head.copy == CopyState::kDelivered ||
      (sequence < head.copy_sequence && copy != CopyState::kDelivered)) {
    return;
  }
  head.copy = copy;
  head.copy_sequence = sequence;
  if (old != nullptr) state.dead_letters.KeepOldHead(queue, letter, head);
  state.ledger.PutDeadLetterHead(queue, letter, head);
}

void AddTask(MachineState& state, QueueRuntime& queue, const TaskKey& key,
             std::shared_ptr<TaskBody> body) {
  Flow& flow = JoinFlow(state, queue, key, body.get());
  const ScheduleKey entry = ScheduleEntry(*body, body->schedule_time);
  if (queue.counters.task_count == 0) queue.expiry.RaiseBounds(body->sequence, body->create_time);
  if (body->is_ordered)
    flow.earliest_waiting = std::min(flow.earliest_waiting, body->schedule_time);
  queue.flows.TaskAdded(flow);
  queue.activity.Created();
  WarnIfResultsWait(state, queue);
  NoteCopyState(state, queue.incarnation(), body->task_id, body->sequence, CopyState::kWaiting);
  flow.window.Insert(entry);
  JoinLineEarly(state, queue, flow, *body);
  state.ledger.PutTask(queue.incarnation(), std::move(body));
  UpdateFlow(state, queue, flow);
}

Task BeginAttempt(MachineState& state, QueueRuntime& queue, const Task& task,
                  std::optional<Admission> admission, Time now) {
  Flow& flow = queue.flows.Of(*task.body);
  const bool is_forced = !admission;
  if (is_forced) admission = ForceAdmission(state, queue, flow, *task.body);
  std::shared_ptr<const TaskBody> sent =
      WithKeySettings(task.body, flow.settings(), queue.queue.config.targets,
                      state.limits.compatibility.is_strict());
  const bool has_key_url = sent != task.body && sent->request.url != task.body->request.url;
  const bool wants_result = queue.results.topic != nullptr;
  const std::size_t bytes = BytesOf(task.body->request) * (sent == task.body ? 1 : 2) +
                            (wants_result ? kResultBytesMax : 0);
  const SentRequest request{.start_time = now,
                            .bytes = static_cast<std::int64_t>(bytes),
                            .is_retry = task.progress.dispatch_count > 0};
  queue.capacity.Take(admission->reserve_class, request.bytes);
  queue.attempts.Started(request);
  flow.attempts.Started(request);
  if (admission->destination && admission->is_probe_of_key) {
    admission->destination->probes.Started(request);
    flow.last_host = admission->destination;
  }
  if (admission->destination) UpdateLineOf(state, queue, *admission->destination);
  flow.oldest_due.reset();
  const ScheduleKey key_before = KeyOf(task);
  TaskProgress progress = task.progress;
  const Time scheduled = is_forced ? VisibleScheduleTime(progress) : progress.schedule_time;
  if (is_forced) progress.schedule_time = now;
  progress.has_final_status = false;  // RunTask can send a task that waits for its dead letter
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
  flow.window.Erase(key_before);
  if (!is_first) flow.in_flight_entries.erase(key_before);
  flow.in_flight_entries.insert(ScheduleEntry(*task.body, progress.schedule_time));
  RenewEarliestWaiting(state, queue, flow);

  InFlightTask& in_flight = it->second;
  in_flight.task = Task{task.body, std::move(progress)};
  ++in_flight.open_attempts;
  in_flight.awaits_result |= wants_result;
  in_flight.latest =
      state.attempts.Open(OpenAttempt{.queue = queue.incarnation(),
                                      .sequence = task.body->sequence,
                                      .attempt = *in_flight.task.progress.last_attempt,
                                      .is_forced = is_forced,
                                      .request = request,
                                      .admission = *std::move(admission),
                                      .flow = &flow,
                                      .redirections = flow.redirections,
                                      .resets = flow.resets,
                                      .results_topic = queue.results.topic});
  state.CountLiveAttempts(queue, 1);
  const std::int32_t attempts_max = RetryConfigOf(*task.body, queue.queue.config).max_attempts;
  state.effects.attempts.push_back(StartAttempt{
      .id = in_flight.latest,
      .queue = queue.queue.name,
      .task = {std::move(sent), in_flight.task.progress},
      .log_sampling_ratio = queue.queue.config.log_sampling_ratio,
      .targets = queue.queue.config.targets,
      .omits_key_headers = queue.has_key_settings() || queue.options.flow_mode != FlowMode::kOff,
      .omits_option_headers =
          wants_result || (queue.queue.has_options && !state.limits.compatibility.is_strict()),
      .user_agent = queue.options.user_agent,
      .may_be_last = attempts_max >= 0 && in_flight.task.progress.dispatch_count >= attempts_max,
      .has_key_url = has_key_url,
      .wants_result = wants_result});
  Task started = in_flight.task;
  UpdateFlow(state, queue, flow);
  return started;
}

void ScheduleRetry(MachineState& state, QueueRuntime& queue, const Task& before,
                   const TaskProgress& progress) {
  state.ledger.PutProgress(queue.incarnation(), before, progress);
  const ScheduleKey key_before = KeyOf(before);
  const ScheduleKey key = ScheduleEntry(*before.body, progress.schedule_time);
  Flow& flow = queue.flows.Of(*before.body);
  if (before.body->is_ordered) {
    NoteBlock(flow, {before.body, progress});
    flow.earliest_waiting = std::min(flow.earliest_waiting, progress.schedule_time);
  }
  RemoveInFlight(state, queue, flow, key_before);  // `before` may be part of what this removes
  // The window does not have the old entry, but an open load may return it.
  if (key != key_before) flow.window.Erase(key_before);
  flow.window.Insert(key);
  UpdateFlow(state, queue, flow);
}

void Reschedule(MachineState& state, QueueRuntime& queue, const Task& task, Time schedule_time) {
  Flow& flow = queue.flows.Of(*task.body);
  flow.oldest_due.reset();
  flow.window.Erase(KeyOf(task));
  TaskProgress progress = task.progress;
  progress.schedule_time = schedule_time;
  ScheduleRetry(state, queue, task, progress);
}

void EndTask(MachineState& state, QueueRuntime& queue, const Task& task, TaskEnd end, Time now) {
  // A copy, since `task` may be part of the InFlightTask that is removed below.
  const Task ended = task;  // NOLINT(performance-unnecessary-copy-initialization)
  const Incarnation incarnation = queue.incarnation();
  const Sequence sequence = ended.body->sequence;
  SLUICE_CHECK(!queue.IsPurged(sequence), "a purged task ends only by purge");
  SLUICE_CHECK(queue.counters.task_count > 0, "more tasks end than were created");

  state.ledger.EraseTask(incarnation, ended);
  NoteCopyState(state, incarnation, ended.body->task_id, sequence,
                end == TaskEnd::kDone ? CopyState::kDelivered : CopyState::kEnded);
  if (!ended.body->is_generated_id) {
    const Time until = now + queue.queue.config.tombstone_ttl;
    state.ledger.PutTombstone(incarnation, ended.body->task_id, until, sequence);
    state.tombstones.Added(until);
  }
  Flow& flow = queue.flows.Of(*ended.body);
  RemoveInFlight(state, queue, flow, KeyOf(ended));
  flow.window.Erase(KeyOf(ended));
  if (flow.block && flow.block->task_id == ended.body->task_id) flow.block.reset();
  flow.oldest_due.reset();        // the next turn finds it again
  LeaveLine(state, queue, flow);  // its next task may go to another host
  queue.flows.TaskRemoved(flow);
  RenewEarliestWaiting(state, queue, flow);
  ++queue.expiry.ends_since_query;
  if (queue.counters.task_count == 0) {
    queue.expiry.RaiseBounds(state.next_sequence, now);
    queue.expiry.ends_since_query = 0;
  }
  state.effects.ended.push_back(TaskEnded{.queue = incarnation, .sequence = sequence, .end = end});
  UpdateFlow(state, queue, flow);
}

}  // namespace sluice::core
