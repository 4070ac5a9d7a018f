// SPDX-License-Identifier: Apache-2.0
#include "front/pubsub/iam.h"

#include <utility>

#include "base/text.h"
#include "front/pubsub/methods.h"
#include "front/tasks/iam_policy.h"
#include "front/tasks/iam_policy_rules.h"

namespace sluice::front {
namespace {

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

void EncodePolicy(const core::MessagePolicy& policy, int version, bool has_access_control,
                  google::iam::v1::Policy* out) {
  *out = ViewOfPolicy(Stored(policy), version, has_access_control);
  out->set_etag(EtagOf(policy));
}

// The new policy in its stored form.
StatusOr<std::string> MergedPolicy(const core::MessagePolicy& present,
                                   const google::iam::v1::SetIamPolicyRequest& request,
                                   const Compatibility& compatibility) {
  const std::string& etag = request.policy().etag();
  if (!etag.empty() && etag != EtagOf(present)) {
    return Aborted("policy.etag is not that of the present policy: read it again");
  }
  SLUICE_ASSIGN_OR_RETURN(const auto merged, ChangePolicy(Stored(present), request, compatibility));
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
            [this, &request, &response](const core::MessagePolicy& policy) {
              EncodePolicy(policy, request.options().requested_policy_version(),
                           parts_.access != nullptr, &response);
              return CheckRequestedVersion(request.options());
            });
      });
}

void PubsubIamService::SetIamPolicy(google::iam::v1::SetIamPolicyRequest& request,
                                    google::iam::v1::Policy& response, Call& call) {
  const auto decode = [&request] { return ReadResource(request.resource()); };
  // Reads the policy first, since the mask may exclude parts of it. The revision detects a
  // concurrent change.
  Begin(method::kSetIamPolicy, request.resource(), call, decode,
        [this, &request, &response](const Context& context, const core::MessageResource& resource) {
          Submit<core::MessagePolicy>(
              context, engine::GetMessagePolicy{resource}, TypeOf(resource),
              [this, &request, &response, resource](const Context& next_context,
                                                    const core::MessagePolicy& present) {
                StatusOr<std::string> merged =
                    MergedPolicy(present, request, parts_.options.compatibility);
                if (!merged.ok()) return End(next_context, merged.status());
                SubmitAndEnd<core::MessagePolicy>(
                    next_context,
                    engine::SetMessagePolicy{resource, *std::move(merged), present.revision},
                    TypeOf(resource),
                    [this, &request, &response](const core::MessagePolicy& policy) {
                      EncodePolicy(policy, request.policy().version(), parts_.access != nullptr,
                                   &response);
                    });
              });
        });
}

void PubsubIamService::TestIamPermissions(google::iam::v1::TestIamPermissionsRequest& request,
                                          google::iam::v1::TestIamPermissionsResponse& response,
                                          Call& call) {
  const auto decode = [this, &request]() -> StatusOr<engine::GetMessagePolicy> {
    SLUICE_ASSIGN_OR_RETURN(core::MessageResource resource, ReadResource(request.resource()));
    SLUICE_RETURN_IF_ERROR(
        CheckTestedPermissions(request, IsPubsubPermission, parts_.options.compatibility));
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
      if (IsPubsubPermission(permission) && flow_.IsHeld(context, permission, policy)) {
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
