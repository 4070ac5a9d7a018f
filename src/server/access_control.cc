// SPDX-License-Identifier: Apache-2.0
#include "server/access_control.h"

#include <algorithm>
#include <string>

#include "access/identity.h"

namespace sluice::server {
namespace {

std::vector<std::string> IssuersOf(const config::AccessOptions& options) {
  std::vector<std::string> issuers;
  issuers.reserve(options.issuers.size());
  for (const std::string& entry : options.issuers) {
    issuers.push_back(config::ParseIssuerKeys(entry)->issuer);
  }
  return issuers;
}

std::unique_ptr<front::StoredPolicies> PoliciesOf(const config::AccessOptions& options,
                                                  const AccessControl::Dependencies& parts) {
  if (!options.iam_policies) return nullptr;
  return std::make_unique<front::StoredPolicies>(parts.engine, parts.clock, parts.worker);
}

void WarnOfMissingAuthentication(const Settings& settings, telemetry::Logger& log) {
  const config::AccessOptions& options = settings.options.access;
  if (!options.tokens.empty() || !options.client_ca.empty() || !options.issuers.empty()) return;
  const auto needs_identity = [](const access::Binding& binding) {
    return std::ranges::find(binding.members, access::kAllUsers) == binding.members.end();
  };
  if (std::ranges::none_of(settings.config.bindings, needs_identity)) return;
  log.Warn(
      "authentication_missing",
      {{"reason", "access.bindings gives roles to members, but they have no way to authenticate"},
       {"advice", "set access.tokens, access.client_ca or access.issuers"}});
}

}  // namespace

StatusOr<std::unique_ptr<AccessControl>> AccessControl::Start(const Settings& settings,
                                                              const Dependencies& dependencies) {
  auto access = std::make_unique<AccessControl>(settings, dependencies);
  SLUICE_RETURN_IF_ERROR(access->sources_.Load());
  WarnOfMissingAuthentication(settings, *dependencies.log);
  return access;
}

Status AccessControl::CheckFiles(const Settings& settings, Dependencies dependencies) {
  front::Refusals unused(nullptr);
  dependencies.refusals = &unused;
  return AccessControl(settings, dependencies).sources_.ReadFiles();
}

Status AccessControl::Check(const Settings& settings, const Dependencies& dependencies) {
  SLUICE_RETURN_IF_ERROR(CheckFiles(settings, dependencies));
  WarnOfMissingAuthentication(settings, *dependencies.log);
  return {};
}

AccessControl::AccessControl(const Settings& settings, const Dependencies& dependencies)
    : authenticator_(IssuersOf(settings.options.access), settings.options.access.audiences,
                     {.has_client_ca = !settings.options.access.client_ca.empty(),
                      .email_issuers = settings.options.access.trusted_email_issuers}),
      sources_(settings.options.access, &authenticator_, dependencies.clock, dependencies.files,
               dependencies.log),
      policies_(PoliciesOf(settings.options.access, dependencies)),
      calls_(&authenticator_, dependencies.clock, dependencies.refusals, policies_.get(),
             settings.options.access.require_act_as),
      guard_({&authenticator_, dependencies.clock, dependencies.refusals, policies_ != nullptr}) {
  authenticator_.SetBindings(settings.config.bindings);
}

void AccessControl::Reload(const Settings& settings) {
  authenticator_.SetBindings(settings.config.bindings);
  calls_.queue_targets().Clear();  // the file may have changed queues
  sources_.Refresh();
}

void AccessControl::ForgetResources() {
  if (policies_ != nullptr) policies_->Clear();
  calls_.queue_targets().Clear();
}

}  // namespace sluice::server
