// SPDX-License-Identifier: Apache-2.0
//
// `tasks:delete` and `tasks:expedite`. A task that has ended since it was selected is skipped.

#include "admin/audit.h"
#include "admin/bulk/batch.h"
#include "admin/bulk/bulk_handlers.h"
#include "responses/tasks.h"

namespace sluice::admin::handlers {
namespace {

/// The first command checks that the queue exists, and each of the others changes a task.
template <typename TaskCommand>
StatusOr<std::vector<engine::Command>> CommandsForIds(std::string_view body) {
  requests::ChangeTasks fields;
  SLUICE_RETURN_IF_ERROR(ParseRequest(body, &fields));
  SLUICE_ASSIGN_OR_RETURN(const QueueName queue, QueueName::Parse(fields.queue));
  SLUICE_ASSIGN_OR_RETURN(const std::vector<std::string> ids, BatchIds(fields.ids));
  std::vector<engine::Command> commands = Commands(engine::GetQueue{queue});
  for (const std::string& id : ids) {
    SLUICE_ASSIGN_OR_RETURN(TaskName name, TaskName::Parse(queue.ToString() + "/tasks/" + id));
    commands.emplace_back(TaskCommand{std::move(name)});
  }
  return commands;
}

AsyncResponse ChangeTasks(Steps& steps, StatusOr<std::vector<engine::Command>> commands,
                          WorkChange change) {
  SLUICE_CO_RETURN_IF_ERROR(commands.status());
  const Replies replies = co_await steps.RunAll(*std::move(commands));
  responses::TasksChanged result;
  for (const engine::Reply& reply : std::span(replies).subspan(1)) {
    ++(reply.ok() ? result.changed : result.skipped);
  }
  Status error = replies[0].status();
  error.Update(FirstErrorExceptNotFound(replies));
  co_return WithWorkCount(change, result.changed,
                          error.ok() ? OkResponse(result) : ErrorResponse(error));
}

}  // namespace

AsyncResponse DeleteTasks(Context& /*api*/, const Request& request, Steps& steps) {
  return ChangeTasks(steps, CommandsForIds<engine::DeleteTask>(request.body), WorkChange::kRemoved);
}

AsyncResponse ExpediteTasks(Context& /*api*/, const Request& request, Steps& steps) {
  return ChangeTasks(steps, CommandsForIds<engine::ExpediteTask>(request.body),
                     WorkChange::kQueued);
}

}  // namespace sluice::admin::handlers
