// SPDX-License-Identifier: Apache-2.0
#include "front/tasks/operations.h"

#include <array>
#include <utility>

#include "api/errors.h"
#include "front/tasks/engine_call.h"
#include "front/tasks/names.h"
#include "front/tasks/operation_codec.h"

namespace sluice::front {
namespace {

constexpr std::string_view kService = "google.longrunning.Operations";
constexpr std::string_view kOperationType = "longrunning.googleapis.com/Operation";

enum OperationsMethod : std::size_t { kGet, kList, kDelete, kCancel, kWait };
constexpr std::array<Method, 5> kOperationMethods{{
    {kService, "GetOperation"},
    {kService, "ListOperations"},
    {kService, "DeleteOperation"},
    {kService, "CancelOperation"},
    {kService, "WaitOperation"},
}};

}  // namespace

std::span<const Method> OperationsService::Methods() { return kOperationMethods; }

void OperationsService::GetOperation(longrunning::GetOperationRequest& request,
                                     longrunning::Operation& response, Call& call) {
  const auto work = [this, &request, &response](const CallFlow::Context& context) {
    StatusOr<OperationName> name = OperationName::Parse(request.name());
    if (!name.ok()) return flow_.End(context, api::AtField("name", name.status()));
    SubmitCommand(*engine_, flow_, context, engine::GetOperation{*std::move(name)}, kOperationType,
                  [this, &response](const CallFlow::Context& last_context, engine::Result& result) {
                    const auto& operation = Expect<core::Operation>(result);
                    EncodeOperation(operation, compatibility_, &response);
                    if (responses_ != nullptr) responses_->Complete(operation, &response);
                    flow_.End(last_context, absl::OkStatus());
                  });
  };
  flow_.Begin(kOperationMethods[kGet], request.name(), call, work);
}

void OperationsService::Refuse(const Method& method, std::string_view resource, Call& call) {
  flow_.Begin(method, resource, call, [this](const CallFlow::Context& context) {
    flow_.End(context,
              Status(absl::StatusCode::kPermissionDenied,
                     fmt::format("{}.{} is not available: operations of Cloud Tasks are done when "
                                 "their call returns, and support only GetOperation",
                                 context.method->service, context.method->name)));
  });
}

void OperationsService::ListOperations(longrunning::ListOperationsRequest& request,
                                       longrunning::ListOperationsResponse& /*response*/,
                                       Call& call) {
  Refuse(kOperationMethods[kList], request.name(), call);
}

void OperationsService::DeleteOperation(longrunning::DeleteOperationRequest& request,
                                        google::protobuf::Empty& /*response*/, Call& call) {
  Refuse(kOperationMethods[kDelete], request.name(), call);
}

void OperationsService::CancelOperation(longrunning::CancelOperationRequest& request,
                                        google::protobuf::Empty& /*response*/, Call& call) {
  Refuse(kOperationMethods[kCancel], request.name(), call);
}

void OperationsService::WaitOperation(longrunning::WaitOperationRequest& request,
                                      longrunning::Operation& /*response*/, Call& call) {
  Refuse(kOperationMethods[kWait], request.name(), call);
}

}  // namespace sluice::front
