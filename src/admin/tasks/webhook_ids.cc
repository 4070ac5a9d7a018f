// SPDX-License-Identifier: Apache-2.0
#include "admin/tasks/webhook_ids.h"

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "admin/bulk/batch.h"
#include "base/sluice_headers.h"
#include "core/tasks/flows/queue_options.h"
#include "dispatch/webhook_signature.h"
#include "responses/tasks.h"

namespace sluice::admin::handlers {
namespace {

/// Returns nothing if neither the task, its key nor its queue asks for a signature.
std::optional<std::string> WebhookIdOfWaitingTask(const core::Queue& queue,
                                                  const core::Explanation& explanation) {
  const core::TaskBody& task = *explanation.task.body;
  const auto find_sent = [&](std::string_view name) {
    const core::Header* const of_queue =
        task.request.app_engine ? nullptr
                                : core::FindHeader(queue.config.targets.http().headers, name);
    return of_queue != nullptr ? of_queue : core::FindHeader(task.request.headers, name);
  };
  const bool is_signed_by_key = explanation.key && !explanation.key->settings.sign.empty();
  if (!is_signed_by_key && find_sent(kSignHeader) == nullptr) return std::nullopt;
  if (const core::Header* const own = find_sent(kWebhookIdHeader)) return own->value;
  return dispatch::DefaultWebhookId(queue.name.ToString(), task.origin.value_or(core::TaskOrigin{
                                                               task.task_id, task.create_time}));
}

/// The first reply is the queue, and the others explain its tasks.
Response WebhookIdsResponse(const std::vector<engine::Reply>& replies) {
  const Status error = replies[0].ok() ? FirstErrorExceptNotFound(replies) : replies[0].status();
  if (!error.ok()) return ErrorResponse(error);
  const auto& queue = std::get<core::Queue>(*replies[0]);
  responses::WebhookIds result;
  for (const engine::Reply& reply : std::span(replies).subspan(1)) {
    if (!reply.ok()) continue;  // the task has ended
    const auto& explanation = std::get<core::Explanation>(*reply);
    if (std::optional<std::string> id = WebhookIdOfWaitingTask(queue, explanation)) {
      result.webhook_ids[explanation.task.body->task_id] = *std::move(id);
    }
  }
  return OkResponse(result);
}

StatusOr<std::vector<engine::Command>> ParseWebhookIdsRequest(std::string_view body) {
  requests::GetWebhookIds fields;
  SLUICE_RETURN_IF_ERROR(ParseRequest(body, &fields));
  SLUICE_ASSIGN_OR_RETURN(const QueueName queue, QueueName::Parse(fields.queue));
  SLUICE_ASSIGN_OR_RETURN(const std::vector<std::string> ids, BatchIds(fields.ids));
  std::vector<engine::Command> commands = Commands(engine::GetQueue{queue});
  for (const std::string& id : ids) commands.emplace_back(engine::ExplainTask{{queue, id}});
  return commands;
}

}  // namespace

AsyncResponse GetWebhookIds(Context& /*api*/, const Request& request, Steps& steps) {
  SLUICE_CO_ASSIGN_OR_RETURN(auto commands, ParseWebhookIdsRequest(request.body));
  co_return WebhookIdsResponse(co_await steps.RunAll(std::move(commands)));
}

}  // namespace sluice::admin::handlers
