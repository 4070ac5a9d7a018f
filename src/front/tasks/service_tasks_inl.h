// SPDX-License-Identifier: Apache-2.0
#pragma once

// The task methods of the task service; included by service_versions.cc only.

#include <string>
#include <type_traits>
#include <utility>

#include "api/errors.h"
#include "front/tasks/engine_call.h"
#include "front/tasks/methods.h"
#include "front/tasks/names.h"
#include "front/tasks/service.h"
#include "sluice/env/clock.h"

namespace sluice::front {
namespace internal {

struct NewTaskCall {
  engine::CreateTask command;
  TaskView view = TaskView::kBasic;
};

template <typename Request>
StatusOr<NewTaskCall> DecodeCreateTask(Request& request, const Compatibility& compatibility) {
  NewTaskCall call;
  SLUICE_ASSIGN_OR_RETURN(call.command.queue, ReadQueueName(request.parent(), "parent"));
  call.view = DecodeView(request.response_view());
  if (!request.has_task()) return api::AtField("task", InvalidArgument("task is required"));
  SLUICE_ASSIGN_OR_RETURN(
      call.command.task,
      DecodeNewTask(*request.mutable_task(), call.command.queue, request.parent(), compatibility));
  return call;
}

}  // namespace internal

template <typename Api>
void TasksService<Api>::CreateTask(typename Api::CreateTaskRequest& request,
                                   typename Api::Task& response, Call& call) {
  const auto work = [this, &request, &response](const Context& context) {
    StatusOr<internal::NewTaskCall> decoded = internal::DecodeCreateTask(request, compatibility_);
    if (!decoded.ok()) return flow_.End(context, decoded.status());
    if (!accounts_.IsRestricted(context)) {
      return SubmitNewTask(context, std::move(decoded->command), decoded->view, request, response);
    }
    QueueName queue = decoded->command.queue;
    auto check_and_submit = [this, &request, &response, task = *std::move(decoded)](
                                const Context& next_context,
                                const StatusOr<core::QueueTargets>& targets) mutable {
      if (!targets.ok()) return flow_.End(next_context, targets.status());
      Status status =
          accounts_.CheckTaskInQueue(next_context, task.command.task.request, targets->http());
      if (!status.ok()) return flow_.End(next_context, std::move(status));
      SubmitNewTask(next_context, std::move(task.command), task.view, request, response);
    };
    WithTargets(context, std::move(queue), std::move(check_and_submit));
  };
  flow_.Begin(kTasksMethods<Api>[kCreateTask], request.parent(), call, work);
}

namespace internal {

/// The URL of a buffered task, from the override of its queue. The defaults are HTTPS and `/`.
inline std::string BufferUrl(const core::UriOverride& uri) {
  const bool is_http = uri.scheme && *uri.scheme == core::UriScheme::kHttp;
  std::string url = fmt::format("{}://{}", is_http ? "http" : "https", *uri.host);
  if (uri.port && *uri.port != 0) url += fmt::format(":{}", *uri.port);
  const std::string path = uri.path.value_or("");
  if (!path.starts_with('/')) url += '/';
  url += path;
  if (uri.query && !uri.query->empty()) url += '?' + *uri.query;
  return url;
}

}  // namespace internal

template <typename Api>
void TasksService<Api>::BufferTask(typename Api::CreateTaskRequest& request,
                                   typename Api::Task& response, Call& call) {
  const auto work = [this, &request, &response](const Context& context) {
    StatusOr<QueueName> queue = ReadQueueName(request.parent(), "parent");
    if (!queue.ok()) return flow_.End(context, queue.status());
    const auto create = [this, &request, &response](const Context& next_context,
                                                    engine::Result& result) {
      const core::UriOverride& uri = Expect<core::Queue>(result).config.targets.http().uri;
      if (!uri.host) {
        return flow_.End(next_context,
                         FailedPrecondition("queue \"{}\": its http_target has no host; tasks can "
                                            "be buffered only where it has one",
                                            request.parent()));
      }
      request.mutable_task()->mutable_http_request()->set_url(internal::BufferUrl(uri));
      StatusOr<internal::NewTaskCall> decoded = internal::DecodeCreateTask(request, compatibility_);
      if (!decoded.ok()) return flow_.End(next_context, decoded.status());
      SubmitNewTask(next_context, std::move(decoded->command), decoded->view, request, response);
    };
    SubmitCommand(*engine_, flow_, context, engine::GetQueue{*std::move(queue)}, kQueueType,
                  create);
  };
  flow_.Begin(kTasksMethods<Api>[kBufferTask], request.parent(), call, work);
}

template <typename Api>
Status TasksService<Api>::CheckNewTask(const Context& context, const core::NewTask& task,
                                       std::string_view parent) const {
  SLUICE_RETURN_IF_ERROR(accounts_.Check(context, task.request.token));
  if (!MayExceedTaskSize(task, parent)) return absl::OkStatus();
  return CheckTaskSize(task, parent, clock_->Now());
}

template <typename Api>
void TasksService<Api>::SubmitNewTask(const Context& context, engine::CreateTask&& command,
                                      TaskView view, typename Api::CreateTaskRequest& request,
                                      typename Api::Task& response) {
  if (Status status = CheckNewTask(context, command.task, request.parent()); !status.ok()) {
    return flow_.End(context, std::move(status));
  }
  command.task.request.trace_parent = context.call->TraceParent();
  // Encodes most of the response here, so that the lane only adds the id and times.
  BeginNewTask(command.task, request.parent(), view, &response);
  SubmitCommand(
      *engine_, flow_, context, std::move(command),
      [&request](absl::StatusCode code) {
        return code == absl::StatusCode::kAlreadyExists ? Subject{kTaskType, request.task().name()}
                                                        : Subject{kQueueType, request.parent()};
      },
      [this, view, &response](const Context& last_context, engine::Result& result) {
        CompleteNewTask(Expect<core::Task>(result), view, &response);
        // The engine replies once the task's record is synced to the log.
        flow_.End(last_context, absl::OkStatus());
      });
}

template <typename Api>
template <typename Command, typename Request>
void TasksService<Api>::TaskCall(const Method& method, Request& request,
                                 typename Api::Task& response, Call& call) {
  flow_.Begin(method, request.name(), call, [this, &request, &response](const Context& context) {
    StatusOr<TaskName> name = ReadTaskName(request.name(), "name");
    if (!name.ok()) return flow_.End(context, name.status());
    SubmitCommand(*engine_, flow_, context, Command{*std::move(name)}, kTaskType,
                  [this, &request, &response](const Context& last_context, engine::Result& result) {
                    EncodeTask(request.name(), Expect<core::Task>(result),
                               DecodeView(request.response_view()), &response);
                    if (std::is_same_v<Command, engine::RunTask>) ClearDispatchTimes(&response);
                    flow_.End(last_context, absl::OkStatus());
                  });
  });
}

template <typename Api>
void TasksService<Api>::GetTask(typename Api::GetTaskRequest& request, typename Api::Task& response,
                                Call& call) {
  TaskCall<engine::GetTask>(kTasksMethods<Api>[kGetTask], request, response, call);
}

template <typename Api>
void TasksService<Api>::RunTask(typename Api::RunTaskRequest& request, typename Api::Task& response,
                                Call& call) {
  TaskCall<engine::RunTask>(kTasksMethods<Api>[kRunTask], request, response, call);
}

template <typename Api>
void TasksService<Api>::DeleteTask(typename Api::DeleteTaskRequest& request,
                                   google::protobuf::Empty& /*response*/, Call& call) {
  flow_.Begin(kTasksMethods<Api>[kDeleteTask], request.name(), call,
              [this, &request](const Context& context) {
                StatusOr<TaskName> name = ReadTaskName(request.name(), "name");
                if (!name.ok()) return flow_.End(context, name.status());
                SubmitCommand(*engine_, flow_, context, engine::DeleteTask{*std::move(name)},
                              kTaskType, [this](const Context& last_context, engine::Result&) {
                                flow_.End(last_context, absl::OkStatus());
                              });
              });
}

}  // namespace sluice::front
