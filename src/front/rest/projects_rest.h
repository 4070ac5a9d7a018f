// SPDX-License-Identifier: Apache-2.0
#pragma once

// The two calls of Resource Manager and Cloud Billing with which Terraform's provider looks up the
// number of a project. Every project exists, and all of a response follows from the project's id,
// so any caller may have it.
//
// Threading: thread-safe; calls end before they return.
// Ownership: `access` outlives this object, which outlives its calls.
// Failure: INVALID_ARGUMENT for an invalid project id.

#include <cstdint>
#include <string_view>

#include "front/call_flow.h"
#include "front/rest/rest_api.h"
#include "projects/projects.pb.h"

namespace sluice::front {

/// Twelve digits. Users store it in policies and state files, so it must never change.
[[nodiscard]] std::int64_t ProjectNumber(std::string_view project_id);

class ProjectsService {
 public:
  /// `access`: null without access control.
  explicit ProjectsService(CallAccess* access) : flow_(nullptr, nullptr, access) {}
  ProjectsService(const ProjectsService&) = delete;
  ProjectsService& operator=(const ProjectsService&) = delete;

  void GetProject(projects::v1::ProjectRequest& request, projects::v1::Project& response,
                  Call& call);
  void GetProjectBillingInfo(projects::v1::ProjectRequest& request,
                             projects::v1::BillingInfo& response, Call& call);

  void AddTo(RestApi* api);

 private:
  CallFlow flow_;
};

}  // namespace sluice::front
