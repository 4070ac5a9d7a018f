// SPDX-License-Identifier: Apache-2.0
#include "core/tasks/commands/batch_commands.h"

#include <optional>
#include <set>
#include <string_view>
#include <utility>

#include "base/google_phrases.h"
#include "base/ordered_batch.h"
#include "core/tasks/commands/operation_commands.h"
#include "core/tasks/commands/task_commands.h"
#include "core/tasks/lifecycle/results.h"
#include "core/tasks/names/task_lookup.h"
#include "core/tasks/state/queue_change.h"

namespace sluice::core {

namespace {

using Plans = std::vector<StatusOr<TaskPlan>>;

bool EndsOrderedBatch(const Status& status) {
  return !status.ok() && !absl::IsAlreadyExists(status) && !IsColdRead(status);
}

/// Gets a plan or an error for each task, and reserves the sequences of the plans.
/// Failure: ColdRead(), after all reads were tried; `state` is unchanged then.
Status PlanTasks(MachineState& state, QueueRuntime& queue, const std::vector<BatchTask>& tasks,
                 bool is_ordered, bool are_copies, Time now, Plans* plans) {
  const Sequence next_before = state.next_sequence;
  bool is_cold = false;
  std::set<std::string_view> named;  // ids that the caller chose
  for (const BatchTask& each : tasks) {
    if (is_ordered && !plans->empty() && EndsOrderedBatch(plans->back().status())) {
      plans->resize(tasks.size(), absl::AbortedError("an earlier task of the batch has failed"));
      break;
    }
    Status refusal = each.refusal;
    if (!are_copies) refusal.Update(CheckReference(queue, each.task.request));
    if (!refusal.ok()) {
      plans->emplace_back(std::move(refusal));
      continue;
    }
    const std::string_view task_id = each.task.task_id;
    if (!task_id.empty() && !named.insert(task_id).second) {
      plans->emplace_back(AlreadyExists("{}: task {}/tasks/{} occurs twice in the call",
                                        google_phrase::kTaskExists, queue.queue.name.ToString(),
                                        task_id));
      continue;
    }
    StatusOr<TaskPlan> plan = PlanTask(state, queue, each.task, now);
    // The name index does not have the names of this batch yet.
    while (plan.ok() && plan->name.is_generated && named.contains(plan->name.task_id)) {
      ++state.next_sequence;
      plan = PlanTask(state, queue, each.task, now);
    }
    if (plan.ok()) state.next_sequence = plan->name.sequence + 1;
    is_cold = is_cold || IsColdRead(plan.status());
    plans->push_back(std::move(plan));
  }
  if (!is_cold) return absl::OkStatus();
  state.next_sequence = next_before;
  return ColdRead();
}

/// If no task can be created: the first error that is not about an invalid task.
Status ErrorOfBatch(const Plans& plans) {
  Status error;
  for (const StatusOr<TaskPlan>& plan : plans) {
    if (plan.ok()) return {};
    if (!absl::IsInvalidArgument(plan.status())) error.Update(plan.status());
  }
  return error;
}

void AddFailures(const Plans& plans, Operation* operation) {
  for (std::size_t i = 0; i < plans.size(); ++i) {
    if (plans[i].ok()) continue;
    const Status& status = plans[i].status();
    operation->failures.push_back({.index = static_cast<std::uint32_t>(i),
                                   .code = static_cast<std::int32_t>(status.code()),
                                   .message = std::string(Message(status))});
  }
}

}  // namespace

StatusOr<BatchResult> CreateTasks(MachineState& state, const Operation& call,
                                  const std::vector<BatchTask>& tasks, Time now) {
  SLUICE_CHECK(!tasks.empty(), "a batch has tasks");
  SLUICE_ASSIGN_OR_RETURN(std::optional<Operation> earlier, FindOperation(state, call.name()));
  if (earlier) return BatchResult{*std::move(earlier), {}, true};
  BatchResult result{call, {}};
  result.operation.request_count = static_cast<std::uint32_t>(tasks.size());

  const StatusOr<const QueueRuntime*> found = FindQueue(state, call.queue);
  const bool is_ordered = IsOrderedBatch(call.operation_id);
  if (!found.ok()) {
    if (is_ordered) return found.status();
    AddFailures(Plans(tasks.size(), found.status()), &result.operation);
    result.operation = StoreOperation(state, std::move(result.operation), now);
    return result;
  }
  const QueueChange queue(state, **found);
  Plans plans;
  SLUICE_RETURN_IF_ERROR(
      PlanTasks(state, *queue, tasks, is_ordered, /*are_copies=*/false, now, &plans));
  AddFailures(plans, &result.operation);
  // In Google's service, a call that fails because its names are taken still uses up its id.
  if (Status error = is_ordered ? Status() : ErrorOfBatch(plans);
      !error.ok() && !(absl::IsAlreadyExists(error) && state.limits.compatibility.is_strict())) {
    return error;
  }

  // Nothing can fail from here on.
  for (std::size_t i = 0; i < tasks.size(); ++i) {
    if (!plans[i].ok()) continue;
    HttpRequest request = tasks[i].task.request;
    Task created = AddPlanned(state, *queue, *std::move(plans[i]), std::move(request), now);
    if (!is_ordered) {
      result.operation.created.push_back({.task_id = created.body->task_id,
                                          .create_time = created.body->create_time,
                                          .schedule_time = created.body->schedule_time});
    }
    result.tasks.push_back(std::move(created));
  }
  // An ordered batch is stored only so that a repetition does not create its tasks again.
  if (is_ordered && (result.tasks.empty() || call.operation_id == kOrderedBatchPrefix)) {
    result.operation.end_time = now;
    return result;
  }
  result.operation = StoreOperation(state, std::move(result.operation), now);
  return result;
}

StatusOr<std::vector<Status>> AddTasks(MachineState& state, const QueueName& name,
                                       const std::vector<BatchTask>& tasks, Time now,
                                       bool is_dry_run) {
  SLUICE_ASSIGN_OR_RETURN(const QueueRuntime* found, FindQueue(state, name));
  const QueueChange queue(state, *found);
  Plans plans;
  SLUICE_RETURN_IF_ERROR(
      PlanTasks(state, *queue, tasks, /*is_ordered=*/false, /*are_copies=*/true, now, &plans));
  std::vector<Status> outcomes;
  for (std::size_t i = 0; i < tasks.size(); ++i) {
    outcomes.push_back(plans[i].status());
    if (!plans[i].ok() || is_dry_run) continue;
    plans[i]->key.is_repeat = true;
    AddPlanned(state, *queue, *std::move(plans[i]), tasks[i].task.request, now);
  }
  return outcomes;
}

}  // namespace sluice::core
