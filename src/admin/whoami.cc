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

responses::Caller CallerResponse(const access::Caller* caller,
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
  result.projects.assign(projects.ids.begin(), projects.ids.end());
  if (caller != nullptr && !caller->identity.is_anonymous()) {
    result.identity = caller->identity.member;
  }
  return result;
}

}  // namespace

void ShowCaller(const access::CallerPtr& caller, Overview& overview, const Respond& respond) {
  // Reading all statistics is not for callers without a role that may.
  if (caller != nullptr && !caller->grants.AllowSomewhere(kMaySeeOverview)) {
    return respond(OkResponse(CallerResponse(caller.get(), {})));
  }
  overview.ListProjects([caller, respond](const StatusOr<std::set<std::string>>& existing) {
    if (!existing.ok()) return respond(ErrorResponse(existing.status()));
    respond(OkResponse(CallerResponse(caller.get(), *existing)));
  });
}

}  // namespace sluice::admin
