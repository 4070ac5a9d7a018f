// SPDX-License-Identifier: Apache-2.0
#pragma once

// The batch methods of the task service; included by service_versions.cc only.
//
// Tasks and their operation are created atomically, so that a repeated call creates no task twice
// even if the first reply was lost. Each delete is a command of its own, since deletes are
// idempotent.

#include <atomic>
#include <cctype>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "api/errors.h"
#include "front/tasks/engine_call.h"
#include "front/tasks/methods.h"
#include "front/tasks/names.h"
#include "front/tasks/operation_codec.h"
#include "front/tasks/service.h"
#include "front/tasks/service_tasks_inl.h"
#include "sluice/env/clock.h"

namespace sluice::front {
namespace internal {

/// Parses a UUID and converts it to lower case. Empty if `text` is empty. Errors: INVALID_ARGUMENT.
inline StatusOr<std::string> ReadRequestId(std::string_view text) {
  constexpr std::string_view kForm = "xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx";
  std::string id;
  bool is_uuid = text.empty() || text.size() == kForm.size();
  for (std::size_t i = 0; is_uuid && i < text.size(); ++i) {
    const auto c = static_cast<unsigned char>(text[i]);
    is_uuid = kForm[i] == '-' ? c == '-' : std::isxdigit(c) != 0;
    id.push_back(static_cast<char>(std::tolower(c)));
  }
  if (is_uuid) return id;
  return api::AtField("request_id",
                      InvalidArgument("request_id \"{}\" is not a UUID of the form {}",
                                      text.substr(0, 2 * kForm.size()), kForm));
}

/// Decodes the fields that both batch methods have.
template <typename Api, typename Request>
StatusOr<core::Operation> DecodeBatch(const Request& request, core::Operation::Kind kind,
                                      Time now) {
  core::Operation call;
  SLUICE_ASSIGN_OR_RETURN(call.queue, ReadQueueName(request.parent(), "parent"));
  SLUICE_ASSIGN_OR_RETURN(call.operation_id, ReadRequestId(request.request_id()));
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
inline Status CheckSameRequest(const core::Operation& earlier, const core::Operation& call) {
  if (earlier.queue == call.queue && earlier.kind == call.kind) return absl::OkStatus();
  return api::AtField(
      "request_id",
      InvalidArgument("request_id {} is that of an earlier call, which was not {} queue "
                      "{}",
                      call.operation_id,
                      call.kind == core::Operation::Kind::kCreateTasks ? "to create tasks in"
                                                                       : "to delete tasks of",
                      call.queue.ToString()));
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
  SLUICE_ASSIGN_OR_RETURN(
      batch.command.call,
      internal::DecodeBatch<Api>(request, core::Operation::Kind::kCreateTasks, clock_->Now()));
  SLUICE_RETURN_IF_ERROR(
      internal::CheckBatchSize(request.requests_size(), kBatchCreatesMax, "requests"));
  for (const auto& each : request.requests()) {
    if (each.parent() != request.parent()) {
      return api::AtField("requests.parent",
                          InvalidArgument("requests.parent is \"{}\"; it must be the parent of the "
                                          "batch, \"{}\"",
                                          each.parent(), request.parent()));
    }
    SLUICE_RETURN_IF_ERROR(
        DecodeTaskId(each.task(), batch.command.call.queue, request.parent()).status());
  }
  for (auto& each : *request.mutable_requests()) {
    StatusOr<internal::NewTaskCall> decoded = internal::DecodeCreateTask(each);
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
  batch.targets.resize(batch.command.tasks.size());
  for (std::size_t i = 0; i < batch.command.tasks.size(); ++i) {
    core::BatchTask& each = batch.command.tasks[i];
    if (!each.refusal.ok()) continue;
    each.refusal.Update(CheckNewTask(context, each.task, request.parent()));
    each.task.request.trace_parent = context.call->TraceParent();
    if (each.refusal.ok()) EncodeTarget(each.task.request, batch.views[i], &batch.targets[i]);
  }
  engine::Command command = std::move(batch.command);
  core::Operation call = std::get<engine::CreateTasks>(command).call;
  SubmitCommand(
      *engine_, flow_, context, std::move(command),
      [&request](absl::StatusCode code) {
        return code == absl::StatusCode::kAlreadyExists
                   ? Subject{kTaskType, request.requests(0).task().name()}
                   : Subject{kQueueType, request.parent()};
      },
      [this, call = std::move(call), views = std::move(batch.views),
       targets = std::move(batch.targets), &request,
       &response](const Context& last_context, engine::Result& result) mutable {
        const auto& [operation, tasks] = Expect<core::BatchResult>(result);
        Status status = internal::CheckSameRequest(operation, call);
        if (!status.ok()) return flow_.End(last_context, std::move(status));
        std::vector<typename Api::Task> created;
        auto failure = operation.failures.begin();
        for (std::size_t i = 0; created.size() < tasks.size(); ++i) {
          if (failure != operation.failures.end() && failure->index == i) {
            ++failure;
            continue;
          }
          const core::Task& task = tasks[created.size()];
          created.push_back(std::move(targets[i]));
          EncodeTaskFields(FullTaskName(request.parent(), task.body->task_id), task, views[i],
                           &created.back());
        }
        EncodeOperation<Api>(operation, std::move(created), &response);
        // The engine replies once the record of tasks and operation is synced to the log.
        flow_.End(last_context, absl::OkStatus());
      });
}

/// The state of a BatchDeleteTasks call. Its commands end on the lane, or on the thread of the
/// caller if they are rejected.
template <typename Api>
struct TasksService<Api>::Deletion {
  core::Operation call;
  std::vector<TaskName> names;
  std::vector<Status> outcomes;  // of each name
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
  for (const std::string& text : request.names()) {
    SLUICE_ASSIGN_OR_RETURN(TaskName name, ReadTaskName(text, "names"));
    if (name.queue != deletion->call.queue) {
      return api::AtField("names",
                          InvalidArgument("names: \"{}\" is not a task of the parent, \"{}\"", text,
                                          request.parent()));
    }
    deletion->names.push_back(std::move(name));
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
      EndDeletion(context, *deletion, Expect<core::Operation>(*reply), response);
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
    engine_->Submit(engine::RecordOperation{std::move(operation)},
                    [this, context, deletion, &response](engine::Reply reply) {
                      if (!reply.ok()) return flow_.End(context, reply.status());
                      EndDeletion(context, *deletion, Expect<core::Operation>(*reply), response);
                    });
  };
  for (std::size_t i = 0; i < deletion->names.size(); ++i) {
    engine_->Submit(engine::DeleteTask{deletion->names[i]},
                    [deletion, i, record](const engine::Reply& reply) {
                      deletion->outcomes[i] = reply.status();
                      if (--deletion->open_count == 0) record();
                    });
  }
}

template <typename Api>
void TasksService<Api>::EndDeletion(const Context& context, const Deletion& deletion,
                                    const core::Operation& operation,
                                    google::longrunning::Operation& response) {
  Status status = internal::CheckSameRequest(operation, deletion.call);
  if (status.ok()) EncodeOperation<Api>(operation, {}, &response);
  flow_.End(context, std::move(status));
}

}  // namespace sluice::front
