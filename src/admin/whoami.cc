// SPDX-License-Identifier: Apache-2.0
#include "admin/whoami.h"

#include <set>
#include <string>

#include "access/permission.h"
#include "access/policy.h"
#include "responses/server.h"

namespace sluice::admin {
namespace {

constexpr access::Permission kMaySeeOverview("sluice.resources.overview");

std::vector<responses::Grant> GrantResponses(const access::Grants& grants) {
  std::vector<responses::Grant> result;
  for (const access::Grants::Grant& grant : grants.list()) {
    responses::Grant& shown = result.emplace_back();
    for (const std::string_view name : access::kPermissionNames) {
      if (grant.permissions.Has(*access::Permission::Find(name)))
        shown.permissions.emplace_back(name);
    }
    for (const auto& pattern : grant.resources) shown.resources.push_back(pattern.text());
  }
  return result;
}

responses::Caller CallerResponse(const access::Caller* caller, bool has_policies,
                                 const std::set<std::string>& existing) {
  access::Grants::Projects projects;
  if (caller != nullptr) projects = caller->grants.projects();
  for (const std::string& id : existing) {
    if (projects.ids.size() >= kCallerProjectsMax) break;
    if (caller == nullptr || caller->grants.Allow(kMaySeeOverview, "projects/" + id)) {
      projects.ids.insert(id);
    }
  }
  responses::Caller result;
  result.access_control = caller != nullptr;
  result.all_projects = caller == nullptr || projects.is_all;
  if (caller != nullptr) result.grants = GrantResponses(caller->grants);
  if (caller != nullptr && has_policies) result.iam_policies = true;
  result.projects.assign(projects.ids.begin(), projects.ids.end());
  if (caller != nullptr && !caller->identity.is_anonymous()) {
    result.identity = caller->identity.member;
  }
  return result;
}

}  // namespace

void ShowCaller(const access::CallerPtr& caller, bool has_policies, Overview* overview,
                const Respond& respond) {
  // Reading all statistics is not for callers without a role that may.
  if (overview == nullptr ||
      (caller != nullptr && !caller->grants.AllowSomewhere(kMaySeeOverview))) {
    return respond(OkResponse(CallerResponse(caller.get(), has_policies, {})));
  }
  overview->ListProjects(
      [caller, has_policies, respond](const StatusOr<std::set<std::string>>& existing) {
        if (!existing.ok()) return respond(ErrorResponse(existing.status()));
        respond(OkResponse(CallerResponse(caller.get(), has_policies, *existing)));
      });
}

}  // namespace sluice::admin
