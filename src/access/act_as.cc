// SPDX-License-Identifier: Apache-2.0
#include "access/act_as.h"

#include "sluice/status.h"

namespace sluice::access {
namespace {

constexpr std::string_view kProjectDomain = ".iam.gserviceaccount.com";
constexpr std::string_view kEveryAccount = "projects/-/serviceAccounts/*";

/// Empty if the address names none.
std::string_view ProjectOfAccount(std::string_view account) {
  const std::size_t at = account.find('@');
  if (at == std::string_view::npos || !account.ends_with(kProjectDomain)) return {};
  const std::string_view project =
      account.substr(at + 1, account.size() - kProjectDomain.size() - at - 1);
  return project.find_first_of("/@") == std::string_view::npos ? project : std::string_view();
}

}  // namespace

std::string AccountResource(std::string_view project, std::string_view account) {
  std::string resource = fmt::format("projects/{}/serviceAccounts/", project);
  // With a slash, an address would lie below another one, and a role covers what lies below.
  for (const char c : account) {
    if (c == '/') {
      resource += "%2F";
    } else {
      resource += c;
    }
  }
  return resource;
}

bool MayActAs(const Grants& grants, std::string_view account) {
  if (grants.Allow(kActAs, AccountResource(kAnyProject, account))) return true;
  const std::string_view project = ProjectOfAccount(account);
  return !project.empty() && grants.Allow(kActAs, AccountResource(project, account));
}

bool MayActAsAllOf(const Grants& grants, std::string_view project) {
  return grants.Allow(kActAs, kEveryAccount) ||
         (project != kAnyProject && grants.Allow(kActAs, AccountResource(project, kAllAccounts)));
}

bool MayRedirectTokens(const Grants& grants, std::string_view project, std::string_view account) {
  return account.empty() ? MayActAsAllOf(grants, project) : MayActAs(grants, account);
}

}  // namespace sluice::access
