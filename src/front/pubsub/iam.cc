// SPDX-License-Identifier: Apache-2.0
#include "front/pubsub/iam.h"

#include <utility>

#include "base/text.h"
#include "front/pubsub/methods.h"
#include "front/tasks/iam_policy.h"

namespace sluice::front {
namespace {

constexpr std::string_view kPermissionPrefix = "pubsub.";

StatusOr<core::MessageResource> ReadResource(std::string_view text) {
  const auto read = [&](auto name) -> StatusOr<core::MessageResource> {
    SLUICE_ASSIGN_OR_RETURN(name, api::ReadName<decltype(name)>(text, "resource"));
    return core::MessageResource(std::move(name));
  };
  if (text.find("/subscriptions/") != std::string_view::npos) return read(SubscriptionName());
  if (text.find("/snapshots/") != std::string_view::npos) return read(SnapshotName());
  if (text.find("/schemas/") != std::string_view::npos) return read(SchemaName());
  return read(TopicName());
}

google::iam::v1::Policy Stored(const core::MessagePolicy& policy) {
  google::iam::v1::Policy out;
  SLUICE_CHECK(out.ParseFromString(policy.bytes), "a stored policy must parse");
  return out;
}

std::string EtagOf(const core::MessagePolicy& policy) {
  return fmt::format("{:016x}", policy.revision);
}

void EncodePolicy(const core::MessagePolicy& policy, google::iam::v1::Policy* out) {
  *out = Stored(policy);
  out->set_etag(EtagOf(policy));
}

// The new policy in its stored form.
StatusOr<std::string> MergedPolicy(const core::MessagePolicy& present,
                                   const google::iam::v1::SetIamPolicyRequest& request) {
  const std::string& etag = request.policy().etag();
  if (!etag.empty() && etag != EtagOf(present)) {
    return Aborted("policy.etag is not that of the present policy: read it again");
  }
  SLUICE_ASSIGN_OR_RETURN(const auto merged, MergePolicy(Stored(present), request));
  SLUICE_RETURN_IF_ERROR(CheckPolicy(merged));
  return merged.SerializeAsString();
}

}  // namespace

void PubsubIamService::GetIamPolicy(google::iam::v1::GetIamPolicyRequest& request,
                                    google::iam::v1::Policy& response, Call& call) {
  Begin(
      method::kGetIamPolicy, request.resource(), call,
      [&request] { return ReadResource(request.resource()); },
      [this, &request, &response](const Context& context, const core::MessageResource& resource) {
        SubmitAndEnd<core::MessagePolicy>(
            context, engine::GetMessagePolicy{resource}, TypeOf(resource),
            [&request, &response](const core::MessagePolicy& policy) {
              EncodePolicy(policy, &response);
              return CheckRequestedVersion(request.options().requested_policy_version(), response);
            });
      });
}

void PubsubIamService::SetIamPolicy(google::iam::v1::SetIamPolicyRequest& request,
                                    google::iam::v1::Policy& response, Call& call) {
  const auto decode = [&request]() -> StatusOr<core::MessageResource> {
    SLUICE_ASSIGN_OR_RETURN(core::MessageResource resource, ReadResource(request.resource()));
    if (request.has_policy()) return resource;
    return UnlessMissing(resource, api::AtField("policy", InvalidArgument("policy is required")));
  };
  // Reads the policy first, since the mask may exclude parts of it. The revision detects a
  // concurrent change.
  Begin(method::kSetIamPolicy, request.resource(), call, decode,
        [this, &request, &response](const Context& context, const core::MessageResource& resource) {
          Submit<core::MessagePolicy>(
              context, engine::GetMessagePolicy{resource}, TypeOf(resource),
              [this, &request, &response, resource](const Context& next_context,
                                                    const core::MessagePolicy& present) {
                StatusOr<std::string> merged = MergedPolicy(present, request);
                if (!merged.ok()) return End(next_context, merged.status());
                SubmitAndEnd<core::MessagePolicy>(
                    next_context,
                    engine::SetMessagePolicy{resource, *std::move(merged), present.revision},
                    TypeOf(resource), [&response](const core::MessagePolicy& policy) {
                      EncodePolicy(policy, &response);
                    });
              });
        });
}

void PubsubIamService::TestIamPermissions(google::iam::v1::TestIamPermissionsRequest& request,
                                          google::iam::v1::TestIamPermissionsResponse& response,
                                          Call& call) {
  const auto decode = [&request]() -> StatusOr<engine::GetMessagePolicy> {
    SLUICE_ASSIGN_OR_RETURN(core::MessageResource resource, ReadResource(request.resource()));
    for (const std::string& permission : request.permissions()) {
      if (permission.find('*') == std::string::npos) continue;
      return api::AtField("permissions",
                          InvalidArgument("permissions: \"{}\" has a wildcard", permission));
    }
    return engine::GetMessagePolicy{std::move(resource)};
  };
  const auto respond = [this, &request, &response](const Context& context,
                                                   const engine::Reply& reply) {
    // For a missing resource the list of permissions is empty.
    if (absl::IsNotFound(reply.status())) return End(context);
    if (!reply.ok()) return End(context, reply.status());
    const auto policy =
        Stored(std::get<core::MessagePolicy>(std::get<engine::MessageResult>(*reply)));
    for (std::string& permission : *request.mutable_permissions()) {
      if (std::string_view(permission).starts_with(kPermissionPrefix) &&
          flow_.IsHeld(context, permission, policy)) {
        response.add_permissions(std::move(permission));
      }
    }
    End(context);
  };
  Begin(method::kTestIamPermissions, request.resource(), call, decode,
        [this, respond](const Context& context, engine::MessageCommand lookup) {
          parts_.engine->Submit(
              engine::Command(std::move(lookup)),
              [context, respond](const engine::Reply& reply) { respond(context, reply); });
        });
}

}  // namespace sluice::front
