// SPDX-License-Identifier: Apache-2.0
#include "admin/dead_letters/edited_redrive.h"

#include <memory>
#include <string_view>
#include <utility>
#include <vector>

#include "access/act_as.h"
#include "admin/dead_letters/dead_letters.h"
#include "core/tasks/flows/task_key.h"
#include "front/access/entry_guard.h"
#include "front/tasks/service_accounts.h"
#include "front/tasks/task_codec.h"

namespace sluice::admin::handlers {
namespace {

Status CheckActAs(const Context& api, const Request& http, std::string_view account) {
  if (account.empty() || !api.parts.requires_act_as) return {};
  const access::CallerPtr caller = front::CallerFrom(http.caller);
  if (caller != nullptr && access::MayActAs(caller->grants, account)) return {};
  return Deny(api, http, access::kActAs.name(),
              access::AccountResource(access::kAnyProject, account),
              "The edited task would be sent with this account's token.");
}

}  // namespace

AsyncResponse RedriveEdited(const Context& api, const Request& http, Steps& steps,
                            DeadLetterRequest request) {
  SLUICE_CO_RETURN_IF_ERROR(Require(api, http, "cloudtasks.tasks.create", request.queue.ToString(),
                                    "An edit sends a request that the queue has not had before."));
  SLUICE_CO_ASSIGN_OR_RETURN(const auto queue,
                             co_await steps.Run<core::Queue>(engine::GetQueue{request.queue}));
  const engine::ListDeadLetters list{request.queue, request.selection};
  SLUICE_CO_ASSIGN_OR_RETURN(const auto listed, co_await steps.Run<core::DeadLetterStep>(list));
  if (listed.letters.empty()) {
    const std::string id = std::to_string(request.selection.sequences.front());
    co_return OkResponse(responses::DeadLettersRedriven{.not_found = std::vector{id}});
  }

  const core::QueueTargets& targets = queue.config.targets;
  const core::TaskBody& failed = *listed.letters.front().task.body;
  core::NewTask edited{.task_id = failed.task_id, .dispatch_deadline = failed.dispatch_deadline};
  if (failed.retry) edited.retry = *failed.retry;
  SLUICE_CO_ASSIGN_OR_RETURN(edited.request, request.edit->ApplyTo(failed.request));
  SLUICE_CO_RETURN_IF_ERROR(front::CheckTaskSize(edited, request.queue.ToString(), steps.now()));
  SLUICE_CO_RETURN_IF_ERROR(CheckActAs(api, http, core::AccountOfToken(edited.request.token)));
  SLUICE_CO_RETURN_IF_ERROR(
      CheckActAs(api, http, front::AccountThatTaskRedirects(edited.request, targets.http())));

  const engine::ListKeys find_key{
      request.queue, {.key = core::NamedKeyOf(edited.request, targets), .count_max = 1}, 0};
  SLUICE_CO_ASSIGN_OR_RETURN(const auto page, co_await steps.Run<core::KeyPage>(find_key));
  SLUICE_CO_RETURN_IF_ERROR(CheckEditTakesEffect(
      failed.request, edited.request,
      page.keys.empty() ? core::KeySettings() : page.keys.front().settings, targets.http()));

  request.selection.edited_request =
      std::make_shared<const core::HttpRequest>(std::move(edited.request));
  co_return co_await RunDeadLetters(steps, request);
}

}  // namespace sluice::admin::handlers
