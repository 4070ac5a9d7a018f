// SPDX-License-Identifier: Apache-2.0
#include "front/tasks/iam_policy_rules.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <initializer_list>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "api/errors.h"

namespace sluice::front {
namespace {

constexpr std::array<std::string_view, 16> kQueuePermissions{
    "cloudtasks.queues.create",       "cloudtasks.queues.delete",
    "cloudtasks.queues.get",          "cloudtasks.queues.getIamPolicy",
    "cloudtasks.queues.list",         "cloudtasks.queues.pause",
    "cloudtasks.queues.purge",        "cloudtasks.queues.resume",
    "cloudtasks.queues.setIamPolicy", "cloudtasks.queues.update",
    "cloudtasks.tasks.create",        "cloudtasks.tasks.delete",
    "cloudtasks.tasks.fullView",      "cloudtasks.tasks.get",
    "cloudtasks.tasks.list",          "cloudtasks.tasks.run"};

/// Removes the first of `prefixes` with which `text` begins, and returns whether there is one.
bool TakeAnyPrefix(std::string_view* text, std::initializer_list<std::string_view> prefixes) {
  const auto* const found = std::ranges::find_if(
      prefixes, [text](std::string_view prefix) { return text->starts_with(prefix); });
  if (found == prefixes.end()) return false;
  text->remove_prefix(found->size());
  return true;
}

/// Whether `text` is not empty and has only ASCII letters, digits and `marks`.
bool IsWordWith(std::string_view text, std::string_view marks) {
  return !text.empty() && std::ranges::all_of(text, [marks](char c) {
    return absl::ascii_isalnum(static_cast<unsigned char>(c)) ||
           marks.find(c) != std::string_view::npos;
  });
}

bool IsIamRole(std::string_view role) {
  if (TakeAnyPrefix(&role, {"projects/", "organizations/"})) {
    const std::size_t slash = role.find('/');
    if (slash == 0 || slash == std::string_view::npos) return false;
    role.remove_prefix(slash + 1);
  }
  return TakeAnyPrefix(&role, {"roles/"}) && IsWordWith(role, "._");
}

bool IsMemberAddress(std::string_view text) {
  const std::size_t at = text.find('@');
  return at != std::string_view::npos && IsWordWith(text.substr(0, at), "!#$%&'+-./=?^_`{|}~") &&
         IsWordWith(text.substr(at + 1), "-.");
}

/// PROJECT.svc.id.goog[NAMESPACE/NAME]
bool IsKubernetesAccount(std::string_view text) {
  return text.find(".svc.id.goog[") != std::string_view::npos && text.ends_with(']');
}

bool IsIamMember(std::string_view member) {
  if (member == "allUsers" || member == "allAuthenticatedUsers") return true;
  if (TakeAnyPrefix(&member, {"domain:"})) return IsWordWith(member, "-.");
  if (TakeAnyPrefix(&member, {"projectOwner:", "projectEditor:", "projectViewer:"})) {
    return IsWordWith(member, "-.:");
  }
  if (TakeAnyPrefix(&member, {"deleted:"})) member = member.substr(0, member.rfind("?uid="));
  if (TakeAnyPrefix(&member, {"principal://", "principalSet://", "principalHierarchy://"})) {
    return !member.empty();
  }
  if (TakeAnyPrefix(&member, {"serviceAccount:"})) {
    return IsMemberAddress(member) || IsKubernetesAccount(member);
  }
  return TakeAnyPrefix(&member, {"user:", "group:"}) && IsMemberAddress(member);
}

Status InvalidBinding(std::string_view problem) {
  return api::AtField("policy.bindings", InvalidArgument("policy.bindings: {}", problem));
}

Status InvalidPermissions(std::string_view problem) {
  return api::AtField("permissions", InvalidArgument("permissions: {}", problem));
}

/// The role and the serialized condition.
std::pair<std::string, std::string> ConditionalRoleOf(const google::iam::v1::Binding& binding) {
  return {binding.role(), binding.condition().SerializeAsString()};
}

}  // namespace

Status CheckAdditions(const google::iam::v1::Policy& stored, const google::iam::v1::Policy& changed,
                      const Compatibility& compatibility) {
  std::set<std::string_view> roles;
  std::set<std::string_view> members;
  std::set<std::pair<std::string, std::string>> conditions;
  for (const google::iam::v1::Binding& binding : stored.bindings()) {
    roles.insert(binding.role());
    members.insert(binding.members().begin(), binding.members().end());
    if (binding.has_condition()) conditions.insert(ConditionalRoleOf(binding));
  }
  Status role_error;
  Status member_error;
  Status condition_error;
  for (const google::iam::v1::Binding& binding : changed.bindings()) {
    if (role_error.ok() && !IsIamRole(binding.role()) && !roles.contains(binding.role())) {
      role_error = InvalidBinding(fmt::format(
          "role \"{:.256}\" does not have the form roles/NAME, projects/PROJECT/roles/NAME "
          "or organizations/ORGANIZATION/roles/NAME",
          binding.role()));
    }
    for (const std::string& member : binding.members()) {
      if (!member_error.ok() || IsIamMember(member) || members.contains(member)) continue;
      member_error =
          InvalidBinding(fmt::format("member \"{:.256}\" does not have a form such as user:EMAIL, "
                                     "serviceAccount:EMAIL, group:EMAIL or domain:DOMAIN",
                                     member));
    }
    if (binding.has_condition() && !conditions.contains(ConditionalRoleOf(binding))) {
      condition_error = InvalidBinding("the policy of this resource cannot have conditions");
    }
  }
  SLUICE_RETURN_IF_ERROR(compatibility.Refuse("iam-role", role_error));
  SLUICE_RETURN_IF_ERROR(compatibility.Refuse("iam-member", member_error));
  return compatibility.Refuse("iam-condition", condition_error);
}

bool IsQueuePermission(std::string_view name) {
  return std::ranges::find(kQueuePermissions, name) != kQueuePermissions.end();
}

bool IsPubsubPermission(std::string_view name) {
  if (!TakeAnyPrefix(&name, {"pubsub."})) return false;
  const std::size_t dot = name.find('.');
  return dot != std::string_view::npos && IsWordWith(name.substr(0, dot), "") &&
         IsWordWith(name.substr(dot + 1), "");
}

Status CheckTestedPermissions(const google::iam::v1::TestIamPermissionsRequest& request,
                              bool (*applies)(std::string_view),
                              const Compatibility& compatibility) {
  Status refusal;
  if (request.permissions().empty()) refusal = InvalidPermissions("at least one is required");
  for (const std::string& permission : request.permissions()) {
    if (permission.find('*') != std::string::npos) {
      return InvalidPermissions(fmt::format("\"{}\" has a wildcard", permission));
    }
    if (refusal.ok() && !applies(permission)) {
      refusal = InvalidPermissions(
          fmt::format("\"{:.256}\" is not a permission on this resource", permission));
    }
  }
  return compatibility.Refuse("iam-permissions", refusal);
}

}  // namespace sluice::front
