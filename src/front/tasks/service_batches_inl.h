// SPDX-License-Identifier: Apache-2.0
#pragma once

// The batch methods of the task service; included by service_versions.cc only.
//
// Tasks and their operation are created atomically, so that a repeated call creates no task twice
// even if the first reply was lost. Each delete is a command of its own, since deletes are
// idempotent.

#include <algorithm>
#include <atomic>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "api/errors.h"
#include "base/ordered_batch.h"
#include "front/tasks/engine_call.h"
#include "front/tasks/methods.h"
#include "front/tasks/names.h"
#include "front/tasks/operation_codec.h"
#include "front/tasks/service.h"
#include "front/tasks/service_tasks_inl.h"
#include "sluice/env/clock.h"

namespace sluice::front {
namespace internal {

inline bool IsUuid(std::string_view text) {
  constexpr std::string_view kForm = "xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx";
  return std::ranges::equal(text, kForm, [](char c, char form) {
    return form == '-' ? c == '-' : absl::ascii_isxdigit(static_cast<unsigned char>(c));
  });
}

/// The id of the operation; empty if `text` is. UUIDs are converted to lower case.
/// Errors: INVALID_ARGUMENT if it cannot be part of a name.
inline StatusOr<std::string> ReadRequestId(const std::string& text, const LocationName& location) {
  if (text.empty() || IsUuid(text)) return absl::AsciiStrToLower(text);
  const Status status = OperationName::Parse(OperationName{location, text}.ToString()).status();
  if (status.ok()) return text;
  return api::AtField("request_id", InvalidArgument("request_id: {}", Message(status)));
}

/// Decodes the fields that both batch methods have.
template <typename Api, typename Request>
StatusOr<core::Operation> DecodeBatch(const Request& request, core::Operation::Kind kind, Time now,
                                      bool is_ordered = false) {
  core::Operation call;
  SLUICE_ASSIGN_OR_RETURN(call.queue, ReadQueueName(request.parent(), "parent"));
  const std::string prefix(is_ordered ? kOrderedBatchPrefix : "");
  SLUICE_ASSIGN_OR_RETURN(
      const std::string id,
      ReadRequestId(request.request_id().substr(prefix.size()), call.queue.location));
  call.operation_id = prefix + id;
  call.kind = kind;
  call.api =
      kIsBeta<typename Api::Queue> ? core::Operation::Api::kV2Beta3 : core::Operation::Api::kV2;
  call.start_time = now;
  return call;
}

/// Errors: INVALID_ARGUMENT for an empty batch and for too many entries.
inline Status CheckBatchSize(int count, int count_max, std::string_view field) {
  if (count > 0 && count <= count_max) return absl::OkStatus();
  return api::AtField(
      field, InvalidArgument("{} has {} entries; allowed are 1 to {}", field, count, count_max));
}

/// Errors: INVALID_ARGUMENT if `earlier`, which has the same request id, was a different call.
inline Status CheckRepeatedRequest(const core::Operation& earlier, const core::Operation& call,
                                   const Compatibility& compatibility) {
  if (earlier.queue == call.queue && earlier.kind == call.kind) {
    return compatibility.Refuse(
        "repeated-request-id",
        api::AtField("request_id",
                     InvalidArgument("request_id {} was already used", call.operation_id)));
  }
  return api::AtField(
      "request_id",
      InvalidArgument("request_id {} is that of an earlier call, which was not {} queue "
                      "{}",
                      call.operation_id,
                      call.kind == core::Operation::Kind::kCreateTasks ? "to create tasks in"
                                                                       : "to delete tasks of",
                      call.queue.ToString()));
}

/// Adds `name` to the names of a batch. An empty name is that of an unnamed task.
inline Status CheckNameIsUnique(std::string_view name, std::string_view field,
                                const Compatibility& compatibility,
                                std::set<std::string_view>* names) {
  if (name.empty() || names->insert(name).second) return absl::OkStatus();
  return compatibility.Refuse(
      "duplicate-name-in-batch",
      api::AtField(field, InvalidArgument("{}: \"{}\" occurs more than once", field, name)));
}

/// Errors: INVALID_ARGUMENT if `text` is not the name of a task in `queue`.
inline StatusOr<TaskName> ReadNameToDelete(const std::string& text, const QueueName& queue) {
  SLUICE_ASSIGN_OR_RETURN(TaskName name, ReadTaskName(text, "names"));
  if (name.queue == queue) return name;
  return InvalidArgument("names: \"{}\" is not a task of the parent, \"{}\"", text,
                         queue.ToString());
}

}  // namespace internal

/// The state of a BatchCreateTasks call.
template <typename Api>
struct TasksService<Api>::NewBatch {
  engine::CreateTasks command;
  std::vector<TaskView> views;              // of each request
  std::vector<typename Api::Task> targets;  // as in the response
};

// An invalid name or parent fails the call; other errors only concern their task, as in Google's
// service.
template <typename Api>
auto TasksService<Api>::DecodeBatchCreate(typename Api::BatchCreateTasksRequest& request)
    -> StatusOr<NewBatch> {
  NewBatch batch;
  // Google has no ordered batches, so strict mode refuses their id.
  const bool is_ordered = IsOrderedBatch(request.request_id()) && !compatibility_.is_strict();
  SLUICE_ASSIGN_OR_RETURN(batch.command.call,
                          internal::DecodeBatch<Api>(request, core::Operation::Kind::kCreateTasks,
                                                     clock_->Now(), is_ordered));
  SLUICE_RETURN_IF_ERROR(
      internal::CheckBatchSize(request.requests_size(), kBatchCreatesMax, "requests"));
  std::set<std::string_view> names;
  for (const auto& each : request.requests()) {
    if (each.parent() != request.parent()) {
      return api::AtField("requests.parent",
                          InvalidArgument("requests.parent is \"{}\"; it must be the parent of the "
                                          "batch, \"{}\"",
                                          each.parent(), request.parent()));
    }
    SLUICE_RETURN_IF_ERROR(
        DecodeTaskId(each.task(), batch.command.call.queue, request.parent()).status());
    if (is_ordered) continue;
    SLUICE_RETURN_IF_ERROR(internal::CheckNameIsUnique(each.task().name(), "requests.task.name",
                                                       compatibility_, &names));
  }
  for (auto& each : *request.mutable_requests()) {
    StatusOr<internal::NewTaskCall> decoded = internal::DecodeCreateTask(each, compatibility_);
    core::BatchTask& task = batch.command.tasks.emplace_back();
    task.refusal = decoded.status();
    if (decoded.ok()) task.task = std::move(decoded->command.task);
    batch.views.push_back(decoded.ok() ? decoded->view : TaskView::kBasic);
  }
  return batch;
}

template <typename Api>
void TasksService<Api>::BatchCreateTasks(typename Api::BatchCreateTasksRequest& request,
                                         google::longrunning::Operation& response, Call& call) {
  const auto work = [this, &request, &response](const Context& context) {
    StatusOr<NewBatch> batch = DecodeBatchCreate(request);
    if (!batch.ok()) return flow_.End(context, batch.status());
    if (!accounts_.IsRestricted(context)) {
      return SubmitBatch(context, *std::move(batch), request, response);
    }
    QueueName queue = batch->command.call.queue;
    auto check_and_submit = [this, &request, &response, checked = *std::move(batch)](
                                const Context& next_context,
                                const StatusOr<core::QueueTargets>& targets) mutable {
      // A missing queue is reported in the operation. Its tasks are still refused here,
      // since the queue may be created before the batch arrives.
      if (!targets.ok() && !absl::IsNotFound(targets.status())) {
        return flow_.End(next_context, targets.status());
      }
      for (core::BatchTask& each : checked.command.tasks) {
        if (!each.refusal.ok()) continue;
        each.refusal = targets.ok() ? accounts_.CheckTaskInQueue(next_context, each.task.request,
                                                                 targets->http())
                                    : targets.status();
      }
      SubmitBatch(next_context, std::move(checked), request, response);
    };
    WithTargets(context, std::move(queue), std::move(check_and_submit));
  };
  flow_.Begin(kTasksMethods<Api>[kBatchCreateTasks], request.parent(), call, work);
}

template <typename Api>
void TasksService<Api>::SubmitBatch(const Context& context, NewBatch batch,
                                    typename Api::BatchCreateTasksRequest& request,
                                    google::longrunning::Operation& response) {
  const bool shows_tasks = !IsOrderedBatch(batch.command.call.operation_id);
  if (shows_tasks) batch.targets.resize(batch.command.tasks.size());
  for (std::size_t i = 0; i < batch.command.tasks.size(); ++i) {
    core::BatchTask& each = batch.command.tasks[i];
    if (!each.refusal.ok()) continue;
    each.refusal.Update(CheckNewTask(context, each.task, request.parent()));
    each.task.request.trace_parent = context.call->TraceParent();
    if (each.refusal.ok() && shows_tasks) {
      EncodeTarget(each.task.request, batch.views[i], &batch.targets[i]);
    }
  }
  engine::Command command = std::move(batch.command);
  batch.command = {.call = std::get<engine::CreateTasks>(command).call, .tasks = {}};
  SubmitCommand(
      *engine_, flow_, context, std::move(command),
      [&request](absl::StatusCode code) {
        return code == absl::StatusCode::kAlreadyExists
                   ? Subject{kTaskType, request.requests(0).task().name()}
                   : Subject{kQueueType, request.parent()};
      },
      [this, sent = std::move(batch), &request, &response](const Context& last_context,
                                                           engine::Result& result) mutable {
        // The engine replies once the record of tasks and operation is synced to the log.
        flow_.End(last_context,
                  EncodeBatch(sent, Expect<core::BatchResult>(result), request, response));
      });
}

template <typename Api>
Status TasksService<Api>::EncodeBatch(NewBatch& batch, const core::BatchResult& result,
                                      typename Api::BatchCreateTasksRequest& request,
                                      google::longrunning::Operation& response) {
  const core::Operation& operation = result.operation;
  if (IsOrderedBatch(batch.command.call.operation_id)) {
    // Nothing here differs from Google by accident, so nothing is reported as a difference.
    EncodeOperation<Api>(operation, {}, Compatibility(), &response);
    return internal::CheckRepeatedRequest(operation, batch.command.call, Compatibility());
  }
  if (result.is_repeated) {
    SLUICE_RETURN_IF_ERROR(
        internal::CheckRepeatedRequest(operation, batch.command.call, compatibility_));
  } else if (result.tasks.empty()) {
    // In strict mode, the core stores the operation instead of returning this error.
    for (const core::Operation::Failure& failure : operation.failures) {
      const Status status(static_cast<absl::StatusCode>(failure.code), failure.message);
      if (!absl::IsAlreadyExists(status)) continue;
      return WithResourceInfo(status, kTaskType,
                              request.requests(static_cast<int>(failure.index)).task().name());
    }
  }
  std::vector<typename Api::Task> created;
  auto failure = operation.failures.begin();
  for (std::size_t i = 0; created.size() < result.tasks.size(); ++i) {
    if (failure != operation.failures.end() && failure->index == i) {
      ++failure;
      continue;
    }
    const core::Task& task = result.tasks[created.size()];
    created.push_back(std::move(batch.targets[i]));
    EncodeTaskFields(FullTaskName(request.parent(), task.body->task_id), task, batch.views[i],
                     &created.back());
  }
  EncodeOperation<Api>(operation, std::move(created), compatibility_, &response);
  if (batch_responses_ != nullptr && !result.tasks.empty()) {
    batch_responses_->Add(operation, response);
  }
  return absl::OkStatus();
}

/// The state of a BatchDeleteTasks call. Its commands end on the lane, or on the thread of the
/// caller if they are rejected.
template <typename Api>
struct TasksService<Api>::Deletion {
  core::Operation call;
  std::vector<StatusOr<TaskName>> names;  // an invalid one fails alone
  std::vector<Status> outcomes;           // of each name
  std::atomic<std::size_t> open_count = 0;
};

template <typename Api>
auto TasksService<Api>::DecodeBatchDelete(const typename Api::BatchDeleteTasksRequest& request)
    -> StatusOr<std::shared_ptr<Deletion>> {
  auto deletion = std::make_shared<Deletion>();
  SLUICE_ASSIGN_OR_RETURN(
      deletion->call,
      internal::DecodeBatch<Api>(request, core::Operation::Kind::kDeleteTasks, clock_->Now()));
  SLUICE_RETURN_IF_ERROR(internal::CheckBatchSize(request.names_size(), kBatchDeletesMax, "names"));
  std::set<std::string_view> seen;
  for (const std::string& text : request.names()) {
    deletion->names.push_back(internal::ReadNameToDelete(text, deletion->call.queue));
    if (!deletion->names.back().ok()) continue;
    SLUICE_RETURN_IF_ERROR(internal::CheckNameIsUnique(text, "names", compatibility_, &seen));
  }
  deletion->call.request_count = static_cast<std::uint32_t>(deletion->names.size());
  deletion->outcomes.resize(deletion->names.size());
  deletion->open_count = deletion->names.size();
  return deletion;
}

template <typename Api>
void TasksService<Api>::BatchDeleteTasks(typename Api::BatchDeleteTasksRequest& request,
                                         google::longrunning::Operation& response, Call& call) {
  const auto work = [this, &request, &response](const Context& context) {
    StatusOr<std::shared_ptr<Deletion>> decoded = DecodeBatchDelete(request);
    if (!decoded.ok()) return flow_.End(context, decoded.status());
    if (EndIfCancelled(flow_, context)) return;
    std::shared_ptr<Deletion> deletion = *std::move(decoded);
    if (deletion->call.operation_id.empty()) return Delete(context, deletion, response);
    // A repeated call must not delete tasks that were created in the meantime.
    engine::GetOperation query{deletion->call.name()};
    engine_->Submit(std::move(query), [this, context, deletion, &response](engine::Reply reply) {
      if (absl::IsNotFound(reply.status())) {
        return Delete(context, deletion, response);
      }
      if (!reply.ok()) return flow_.End(context, reply.status());
      const auto& earlier = Expect<core::Operation>(*reply);
      Status status = internal::CheckRepeatedRequest(earlier, deletion->call, compatibility_);
      if (status.ok()) EncodeOperation<Api>(earlier, {}, compatibility_, &response);
      flow_.End(context, std::move(status));
    });
  };
  flow_.Begin(kTasksMethods<Api>[kBatchDeleteTasks], request.parent(), call, work);
}

template <typename Api>
void TasksService<Api>::Delete(const Context& context, const std::shared_ptr<Deletion>& deletion,
                               google::longrunning::Operation& response) {
  const auto record = [this, context, deletion, &response] {
    core::Operation operation = deletion->call;
    for (std::size_t i = 0; i < deletion->outcomes.size(); ++i) {
      const Status& outcome = deletion->outcomes[i];
      if (outcome.ok()) continue;
      operation.failures.push_back({.index = static_cast<std::uint32_t>(i),
                                    .code = static_cast<std::int32_t>(outcome.code()),
                                    .message = std::string(sluice::Message(outcome))});
    }
    context.call->change().removed = deletion->outcomes.size() - operation.failures.size();
    engine_->Submit(engine::RecordOperation{std::move(operation)},
                    [this, context, deletion, &response](engine::Reply reply) {
                      if (!reply.ok()) return flow_.End(context, reply.status());
                      EndDeletion(context, *deletion, Expect<core::Operation>(*reply), response);
                    });
  };
  for (std::size_t i = 0; i < deletion->names.size(); ++i) {
    const auto finish = [deletion, i, record](const engine::Reply& reply) {
      deletion->outcomes[i] = reply.status();
      if (--deletion->open_count == 0) record();
    };
    if (const StatusOr<TaskName>& name = deletion->names[i]; name.ok()) {
      engine_->Submit(engine::DeleteTask{*name}, finish);
    } else {
      finish(name.status());
    }
  }
}

template <typename Api>
void TasksService<Api>::EndDeletion(const Context& context, const Deletion& deletion,
                                    const core::Operation& operation,
                                    google::longrunning::Operation& response) {
  // A concurrent call with the same id may have stored its operation first.
  Status status = internal::CheckRepeatedRequest(operation, deletion.call, {});
  if (status.ok()) EncodeOperation<Api>(operation, {}, compatibility_, &response);
  flow_.End(context, std::move(status));
}

}  // namespace sluice::front
