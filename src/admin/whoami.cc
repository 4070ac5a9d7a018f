// SPDX-License-Identifier: Apache-2.0
#include "admin/whoami.h"

#include <algorithm>
#include <array>
#include <set>
#include <string>

#include "access/permission.h"
#include "access/policy.h"
#include "responses/server.h"

namespace sluice::admin {
namespace {

/// A caller with one of these permissions on a project can find out that it is in use.
constexpr std::array kProjectListings = {
    access::Permission("sluice.resources.overview"), access::Permission("cloudtasks.queues.list"),
    access::Permission("pubsub.topics.list"), access::Permission("cloudscheduler.jobs.list")};

bool MaySeeProject(const access::Caller& caller, const std::string& id) {
  return std::ranges::any_of(kProjectListings, [&](access::Permission permission) {
    return caller.grants.Allow(permission, "projects/" + id);
  });
}

bool MaySeeAnyProject(const access::Caller& caller) {
  return std::ranges::any_of(kProjectListings, [&](access::Permission permission) {
    return caller.grants.AllowSomewhere(permission);
  });
}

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
    if (caller == nullptr || MaySeeProject(*caller, id)) projects.ids.insert(id);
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

AsyncResponse ShowCaller(Steps& steps, const access::CallerPtr& caller, bool has_policies,
                         Overview* overview) {
  std::set<std::string> projects;
  // Reading all statistics is not for callers without a role that may.
  if (overview != nullptr && (caller == nullptr || MaySeeAnyProject(*caller))) {
    SLUICE_CO_ASSIGN_OR_RETURN(projects, co_await overview->ListProjects(steps));
  }
  co_return OkResponse(CallerResponse(caller.get(), has_policies, projects));
}

}  // namespace sluice::admin
