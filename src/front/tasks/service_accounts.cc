// SPDX-License-Identifier: Apache-2.0
#include "front/tasks/service_accounts.h"

#include <algorithm>
#include <variant>

#include "access/act_as.h"
#include "api/errors.h"
#include "base/server_address.h"
#include "base/url.h"
#include "core/tasks/commands/target_config.h"
#include "core/tasks/flows/queue_options.h"

namespace sluice::front {
namespace {

using core::AccountOfToken;

/// Whether a task for `url` goes to the origin that the override names, by default with HTTPS and
/// the port of the scheme.
bool IsOriginOfQueue(std::string_view url, const core::UriOverride& uri) {
  if (!uri.host || uri.mode == core::UriEnforceMode::kIfNotExists) return false;
  if (!uri.scheme && SchemeOf(url) != UrlScheme::kHttps) return false;
  if (uri.port) return true;
  return SplitUrl(url).authority.find(':') == std::string_view::npos;
}

void SetUriAndToken(const core::HttpTarget& target, core::TargetPatch* patch) {
  patch->scheme.emplace(target.uri.scheme);
  patch->host.emplace(target.uri.host);
  patch->port.emplace(target.uri.port);
  patch->path.emplace(target.uri.path);
  patch->query.emplace(target.uri.query);
  patch->mode = target.uri.mode;
  const auto* const oauth = std::get_if<core::OAuthToken>(&target.token);
  patch->oauth_email = oauth == nullptr ? "" : oauth->service_account_email;
  patch->oauth_scope = oauth == nullptr ? "" : oauth->scope;
  const auto* const oidc = std::get_if<core::OidcToken>(&target.token);
  patch->oidc_email = oidc == nullptr ? "" : oidc->service_account_email;
  patch->oidc_audience = oidc == nullptr ? "" : oidc->audience;
}

}  // namespace

std::string_view AccountThatTaskRedirects(const core::HttpRequest& task,
                                          const core::HttpTarget& queue) {
  const std::string_view account = AccountOfToken(queue.token);
  return account.empty() || task.app_engine || IsOriginOfQueue(task.url, queue.uri) ? "" : account;
}

bool SetsUriOrToken(const core::TargetPatch* patch) {
  return patch != nullptr && (patch->scheme || patch->host || patch->port || patch->path ||
                              patch->query || patch->mode || patch->oauth_email ||
                              patch->oauth_scope || patch->oidc_email || patch->oidc_audience);
}

core::QueueTopics NewTopics(const QueueName& queue, const core::QueueTargets& present,
                            const core::TargetPatch* patch) {
  if (patch == nullptr || !patch->headers) return {};
  const std::string& project = queue.location.project;
  const core::QueueTopics before = core::TopicsIn(project, present.http().headers);
  core::QueueTopics topics = core::TopicsIn(project, *patch->headers);
  if (topics.events == before.events) topics.events.clear();
  if (topics.results == before.results) topics.results.clear();
  return topics;
}

bool ServiceAccounts::IsRestricted(const Context& context) const {
  if (access_ == nullptr || !access_->requires_act_as()) return false;
  const access::Caller* const caller = context.call->caller();
  return caller == nullptr || !access::MayActAsAllOf(caller->grants, access::kAnyProject);
}

Status ServiceAccounts::CheckActAs(const Context& context, std::string_view email,
                                   std::string_view explanation) const {
  if (!IsRestricted(context)) return absl::OkStatus();
  const access::Caller* const caller = context.call->caller();
  if (caller != nullptr && access::MayActAs(caller->grants, email)) return absl::OkStatus();
  return access_->DenyActAs(*context.method, caller,
                            access::AccountResource(access::kAnyProject, email), explanation);
}

Status ServiceAccounts::CheckEmail(const Context& context, const std::string& email,
                                   std::string_view field) const {
  if (email.empty()) return absl::OkStatus();
  SLUICE_RETURN_IF_ERROR(CheckActAs(context, email, ""));
  if (known_.empty() || std::ranges::find(known_, email) != known_.end()) return absl::OkStatus();
  return api::AtField(field,
                      NotFound("{}: service account \"{}\" does not exist; this server knows "
                               "those of its option tokens.service_accounts",
                               field, email));
}

Status ServiceAccounts::Check(const Context& context, const core::Token& token) const {
  if (const auto* oauth = std::get_if<core::OAuthToken>(&token)) {
    return CheckEmail(context, oauth->service_account_email,
                      "task.http_request.oauth_token.service_account_email");
  }
  if (const auto* oidc = std::get_if<core::OidcToken>(&token)) {
    return CheckEmail(context, oidc->service_account_email,
                      "task.http_request.oidc_token.service_account_email");
  }
  return absl::OkStatus();
}

Status ServiceAccounts::Check(const Context& context, const core::TargetPatch* patch) const {
  if (patch == nullptr) return absl::OkStatus();
  SLUICE_RETURN_IF_ERROR(CheckEmail(context, patch->oauth_email.value_or(""),
                                    "queue.http_target.oauth_token.service_account_email"));
  return CheckEmail(context, patch->oidc_email.value_or(""),
                    "queue.http_target.oidc_token.service_account_email");
}

Status ServiceAccounts::Check(const Context& context,
                              const std::optional<core::PushTarget>& push) const {
  if (!push || !push->has_token) return absl::OkStatus();
  return CheckEmail(context, push->service_account_email,
                    "push_config.oidc_token.service_account_email");
}

Status ServiceAccounts::CheckJob(const Context& context, const core::Token& token) const {
  return CheckEmail(context, std::string(AccountOfToken(token)), "http_target");
}

Status ServiceAccounts::CheckTaskInQueue(const Context& context, const core::HttpRequest& task,
                                         const core::HttpTarget& queue) const {
  const std::string_view account = AccountThatTaskRedirects(task, queue);
  if (account.empty()) return absl::OkStatus();
  return CheckActAs(context, account,
                    "The queue sends this account's token, and the task can choose where it "
                    "goes, because no uri_override fixes the scheme, host and port.");
}

Status ServiceAccounts::CheckQueueChange(const Context& context, const QueueName& queue,
                                         const core::QueueTargets& present,
                                         std::shared_ptr<const core::TargetPatch>* patch) const {
  if (!SetsUriOrToken(patch->get()) || !IsRestricted(context)) return absl::OkStatus();
  SLUICE_ASSIGN_OR_RETURN(const core::QueueTargets merged,
                          core::MergeTargets(fmt::format("queue \"{}\"", queue.ToString()),
                                             queue.location, present, **patch));
  const core::HttpTarget& changed = merged.http();
  const bool is_changed =
      changed.uri != present.http().uri || changed.token != present.http().token;
  const std::string_view account = AccountOfToken(changed.token);
  if (is_changed && !account.empty()) {
    SLUICE_RETURN_IF_ERROR(CheckActAs(context, account, "The queue sends this account's token."));
  } else if (is_changed && changed.uri != core::UriOverride{}) {
    // Which accounts its tasks will name is not known, so those of the project stand for them.
    const access::Caller* const caller = context.call->caller();
    const std::string& project = queue.location.project;
    if (caller == nullptr || !access::MayActAsAllOf(caller->grants, project)) {
      return access_->DenyActAs(*context.method, caller,
                                access::AccountResource(project, access::kAllAccounts),
                                "A uri_override redirects the tokens of the queue's tasks.");
    }
  }
  auto checked = std::make_shared<core::TargetPatch>(**patch);
  SetUriAndToken(changed, checked.get());
  *patch = std::move(checked);
  return absl::OkStatus();
}

}  // namespace sluice::front
