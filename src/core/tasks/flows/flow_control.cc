// SPDX-License-Identifier: Apache-2.0
#include "core/tasks/flows/flow_control.h"

#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/str_split.h"
#include "core/cold_read.h"
#include "core/error_field.h"
#include "core/tasks/flows/admission.h"
#include "core/tasks/flows/flow_turns.h"
#include "core/tasks/flows/header_warnings.h"
#include "core/tasks/flows/host_line.h"
#include "core/tasks/lifecycle/results.h"

namespace sluice::core {
namespace {

void ReportExtension(const MachineState& state) {
  // Strict mode has turned the extension off, so the result is known.
  static_cast<void>(state.limits.compatibility.Follow(
      "sluice-headers",
      "Google does not act on Sluice-Key, Sluice-Key-Limits, Sluice-Flow-Control and Sluice-Queue, "
      "and sends these headers to the target"));
}

/// Unlike ParseQueueOptions, this also works if another word is invalid.
bool HasResultsWord(const std::string& value) {
  const std::vector<std::string> words = absl::StrSplit(value, absl::ByAnyChar(" \t\r\n,;"));
  return std::ranges::any_of(words, [](const auto& word) { return word.starts_with("results="); });
}

/// The check of options that depends on the queue's keys.
Status CheckKeyOptions(const MachineState& state, const Queue& queue, const QueueOptions& options) {
  const QueueRuntime* const present = state.catalogue.Find(queue.name);
  if (options.flow_mode != FlowMode::kOff || present == nullptr || !present->has_key_settings())
    return {};
  return WithField(
      FailedPrecondition("queue {}: flow control cannot be turned off while keys have settings, "
                         "because tasks would escape from them; leave it on until you have cleared "
                         "the settings that `sluice keys list` shows",
                         queue.name.ToString()),
      FieldOfQueueOption(kFlowControlHeader, "off"));
}

StatusOr<TaskKey> WithFlowLoaded(MachineState& state, QueueRuntime& queue, TaskKey key) {
  if (queue.flows.LoadForNewTask(state, key.key)) return key;
  return ColdRead();
}

/// Invalid headers are ordinary ones, and the task then has the key of its destination.
TaskKey LenientKey(const MachineState& state, const QueueRuntime& queue,
                   const HttpRequest& request) {
  const QueueTargets& targets = queue.queue.config.targets;
  StatusOr<TaskKey> parsed = KeyOfRequest(request, targets);
  TaskKey key = parsed.ok() ? *std::move(parsed) : TaskKey{DestinationKey(request, targets), {}};
  const bool has_limits = queue.applies_key_limits() && key.limits != KeyLimits{};
  key.is_ignored = !has_limits && !WhyKeysAreIgnored(state, queue).empty();
  return key;
}

/// A receiver that is alone now must leave a reserve if the queue has ever had another.
bool NeedsTurns(const QueueRuntime& queue, const TaskKey& key, const HttpRequest& request) {
  const std::string& previous = queue.flows.first().record.key;
  return HasKeyHeader(request.headers) || (!previous.empty() && previous != key.key);
}

}  // namespace

std::string_view WhyKeysAreIgnored(const MachineState& state, const QueueRuntime& queue) {
  if (queue.has_key_settings()) return {};
  if (state.limits.compatibility.is_strict()) return "the server runs with --strict";
  if (queue.options.flow_mode == FlowMode::kOff) return "the queue has Sluice-Flow-Control: off";
  if (!queue.allows_flow_control())
    return "the queue's concurrency limit is 1; set Sluice-Flow-Control: on";
  return {};
}

void BeginTurns(MachineState& state, QueueRuntime& queue) {
  Queue changed = queue.queue;
  changed.takes_turns = true;
  ReplaceSettings(state, queue, std::move(changed));
}

Status CheckOptionHeaders(const QueueName& queue, const std::vector<Header>& overrides,
                          const std::vector<Header>& before) {
  const std::string owner = "queue " + queue.ToString();
  if (HasKeyHeader(overrides) && !HasKeyHeader(before)) {
    return InvalidArgument(
        "{}: {} and {} are headers of a task; a queue sets the limits of its keys with {}", owner,
        kKeyHeader, kKeyLimitsHeader, kFlowControlHeader);
  }
  const StatusOr<QueueOptions> options = ParseQueueOptions(overrides);
  if (!options.ok()) return WithPrefix(owner, options.status());
  for (const auto& [option, value] :
       {std::pair("events", options->events_topic), std::pair("results", options->results_topic)}) {
    if (value.empty()) continue;
    const Status status = TopicOfOption(queue.location.project, option, value).status();
    if (!status.ok())
      return WithField(WithPrefix(owner, status), FieldOfQueueOption(kQueueOptionsHeader, option));
  }
  if (options->results_topic.empty() || FindHeader(overrides, kReferenceHeader) == nullptr)
    return {};
  return InvalidArgument("{}: {} is a header of a task", owner, kReferenceHeader);
}

Status ActivateOptions(const MachineState& state, const QueueTargets& before, Queue* queue) {
  const std::vector<Header>& overrides = queue->config.targets.http().headers;
  // Overrides that an earlier release has stored must not prevent changes of other settings.
  const bool is_changed = overrides != before.http().headers;
  if (is_changed) queue->has_options = false;
  // Without its results, a queue would pay for answers and discard them. So strict mode has this
  // one option, and a mistake in the same header is refused.
  const Header* const header = FindHeader(overrides, kQueueOptionsHeader);
  const bool names_results = header != nullptr && HasResultsWord(header->value);
  const bool is_strict = state.limits.compatibility.is_strict();
  if (is_strict && !names_results) return {};
  if (is_changed || (names_results && !queue->has_options))
    SLUICE_RETURN_IF_ERROR(CheckOptionHeaders(queue->name, overrides, before.http().headers));
  const StatusOr<QueueOptions> options = ParseQueueOptions(overrides);
  if (!HasOptionHeader(overrides) || !options.ok()) return {};
  if (is_changed) SLUICE_RETURN_IF_ERROR(CheckKeyOptions(state, *queue, *options));
  if (const Status status = names_results ? state.result_publisher->CheckFormat() : Status();
      !status.ok()) {
    return WithField(WithPrefix("queue " + queue->name.ToString(), status),
                     FieldOfQueueOption(kQueueOptionsHeader, "results"));
  }
  if (!is_strict) ReportExtension(state);
  queue->has_options = true;
  if (options->flow_mode == FlowMode::kOn) queue->takes_turns = true;
  return {};
}

QueueOptions ActiveOptions(const MachineState& state, const Queue& queue) {
  QueueOptions options =
      ParseQueueOptions(queue.config.targets.http().headers).value_or(QueueOptions{});
  if (state.limits.compatibility.is_strict()) {
    return {.flow_mode = FlowMode::kOff,
            .results_topic = queue.has_options ? options.results_topic : ""};
  }
  if (queue.has_options) return options;
  // `off` can be set before an upgrade, to keep the behaviour of the earlier release.
  return options.flow_mode == FlowMode::kOff ? QueueOptions{.flow_mode = FlowMode::kOff}
                                             : QueueOptions{};
}

Status CheckOrderCanBegin(const MachineState& state, const QueueRuntime& queue,
                          const Queue& changed) {
  if (queue.counters.task_count == 0 || queue.options.is_ordered || queue.has_only_ordered_tasks ||
      !ActiveOptions(state, changed).is_ordered) {
    return {};
  }
  return WithField(
      FailedPrecondition("queue {}: order cannot be turned on while the queue has tasks, because a "
                         "key that has tasks would stay unordered; try again when the queue is "
                         "empty, or move the tasks to a new ordered queue with `sluice tasks "
                         "export` and `sluice tasks import`",
                         changed.name.ToString()),
      FieldOfQueueOption(kFlowControlHeader, "ordered"));
}

void ReplaceSettings(MachineState& state, QueueRuntime& queue, Queue changed) {
  const bool took_turns = queue.takes_turns();
  const bool throttled_keys = queue.throttles_keys();
  const QueueTargets& targets = queue.queue.config.targets;
  const bool is_redirected = changed.config.targets.http().uri != targets.http().uri ||
                             changed.config.targets.app_engine() != targets.app_engine();
  WarnOfOverrides(state, targets, changed);
  queue.has_only_ordered_tasks |= queue.options.is_ordered;
  queue.queue = std::move(changed);
  queue.options = ActiveOptions(state, queue.queue);
  ReviewResults(state, queue);
  WarnIfResultsWait(state, queue);
  queue.capacity.SetSlots(queue.queue.config.rate.max_concurrent_dispatches);
  state.ledger.PutQueue(queue.queue);

  if (is_redirected) {
    queue.throttle = {};
    DissolveLines(queue);
  }
  if (queue.throttles_keys()) {
    // Until a queue takes turns, its throttle is that of its only key.
    if (!took_turns) queue.flows.first().throttle = queue.throttle;
    queue.throttle = {};
  }
  queue.ApplyRate(state.now);
  if (is_redirected || (throttled_keys && !queue.throttles_keys())) {
    ResetBackoffs(state, queue);
  } else {
    UpdateAllFlows(state, queue);
  }
  // The queue's share of the server depends on whether it uses flow control.
  state.scheduler.Unblock([&](Incarnation blocked) {
    return blocked == queue.incarnation() && HasCapacity(state, queue);
  });
}

StatusOr<TaskKey> PlanKey(MachineState& state, QueueRuntime& queue, const HttpRequest& request) {
  if (!WhyKeysAreIgnored(state, queue).empty())
    return WithFlowLoaded(state, queue, LenientKey(state, queue, request));
  SLUICE_ASSIGN_OR_RETURN(TaskKey key, KeyOfRequest(request, queue.queue.config.targets));
  if (queue.options.is_ordered && key.limits.concurrency > 1) {
    return InvalidArgument(
        "{}: the concurrency cannot be above 1, because the queue's keys are ordered",
        kKeyLimitsHeader);
  }
  return WithFlowLoaded(state, queue, std::move(key));
}

StatusOr<TaskKey> PlanRedriveKey(MachineState& state, QueueRuntime& queue,
                                 const HttpRequest& request) {
  TaskKey key = LenientKey(state, queue, request);
  key.is_repeat = true;
  return WithFlowLoaded(state, queue, std::move(key));
}

Flow& JoinFlow(MachineState& state, QueueRuntime& queue, const TaskKey& key, TaskBody* task) {
  const bool has_key = !key.is_ignored;
  WarnOfTaskHeaders(state, queue, task->request, has_key ? "" : WhyKeysAreIgnored(state, queue));
  if (has_key && HasKeyHeader(task->request.headers)) ReportExtension(state);

  if (has_key && !queue.takes_turns() && NeedsTurns(queue, key, task->request))
    BeginTurns(state, queue);
  Flow* flow = queue.flows.FlowForNewTask(state, key);
  if (flow == nullptr && !queue.takes_turns()) BeginTurns(state, queue);
  if (flow == nullptr) flow = &queue.flows.Add(state, key.key);

  FlowRecord& record = flow->record;
  const bool is_empty = queue.flows.TaskCount(*flow) == 0;
  const bool is_ordered = is_empty ? queue.options.is_ordered : record.is_ordered;
  KeyLimits limits = key.is_repeat && !is_empty ? record.limits : key.limits;
  if (record.key.empty() || !queue.takes_turns()) limits = {};
  if (record.limits != limits || record.is_ordered != is_ordered) flow->is_changed = true;
  record.limits = limits;
  record.is_ordered = is_ordered;
  task->flow_key = queue.flows.FlowKey(*flow);
  task->is_ordered = is_ordered;
  queue.has_only_ordered_tasks &= is_ordered;
  return *flow;
}

}  // namespace sluice::core
