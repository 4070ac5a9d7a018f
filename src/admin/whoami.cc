// SPDX-License-Identifier: Apache-2.0
#include "admin/whoami.h"

#include <nlohmann/json.hpp>
#include <set>
#include <string>

#include "access/permission.h"
#include "access/policy.h"

namespace sluice::admin {
namespace {

constexpr access::Permission kMaySeeOverview("sluice.resources.overview");

nlohmann::json CallerToJson(const access::Caller* caller, const std::set<std::string>& existing) {
  access::Grants::Projects projects;
  if (caller != nullptr) projects = caller->grants.projects();
  for (const std::string& id : existing) {
    if (projects.ids.size() >= kCallerProjectsMax) break;
    if (caller == nullptr || caller->grants.Allow(kMaySeeOverview, "projects/" + id)) {
      projects.ids.insert(id);
    }
  }
  nlohmann::json json = {{"access_control", caller != nullptr},
                         {"all_projects", caller == nullptr || projects.is_all},
                         {"projects", projects.ids}};
  if (caller != nullptr && !caller->identity.is_anonymous()) {
    json["identity"] = caller->identity.member;
  }
  return json;
}

}  // namespace

void ShowCaller(const access::CallerPtr& caller, Overview& overview, const Respond& respond) {
  // Reading all statistics is not for callers without a role that may.
  if (caller != nullptr && !caller->grants.AllowSomewhere(kMaySeeOverview)) {
    return respond(JsonResponse(200, CallerToJson(caller.get(), {})));
  }
  overview.ListProjects([caller, respond](const StatusOr<std::set<std::string>>& existing) {
    if (!existing.ok()) return respond(ErrorResponse(existing.status()));
    respond(JsonResponse(200, CallerToJson(caller.get(), *existing)));
  });
}

}  // namespace sluice::admin
