// SPDX-License-Identifier: Apache-2.0
#pragma once

// Access policies and encryption keys; included by service_versions.cc only.

#include <set>
#include <string>
#include <utility>

#include "api/errors.h"
#include "api/field_mask.h"
#include "front/tasks/engine_call.h"
#include "front/tasks/iam_policy.h"
#include "front/tasks/iam_policy_rules.h"
#include "front/tasks/methods.h"
#include "front/tasks/names.h"
#include "front/tasks/service.h"

namespace sluice::front {
namespace internal {

inline google::iam::v1::Policy StoredPolicy(const core::Queue& queue) {
  google::iam::v1::Policy policy;
  SLUICE_CHECK(policy.ParseFromString(queue.policy.bytes), "a stored policy must parse");
  return policy;
}

inline void EncodePolicy(const core::Queue& queue, int version, bool has_access_control,
                         google::iam::v1::Policy* out) {
  *out = ViewOfPolicy(StoredPolicy(queue), version, has_access_control);
  out->set_etag(core::PolicyEtag(queue));
}

/// Decodes the new policy of `queue`. The core checks the etag.
inline StatusOr<engine::SetAccessPolicy> DecodeSetPolicy(
    const core::Queue& queue, const google::iam::v1::SetIamPolicyRequest& request,
    const Compatibility& compatibility) {
  SLUICE_ASSIGN_OR_RETURN(const google::iam::v1::Policy policy,
                          ChangePolicy(StoredPolicy(queue), request, compatibility));
  const std::string& etag = request.policy().etag();
  return engine::SetAccessPolicy{queue.name, policy.SerializeAsString(),
                                 etag.empty() ? core::PolicyEtag(queue) : etag};
}

}  // namespace internal

template <typename Api>
void TasksService<Api>::GetIamPolicy(google::iam::v1::GetIamPolicyRequest& request,
                                     google::iam::v1::Policy& response, Call& call) {
  const auto work = [this, &request, &response](const Context& context) {
    StatusOr<QueueName> name = ReadQueueName(request.resource(), "resource");
    if (!name.ok()) return flow_.End(context, name.status());
    SubmitCommand(*engine_, flow_, context, engine::GetQueue{*std::move(name)}, kQueueType,
                  [this, &request, &response](const Context& last_context, engine::Result& result) {
                    internal::EncodePolicy(Expect<core::Queue>(result),
                                           request.options().requested_policy_version(),
                                           access_ != nullptr, &response);
                    flow_.End(last_context, CheckRequestedVersion(request.options()));
                  });
  };
  flow_.Begin(kTasksMethods<Api>[kGetIamPolicy], request.resource(), call, work);
}

template <typename Api>
void TasksService<Api>::SetIamPolicy(google::iam::v1::SetIamPolicyRequest& request,
                                     google::iam::v1::Policy& response, Call& call) {
  // Reads the policy first, since the mask may exclude parts of it. A concurrent change makes the
  // etag stale, so no change is lost.
  const auto work = [this, &request, &response](const Context& context) {
    StatusOr<QueueName> name = ReadQueueName(request.resource(), "resource");
    if (!name.ok()) return flow_.End(context, name.status());
    auto change = [this, &request, &response](const Context& next_context, engine::Result& result) {
      auto command =
          internal::DecodeSetPolicy(Expect<core::Queue>(result), request, compatibility_);
      if (!command.ok()) return flow_.End(next_context, command.status());
      SubmitCommand(
          *engine_, flow_, next_context, *std::move(command), kQueueType,
          [this, &request, &response](const Context& last_context, engine::Result& changed) {
            internal::EncodePolicy(Expect<core::Queue>(changed), request.policy().version(),
                                   access_ != nullptr, &response);
            flow_.End(last_context, absl::OkStatus());
          });
    };
    SubmitCommand(*engine_, flow_, context, engine::GetQueue{*std::move(name)}, kQueueType,
                  std::move(change));
  };
  flow_.Begin(kTasksMethods<Api>[kSetIamPolicy], request.resource(), call, work);
}

// Nobody has permissions on a queue that does not exist. Without access control, callers have all
// on the others.
template <typename Api>
void TasksService<Api>::TestIamPermissions(google::iam::v1::TestIamPermissionsRequest& request,
                                           google::iam::v1::TestIamPermissionsResponse& response,
                                           Call& call) {
  const auto work = [this, &request, &response](const Context& context) {
    StatusOr<QueueName> name = ReadQueueName(request.resource(), "resource");
    if (!name.ok()) return flow_.End(context, name.status());
    const Status valid = CheckTestedPermissions(request, IsQueuePermission, compatibility_);
    if (!valid.ok()) return flow_.End(context, valid);
    engine_->Submit(engine::GetQueue{*std::move(name)}, [this, context, &request,
                                                         &response](const engine::Reply& reply) {
      if (absl::IsNotFound(reply.status())) {
        // Only a caller who may read the queue learns that it is missing.
        const bool may_know = flow_.IsHeld(context, "cloudtasks.queues.get", {});
        const Status missing =
            may_know ? WithResourceInfo(reply.status(), kQueueType, context.resource) : Status();
        return flow_.End(context, compatibility_.Refuse("iam-missing-queue", missing));
      }
      if (!reply.ok()) return flow_.End(context, reply.status());
      const google::iam::v1::Policy policy = internal::StoredPolicy(std::get<core::Queue>(*reply));
      std::set<std::string> held;
      for (const std::string& permission : request.permissions()) {
        if (IsQueuePermission(permission) && flow_.IsHeld(context, permission, policy)) {
          held.insert(permission);
        }
      }
      for (const std::string& permission : held) response.add_permissions(permission);
      flow_.End(context, absl::OkStatus());
    });
  };
  flow_.Begin(kTasksMethods<Api>[kTestIamPermissions], request.resource(), call, work);
}

template <typename Api>
void TasksService<Api>::GetCmekConfig(typename Api::GetCmekConfigRequest& request,
                                      typename Api::CmekConfig& response, Call& call) {
  const auto work = [this, &request, &response](const Context& context) {
    const auto location = ReadCmekConfigName(request.name(), "name");
    if (location.ok()) response.set_name(request.name());
    flow_.End(context, location.status());
  };
  flow_.Begin(kTasksMethods<Api>[kGetCmekConfig], request.name(), call, work);
}

// Only the empty key is accepted, since tasks are not encrypted with a customer key.
template <typename Api>
void TasksService<Api>::UpdateCmekConfig(typename Api::UpdateCmekConfigRequest& request,
                                         typename Api::CmekConfig& response, Call& call) {
  const auto decode = [&request]() -> Status {
    const auto location = ReadCmekConfigName(request.cmek_config().name(), "cmek_config.name");
    SLUICE_RETURN_IF_ERROR(location.status());
    SLUICE_ASSIGN_OR_RETURN(
        const api::FieldSelection named,
        api::FieldSelection::Resolve(request.update_mask(), *Api::CmekConfig::descriptor(),
                                     "update_mask"));
    if (!named.Includes("kms_key") || request.cmek_config().kms_key().empty()) {
      return absl::OkStatus();
    }
    return api::AtField(
        "cmek_config.kms_key",
        Unimplemented("cmek_config.kms_key: this server does not encrypt tasks with a "
                      "key of yours"));
  };
  const auto work = [this, decode, &request, &response](const Context& context) {
    const Status status = decode();
    if (status.ok()) response.set_name(request.cmek_config().name());
    flow_.End(context, status);
  };
  flow_.Begin(kTasksMethods<Api>[kUpdateCmekConfig], request.cmek_config().name(), call, work);
}

}  // namespace sluice::front
