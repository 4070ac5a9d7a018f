// SPDX-License-Identifier: Apache-2.0
#include "front/rest/projects_rest.h"

#include <string>

#include "api/errors.h"
#include "base/crc32c.h"
#include "base/message_names.h"

namespace sluice::front {
namespace {

constexpr Method kGetProjectMethod("google.cloudresourcemanager.v1.Projects", "GetProject");
constexpr Method kGetBillingInfoMethod("google.cloud.billing.v1.CloudBilling",
                                       "GetProjectBillingInfo");

}  // namespace

std::int64_t ProjectNumber(std::string_view project_id) {
  constexpr std::int64_t kSmallest = 100'000'000'000;
  return kSmallest + Crc32c(project_id);
}

void ProjectsService::GetProject(projects::v1::ProjectRequest& request,
                                 projects::v1::Project& response, Call& call) {
  const auto work = [this, &request, &response](const CallFlow::Context& context) {
    const StatusOr<std::string> id = ParseProjectName(request.name());
    if (!id.ok()) return flow_.End(context, api::AtField("name", id.status()));
    response.set_project_number(ProjectNumber(*id));
    response.set_project_id(*id);
    response.set_lifecycle_state("ACTIVE");
    response.set_name(*id);
    flow_.End(context, absl::OkStatus());
  };
  flow_.Begin(kGetProjectMethod, request.name(), call, work);
}

void ProjectsService::GetProjectBillingInfo(projects::v1::ProjectRequest& request,
                                            projects::v1::BillingInfo& response, Call& call) {
  const auto work = [this, &request, &response](const CallFlow::Context& context) {
    const StatusOr<std::string> id = ParseProjectName(request.name());
    if (!id.ok()) return flow_.End(context, api::AtField("name", id.status()));
    response.set_name(request.name() + "/billingInfo");
    response.set_project_id(*id);
    flow_.End(context, absl::OkStatus());
  };
  flow_.Begin(kGetBillingInfoMethod, request.name(), call, work);
}

void ProjectsService::AddTo(RestApi* api) {
  // The provider adds the version to these two endpoints, and removes the one that they already end
  // with only from https URLs.
  for (const char* root : {"/v1", "/v1/v1"}) {
    const std::string path = fmt::format("{}/{{name=projects/*}}", root);
    api->AddGet(path, this, &ProjectsService::GetProject);
    api->AddGet(path + "/billingInfo", this, &ProjectsService::GetProjectBillingInfo);
  }
}

}  // namespace sluice::front
