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

/// A running call, whose steps are defined in order. Its callbacks keep it alive.
class EditedRedrive : public std::enable_shared_from_this<EditedRedrive> {
 public:
  EditedRedrive(const Context& api, Request http, DeadLetterRequest request, Respond respond)
      : api_(api),
        http_(std::move(http)),
        request_(std::move(request)),
        respond_(std::move(respond)) {}

  void Begin() {
    SubmitAll(*api_.parts.engine, *api_.parts.worker,
              Commands(engine::GetQueue{request_.queue},
                       engine::ListDeadLetters{request_.queue, request_.selection}),
              [self = shared_from_this()](const std::vector<engine::Reply>& replies) {
                const Status status = self->OnLetter(replies[0], replies[1]);
                if (!status.ok()) self->respond_(ErrorResponse(status));
              });
  }

 private:
  Status OnLetter(const engine::Reply& queue, const engine::Reply& listing) {
    SLUICE_RETURN_IF_ERROR(queue.status());
    SLUICE_RETURN_IF_ERROR(listing.status());
    const auto& letters = std::get<core::DeadLetterStep>(*listing).letters;
    if (letters.empty()) {
      const std::string id = std::to_string(request_.selection.sequences.front());
      respond_(OkResponse(responses::DeadLettersRedriven{.not_found = std::vector{id}}));
      return {};
    }
    targets_ = std::get<core::Queue>(*queue).config.targets;
    task_ = letters.front().task.body;
    core::NewTask edited{.task_id = task_->task_id, .dispatch_deadline = task_->dispatch_deadline};
    if (task_->retry) edited.retry = *task_->retry;
    SLUICE_ASSIGN_OR_RETURN(edited.request, request_.edit->ApplyTo(task_->request));
    SLUICE_RETURN_IF_ERROR(
        front::CheckTaskSize(edited, request_.queue.ToString(), api_.parts.engine->now()));
    SLUICE_RETURN_IF_ERROR(CheckActAs(core::AccountOfToken(edited.request.token)));
    SLUICE_RETURN_IF_ERROR(
        CheckActAs(front::AccountThatTaskRedirects(edited.request, targets_.http())));
    const core::KeySelection key{.key = core::NamedKeyOf(edited.request, targets_), .count_max = 1};
    request_.selection.edited_request =
        std::make_shared<const core::HttpRequest>(std::move(edited.request));
    SubmitOne<core::KeyPage>(api_, engine::ListKeys{request_.queue, key, 0}, respond_,
                             std::bind_front(&EditedRedrive::OnKey, shared_from_this()));
    return {};
  }

  void OnKey(const core::KeyPage& page) {
    const Status status = CheckEditTakesEffect(
        task_->request, *request_.selection.edited_request,
        page.keys.empty() ? core::KeySettings() : page.keys.front().settings, targets_.http());
    if (!status.ok()) return respond_(ErrorResponse(status));
    RunDeadLetters(std::move(request_), *api_.parts.engine, *api_.parts.worker, respond_);
  }

  [[nodiscard]] Status CheckActAs(std::string_view account) const {
    if (account.empty() || !api_.parts.requires_act_as) return {};
    const access::CallerPtr caller = front::CallerFrom(http_.caller);
    if (caller != nullptr && access::MayActAs(caller->grants, account)) return {};
    return Deny(api_, http_, access::kActAs.name(),
                access::AccountResource(access::kAnyProject, account),
                "The edited task would be sent with this account's token.");
  }

  const Context& api_;
  const Request http_;
  DeadLetterRequest request_;
  const Respond respond_;
  core::QueueTargets targets_;
  std::shared_ptr<const core::TaskBody> task_;  // as it has failed
};

}  // namespace

void RedriveEdited(const Context& api, const Request& http, DeadLetterRequest request,
                   const Respond& respond) {
  const Status allowed = Require(api, http, "cloudtasks.tasks.create", request.queue.ToString(),
                                 "An edit sends a request that the queue has not had before.");
  if (!allowed.ok()) return respond(ErrorResponse(allowed));
  std::make_shared<EditedRedrive>(api, http, std::move(request), respond)->Begin();
}

}  // namespace sluice::admin::handlers
