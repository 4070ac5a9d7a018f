// SPDX-License-Identifier: Apache-2.0
#include "server/access_warnings.h"

#include <algorithm>
#include <set>
#include <string>

#include "access/act_as.h"
#include "access/identity.h"
#include "access/policy.h"

namespace sluice::server {
namespace {

/// A client that `member` stands for, and that belongs to no other group.
access::Identity SomeoneIn(const std::string& member) {
  if (member == access::kAllUsers) return {};
  const std::string name = member.substr(member.find(':') + 1);
  if (member.starts_with("group:")) return {.member = "user:", .groups = {name}};
  return {.member = member.starts_with("domain:") ? "user:@" + name : member, .groups = {}};
}

/// The account whose token `queue` sends, if any.
std::string AccountOfQueue(const config::QueueDeclaration& queue) {
  const auto& targets = queue.settings.targets;
  if (targets == nullptr) return "";
  return targets->oidc_email.value_or("") + targets->oauth_email.value_or("");  // at most one
}

/// The same, unless the queue's uri_override fixes the scheme and host.
std::string AccountThatSendersUse(const config::QueueDeclaration& queue) {
  const auto& targets = queue.settings.targets;
  if (targets == nullptr) return "";
  const bool names_origin = targets->host && *targets->host && targets->scheme && *targets->scheme;
  if (names_origin && targets->mode != core::UriEnforceMode::kIfNotExists) return "";
  return AccountOfQueue(queue);
}

/// Whether the grants allow updating the keys of some queue, but not setting their URLs. Of a queue
/// that the file does not declare, we know neither the project nor the token.
bool LacksActAsForKeyUrls(const access::Grants& grants, const config::Config& declared) {
  constexpr access::Permission kUpdate("sluice.keys.update");
  if (!grants.AllowSomewhere(access::kActAs)) return grants.AllowSomewhere(kUpdate);
  return std::ranges::any_of(declared.queues, [&](const config::QueueDeclaration& queue) {
    return grants.Allow(kUpdate, queue.name.ToString()) &&
           !access::MayRedirectTokens(grants, queue.name.location.project, AccountOfQueue(queue));
  });
}

/// Warns of members that send or redirect a token, but may not use its service account.
void WarnOfMissingActAs(const Settings& settings, telemetry::Logger& log) {
  if (!settings.options.access.require_act_as) return;
  constexpr access::Permission kCreate("cloudtasks.tasks.create");
  const auto warn = [&log](const std::string& reason) {
    log.Warn("act_as_missing",
             {{"reason", reason},
              {"advice",
               "bind roles/iam.serviceAccountUser to each client that needs tokens or sets URLs"}});
  };
  const config::Config& declared = settings.config;
  std::set<std::string> members;
  for (const access::Binding& each : declared.bindings)
    members.insert(each.members.begin(), each.members.end());
  bool has_plain_sender = false;
  for (const std::string& member : members) {
    const access::Grants grants(declared.bindings, SomeoneIn(member));
    has_plain_sender |= grants.AllowSomewhere(kCreate) && !grants.AllowSomewhere(access::kActAs);
    if (LacksActAsForKeyUrls(grants, declared)) {
      warn(
          fmt::format("{} may update keys, but may get status 403 if it sets a key's URL", member));
    }
    for (const config::QueueDeclaration& queue : declared.queues) {
      const std::string account = AccountThatSendersUse(queue);
      if (account.empty() || !grants.Allow(kCreate, queue.name.ToString()) ||
          access::MayActAs(grants, account)) {
        continue;
      }
      warn(fmt::format("{} may get status 403 from {}, because that queue sends a token of {}",
                       member, queue.name.ToString(), account));
      break;
    }
  }
  // The settings do not show which senders ask for the tokens of these accounts.
  const auto only_acts_as = [](const access::Binding& binding) {
    return binding.permissions == access::kOnlyActAs;
  };
  if (has_plain_sender && !settings.options.tokens_service_accounts.empty() &&
      std::ranges::none_of(declared.bindings, only_acts_as)) {
    warn("a sender gets status 403 if its task has a token");
  }
}

void WarnOfUnlistedHosts(const config::ServerOptions& options, telemetry::Logger& log) {
  if (!options.web.checks_browsers || !options.web.hosts.empty() ||
      std::ranges::all_of(options.listen, &config::ListenAddress::is_loopback)) {
    return;
  }
  log.Warn("allowed_hosts_missing",
           {{"reason", "a browser that reaches this server under a public name gets status 403"},
            {"advice", "list all names by which clients reach it in http.allowed_hosts"}});
}

}  // namespace

void WarnOfRefusedClients(const Settings& settings, telemetry::Logger& log) {
  WarnOfMissingActAs(settings, log);
  WarnOfUnlistedHosts(settings.options, log);
}

}  // namespace sluice::server
