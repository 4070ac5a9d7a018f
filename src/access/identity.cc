// SPDX-License-Identifier: Apache-2.0
#include "access/identity.h"

#include <algorithm>

#include "access/resource_pattern.h"

namespace sluice::access {
namespace {

constexpr std::string_view kUser = "user:";
constexpr std::string_view kServiceAccount = "serviceAccount:";
constexpr std::string_view kGroup = "group:";
constexpr std::string_view kDomain = "domain:";
constexpr std::string_view kGoogleAccounts = ".gserviceaccount.com";

}  // namespace

std::string MemberOf(std::string_view name) {
  if (name.starts_with(kUser) || name.starts_with(kServiceAccount)) return std::string(name);
  const bool is_user = name.find('@') != std::string_view::npos && !name.ends_with(kGoogleAccounts);
  return std::string(is_user ? kUser : kServiceAccount).append(name);
}

Status CheckMember(std::string_view member) {
  if (member == kAllUsers || member == kAllAuthenticatedUsers) return absl::OkStatus();
  for (const std::string_view kind : {kUser, kServiceAccount, kGroup, kDomain}) {
    if (member.starts_with(kind) && member.size() > kind.size()) return absl::OkStatus();
  }
  return InvalidArgument(
      "\"{}\" is not a member: write user:EMAIL, serviceAccount:NAME, group:NAME, domain:DOMAIN, "
      "allAuthenticatedUsers or allUsers",
      member);
}

bool Includes(std::string_view member, const Identity& identity) {
  if (member == kAllUsers) return true;
  if (identity.is_anonymous()) return false;
  if (member == kAllAuthenticatedUsers) return true;
  if (member.starts_with(kGroup)) {
    const std::string_view name = member.substr(kGroup.size());
    return std::ranges::any_of(
        identity.groups, [name](const std::string& group) { return FitsWildcards(group, name); });
  }
  if (member.starts_with(kDomain)) {
    const std::size_t at = identity.member.rfind('@');
    return at != std::string::npos &&
           FitsWildcards(std::string_view(identity.member).substr(at + 1),
                         member.substr(kDomain.size()));
  }
  return FitsWildcards(identity.member, member);
}

}  // namespace sluice::access
