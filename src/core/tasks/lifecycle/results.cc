// SPDX-License-Identifier: Apache-2.0
#include "core/tasks/lifecycle/results.h"

#include <memory>
#include <string>
#include <utility>

#include "base/text.h"
#include "core/error_field.h"
#include "core/tasks/attempts/outcome.h"
#include "core/tasks/flows/task_key.h"
#include "core/tasks/state/queue_change.h"

namespace sluice::core {

void ReviewResults(MachineState& state, QueueRuntime& queue) {
  ResultsState& results = queue.results;
  if (queue.options.results_topic.empty()) {
    results = {};
    return;
  }
  state.has_had_results = true;
  // The name was checked when the option was set.
  results.topic = std::make_shared<const TopicName>(
      TopicOfOption(queue.queue.name.location.project, "results", queue.options.results_topic)
          .value());
  results.wait = Message(state.result_publisher->CheckReady(*results.topic));
  if (results.wait.empty()) results.has_warned = false;
}

void ReviewResults(MachineState& state) {
  if (!state.has_had_results) return;
  for (const auto& [name, found] : state.catalogue.by_name()) {
    if (found->results.topic == nullptr) continue;
    const QueueChange queue(state, *found);
    ReviewResults(state, *queue);
    WarnIfResultsWait(state, *queue);
  }
}

void WarnIfResultsWait(MachineState& state, QueueRuntime& queue) {
  if (queue.results.wait.empty() || queue.counters.task_count == 0) return;
  if (std::exchange(queue.results.has_warned, true)) return;
  state.effects.warnings.push_back(
      {kResultsWaitEvent, queue.queue.name, DescribeResultsWait(queue.results.wait)});
}

Status CheckReference(const QueueRuntime& queue, const HttpRequest& request) {
  if (queue.results.topic == nullptr) return {};
  const Header* const reference = FindHeader(request.headers, kReferenceHeader);
  if (reference == nullptr || reference->value.size() <= kReferenceBytesMax) return {};
  return WithField(InvalidArgument("{} has {} bytes; the limit is {}", kReferenceHeader,
                                   reference->value.size(), kReferenceBytesMax),
                   "task.http_request.headers");
}

std::optional<AttemptOutcome> PublishResult(MachineState& state, const QueueRuntime& queue,
                                            const OpenAttempt& attempt,
                                            const AttemptOutcome& outcome) {
  if (attempt.results_topic == nullptr || !IsSuccess(outcome)) return std::nullopt;
  const auto in_flight = queue.in_flight_tasks.find(attempt.sequence);
  if (in_flight == queue.in_flight_tasks.end()) return std::nullopt;
  SLUICE_CHECK(outcome.result != nullptr, "the dispatcher returns the response that was wanted");
  const Task& task = in_flight->second.task;
  const TaskBody& body = *task.body;
  const Header* const reference = FindHeader(body.request.headers, kReferenceHeader);
  const Status status = state.result_publisher->Publish(
      *attempt.results_topic,
      {.queue = queue.queue.name,
       .task_id = body.task_id,
       .key = ValidUtf8(NamedKeyOf(body.request, queue.queue.config.targets), "?"),
       .is_ordered = body.is_ordered,
       // A task from before the option, or a copy of one, can have a longer reference.
       .reference =
           reference == nullptr ? "" : ValidUtf8(reference->value, "?", kReferenceBytesMax),
       .http_status = outcome.http_status,
       .attempts = task.progress.dispatch_count,
       .response = *outcome.result});
  if (status.ok()) return std::nullopt;
  AttemptOutcome failure = outcome;
  failure.is_result_lost = true;
  failure.message = LostResultMessage(Message(status));
  return failure;
}

}  // namespace sluice::core
