// SPDX-License-Identifier: Apache-2.0
#include "core/tasks/lifecycle/history.h"

#include "core/tasks/flows/task_key.h"

namespace sluice::core {
namespace {

bool KeepsHistory(const MachineState& state) {
  return state.limits.has_history() && state.can_store_flows;
}

HistoryEntry& AddHistoryEntry(MachineState& state, const QueueRuntime& queue, const Task& task,
                              TaskEnd end) {
  const TaskBody& body = *task.body;
  return state.effects.history.emplace_back(
      HistoryEntry{.queue = queue.incarnation(),
                   .end = end,
                   .end_time = state.now,
                   .sequence = body.sequence,
                   .task_id = body.task_id,
                   .destination = DestinationKey(body.request, queue.queue.config.targets),
                   .custom_key = std::string(CustomKey(body.request)),
                   .create_time = body.create_time,
                   .dispatch_count = task.progress.dispatch_count,
                   .body = queue.options.keeps_requests ? task.body : nullptr});
}

PastAttempt LastKnownFailure(const TaskProgress& progress) {
  const std::optional<Attempt>& last = progress.last_attempt;
  if (!last || !last->response_time) {
    return progress.past.empty() ? PastAttempt{} : progress.past.back();
  }
  // `past` may lack this attempt, and `previous_response` is also set if there was no response.
  const bool has_response = last->status.message.find("): HTTP status code") != std::string::npos;
  return {.dispatch_time = last->dispatch_time,
          .end_time = *last->response_time,
          .http_status = has_response ? progress.previous_response : 0,
          .code = last->status.code};
}

}  // namespace

void RecordSuccess(MachineState& state, const QueueRuntime& queue, const Task& task,
                   std::int32_t http_status, Duration latency) {
  if (!KeepsHistory(state)) return;
  HistoryEntry& entry = AddHistoryEntry(state, queue, task, TaskEnd::kDone);
  entry.http_status = http_status;
  entry.latency = latency;
}

void RecordRemoval(MachineState& state, const QueueRuntime& queue, const Task& task, TaskEnd end) {
  if (!KeepsHistory(state)) return;
  const PastAttempt last = LastKnownFailure(task.progress);
  HistoryEntry& entry = AddHistoryEntry(state, queue, task, end);
  entry.http_status = last.http_status;
  entry.code = last.code;
  entry.latency = last.end_time - last.dispatch_time;
}

void RecordPurge(MachineState& state, const QueueRuntime& queue) {
  if (!KeepsHistory(state) || queue.counters.task_count == 0) return;
  state.effects.history.push_back({.queue = queue.incarnation(),
                                   .end = TaskEnd::kPurged,
                                   .end_time = state.now,
                                   .purged_count = queue.counters.task_count});
}

}  // namespace sluice::core
