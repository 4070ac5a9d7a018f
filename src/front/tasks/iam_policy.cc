// SPDX-License-Identifier: Apache-2.0
#include "front/tasks/iam_policy.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "access/token_table.h"
#include "api/errors.h"
#include "api/field_mask.h"
#include "front/tasks/iam_policy_rules.h"

namespace sluice::front {
namespace {

using google::iam::v1::Binding;
using google::iam::v1::Policy;

constexpr int kPlainVersion = 1;
constexpr int kConditionsVersion = 3;
constexpr std::size_t kConditionHashDigits = 20;

Status CheckVersion(int version, std::string_view field) {
  if (version == 0 || version == kPlainVersion || version == kConditionsVersion) {
    return absl::OkStatus();
  }
  return api::AtField(field, InvalidArgument("{} is {}; there are 0, 1 and 3", field, version));
}

bool HasConditions(const Policy& policy) {
  return std::any_of(policy.bindings().begin(), policy.bindings().end(),
                     [](const Binding& binding) { return binding.has_condition(); });
}

/// The role as version 1 shows it, which differs for each condition.
std::string PlainRole(const Binding& binding) {
  if (!binding.has_condition()) return binding.role();
  const std::string hash = access::TokenHash(binding.condition().SerializeAsString());
  return fmt::format("{}_withcond_{}", binding.role(), hash.substr(0, kConditionHashDigits));
}

void DropEmptyBindings(Policy* policy) {
  auto& bindings = *policy->mutable_bindings();
  const auto is_empty = [](const Binding& binding) { return binding.members().empty(); };
  bindings.erase(std::remove_if(bindings.begin(), bindings.end(), is_empty), bindings.end());
}

StatusOr<Policy> ApplyPolicyMask(const Policy& stored,
                                 const google::iam::v1::SetIamPolicyRequest& request) {
  SLUICE_ASSIGN_OR_RETURN(
      const api::FieldSelection named,
      api::FieldSelection::Resolve(request.update_mask(), *Policy::descriptor(), "update_mask"));
  const Policy& given = request.policy();
  const bool has_mask = request.update_mask().paths_size() > 0;
  Policy merged = stored;
  if (!has_mask || named.Includes("bindings")) {
    *merged.mutable_bindings() = given.bindings();
    merged.set_version(given.version());
  }
  if (has_mask && named.Includes("version")) merged.set_version(given.version());
  if (has_mask && named.Includes("audit_configs")) {
    *merged.mutable_audit_configs() = given.audit_configs();
  }
  merged.clear_etag();
  return merged;
}

Status CheckBindings(const Policy& policy) {
  SLUICE_RETURN_IF_ERROR(CheckVersion(policy.version(), "policy.version"));
  int members = 0;
  for (const Binding& binding : policy.bindings()) {
    if (binding.role().empty()) {
      return api::AtField("policy.bindings",
                          InvalidArgument("policy.bindings: a binding with members needs a role"));
    }
    members += binding.members_size();
  }
  if (members > kPolicyMembersMax) {
    return api::AtField("policy.bindings",
                        InvalidArgument("policy.bindings have {} members; allowed are {}", members,
                                        kPolicyMembersMax));
  }
  if (HasConditions(policy) && policy.version() != kConditionsVersion) {
    return api::AtField("policy.version",
                        InvalidArgument("policy.version is {}; a binding with a condition needs 3",
                                        policy.version()));
  }
  return absl::OkStatus();
}

Status CheckPolicySize(const Policy& policy) {
  const std::size_t bytes = policy.ByteSizeLong();
  if (bytes <= kPolicyBytesMax) return absl::OkStatus();
  return api::AtField(
      "policy", InvalidArgument("policy takes {} bytes; allowed are {}", bytes, kPolicyBytesMax));
}

/// Leaves one binding for each role and condition, in order. A role that stands for a conditional
/// binding of `stored` gets that condition back.
void MergeBindings(const Policy& stored, Policy* policy) {
  struct Merged {
    Binding binding;  // without members
    std::set<std::string> members;
  };
  std::map<std::string, Merged> by_role;  // by PlainRole
  const auto add = [&by_role](const Binding& binding) -> Merged& {
    Merged& merged = by_role[PlainRole(binding)];
    if (!merged.binding.has_condition()) merged.binding.set_role(binding.role());
    if (binding.has_condition()) *merged.binding.mutable_condition() = binding.condition();
    return merged;
  };
  for (const Binding& binding : stored.bindings()) add(binding);
  for (const Binding& binding : policy->bindings()) {
    add(binding).members.insert(binding.members().begin(), binding.members().end());
  }
  policy->clear_bindings();
  for (auto& [role, merged] : by_role) {
    if (merged.members.empty()) continue;
    for (const std::string& member : merged.members) merged.binding.add_members(member);
    *policy->add_bindings() = std::move(merged.binding);
  }
}

}  // namespace

Status CheckRequestedVersion(const google::iam::v1::GetPolicyOptions& options) {
  return CheckVersion(options.requested_policy_version(), "options.requested_policy_version");
}

StatusOr<Policy> ChangePolicy(const Policy& stored,
                              const google::iam::v1::SetIamPolicyRequest& request,
                              const Compatibility& compatibility) {
  SLUICE_ASSIGN_OR_RETURN(Policy policy, ApplyPolicyMask(stored, request));
  DropEmptyBindings(&policy);
  SLUICE_RETURN_IF_ERROR(CheckBindings(policy));
  MergeBindings(stored, &policy);
  policy.set_version(HasConditions(policy) ? kConditionsVersion : kPlainVersion);
  SLUICE_RETURN_IF_ERROR(CheckPolicySize(policy));
  SLUICE_RETURN_IF_ERROR(CheckAdditions(stored, policy, compatibility));
  return policy;
}

Policy ViewOfPolicy(Policy stored, int version, bool has_access_control) {
  if (stored.ByteSizeLong() == 0) return stored;  // never set: it has no version
  const bool sees_conditions =
      version == kConditionsVersion || (version == 0 && !has_access_control);
  if (!sees_conditions) {
    for (Binding& binding : *stored.mutable_bindings()) {
      binding.set_role(PlainRole(binding));
      binding.clear_condition();
    }
  }
  stored.set_version(HasConditions(stored) ? kConditionsVersion : kPlainVersion);
  return stored;
}

}  // namespace sluice::front
