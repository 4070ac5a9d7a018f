// SPDX-License-Identifier: Apache-2.0
#include "front/access/call_access.h"

#include <algorithm>
#include <array>

#include "access/act_as.h"
#include "api/field_mask.h"
#include "front/access/order_question.h"
#include "front/call_gate.h"
#include "front/rest/query_fields.h"
#include "google/protobuf/field_mask.pb.h"

namespace sluice::front {
namespace {

using access::CallRule;
using access::Permission;
using google::protobuf::FieldDescriptor;
using ProtoMessage = google::protobuf::Message;

constexpr Permission kFullView("cloudtasks.tasks.fullView");
constexpr int kFullViewNumber = 2;  // of Task.View

/// Calls with these permissions create or delete resources, or change their policies.
constexpr access::PermissionSet kChangesPolicies{
    "cloudtasks.queues.create",    "cloudtasks.queues.delete",    "cloudtasks.queues.setIamPolicy",
    "pubsub.topics.create",        "pubsub.topics.delete",        "pubsub.topics.setIamPolicy",
    "pubsub.subscriptions.create", "pubsub.subscriptions.delete", "pubsub.snapshots.create",
    "pubsub.snapshots.delete",     "pubsub.schemas.create",       "pubsub.schemas.delete"};

constexpr access::PermissionSet kChangesQueueTargets{
    "cloudtasks.queues.create", "cloudtasks.queues.delete", "cloudtasks.queues.update"};

struct PolicyPermissions {
  std::string_view kind;
  Permission get;
  Permission set;
};
constexpr std::array kPolicyPermissions{
    PolicyPermissions{"/subscriptions/", Permission("pubsub.subscriptions.getIamPolicy"),
                      Permission("pubsub.subscriptions.setIamPolicy")},
    PolicyPermissions{"/snapshots/", Permission("pubsub.snapshots.getIamPolicy"),
                      Permission("pubsub.snapshots.setIamPolicy")},
    PolicyPermissions{"/schemas/", Permission("pubsub.schemas.getIamPolicy"),
                      Permission("pubsub.schemas.setIamPolicy")},
};

Permission PermissionOn(const CallRule& rule, std::string_view resource) {
  if (rule.need != CallRule::Need::kPolicyOfKind) return *rule.permission;
  for (const PolicyPermissions& each : kPolicyPermissions) {
    if (resource.find(each.kind) == std::string_view::npos) continue;
    return rule.method == "GetIamPolicy" ? each.get : each.set;
  }
  return *rule.permission;
}

/// A schema may be named with its revision.
std::string_view WithoutRevision(std::string_view resource) {
  return resource.substr(0, resource.find('@'));
}

bool AsksForFullView(const ProtoMessage& request) {
  const FieldDescriptor* const view = request.GetDescriptor()->FindFieldByName("response_view");
  return view != nullptr && request.GetReflection()->GetEnumValue(request, view) == kFullViewNumber;
}

/// Whether an update leaves the field `path` of its resource as it is. `path` begins with the field
/// of the request that has the resource. The mask is read as the services read it.
bool IsLeftAlone(const ProtoMessage& request, std::string_view path) {
  const FieldDescriptor* const field = request.GetDescriptor()->FindFieldByName("update_mask");
  if (field == nullptr) return false;
  google::protobuf::FieldMask mask;
  mask.CopyFrom(request.GetReflection()->GetMessage(request, field));
  const std::size_t dot = path.find('.');
  const FieldDescriptor* const resource =
      request.GetDescriptor()->FindFieldByName(std::string(path.substr(0, dot)));
  const StatusOr<api::FieldSelection> changed =
      api::FieldSelection::Resolve(mask, *resource->message_type(), "update_mask");
  path.remove_prefix(dot + 1);
  return changed.ok() && !changed->Overlaps(path.substr(0, path.find('.')));
}

std::string CallName(const Method& method) {
  return fmt::format("{}/{}", method.service, method.name);
}

}  // namespace

std::vector<CallAccess::Need> CallAccess::NeedsOf(const AccessQuestion& question) {
  const CallRule& rule = *question.method->rule;
  std::vector<Need> needs;
  std::string first_named;
  for (const std::optional<access::NamedResource>& named : rule.named) {
    if (!named || question.request == nullptr) continue;
    std::string resource(WithoutRevision(GetFieldText(*question.request, named->field)));
    if (resource.empty() || IsLeftAlone(*question.request, named->field)) continue;
    if (first_named.empty()) first_named = resource;
    needs.push_back({named->permission, std::move(resource)});
  }
  for (const std::string* topic : {&question.topics.events, &question.topics.results}) {
    if (!topic->empty()) needs.push_back({Permission("pubsub.topics.publish"), *topic});
  }
  if (!question.topics.results.empty())
    needs.push_back({Permission("sluice.responses.get"), question.queue});
  // The service makes up a name in the project of the named resource.
  std::string resource(question.resource.empty() ? std::string_view(first_named)
                                                 : WithoutRevision(question.resource));
  if (rule.has_view && question.request != nullptr && AsksForFullView(*question.request)) {
    needs.push_back({kFullView, resource});
  }
  needs.insert(needs.begin(), Need{PermissionOn(rule, resource), std::move(resource)});
  return needs;
}

std::optional<Status> CallAccess::Decide(const AccessQuestion& question) {
  const CallRule* const rule = question.method->rule;
  if (rule != nullptr && question.caller != nullptr) {
    if (rule->need == CallRule::Need::kIdentity) return absl::OkStatus();
    const access::Grants& grants = question.caller->grants;
    const bool is_simple = rule->need == CallRule::Need::kPermission && !rule->named[0] &&
                           question.topics.empty() &&
                           (!rule->has_view || grants.Allow(kFullView, question.resource));
    if (is_simple && grants.Allow(*rule->permission, question.resource)) return absl::OkStatus();
  }
  std::string missing;
  return DecideAll(question, {}, &missing);
}

std::optional<Status> CallAccess::DecideAll(const AccessQuestion& question, const Policies& loaded,
                                            std::string* missing) {
  if (question.method->rule == nullptr || question.caller == nullptr) {
    return refusals_.Denied({}, "", question.resource, CallName(*question.method));
  }
  const access::Caller& caller = *question.caller;
  const bool asks_order = IsOrderQuestion(*question.method->rule, question.request);
  for (const Need& need : NeedsOf(question)) {
    const auto allow = [&need, asks_order](const access::Grants& grants) {
      return grants.Allow(need.permission, need.resource) ||
             (asks_order && grants.Allow(kMayAskOrder, need.resource));
    };
    if (allow(caller.grants)) continue;
    const std::string_view owner =
        policies_ == nullptr ? std::string_view() : PolicyOwner(need.resource);
    if (!owner.empty()) {
      const auto known = std::ranges::find(loaded, owner, &Policies::value_type::first);
      const PolicyPtr policy = known != loaded.end() ? known->second : policies_->Find(owner);
      if (policy == nullptr) {
        *missing = owner;
        return std::nullopt;
      }
      if (allow(access::Grants(*policy, caller.identity))) continue;
    }
    return refusals_.Denied(caller.identity, need.permission.name(), need.resource,
                            CallName(*question.method));
  }
  return absl::OkStatus();
}

void CallAccess::DecideLater(const AccessQuestion& question, Verdict verdict) {
  Continue(question, {}, std::move(verdict));
}

// Ends, since each round loads the policy of another resource of the request.
void CallAccess::Continue(const AccessQuestion& question, Policies loaded, Verdict verdict) {
  std::string missing;
  if (std::optional<Status> status = DecideAll(question, loaded, &missing)) {
    return verdict(*std::move(status));
  }
  policies_->Load(missing, [this, question, loaded = std::move(loaded), missing,
                            verdict = std::move(verdict)](PolicyPtr policy) mutable {
    loaded.emplace_back(std::move(missing), std::move(policy));
    Continue(question, std::move(loaded), std::move(verdict));
  });
}

void CallAccess::Ended(const Method& method) {
  if (method.rule == nullptr || !method.rule->permission) return;
  const Permission permission = *method.rule->permission;
  if (policies_ != nullptr && kChangesPolicies.Has(permission)) policies_->Clear();
  if (kChangesQueueTargets.Has(permission)) queue_targets_.Clear();
}

Status CallAccess::DenyActAs(const Method& method, const access::Caller* caller,
                             std::string_view resource, std::string_view explanation) {
  return refusals_.Denied(caller == nullptr ? access::Identity() : caller->identity,
                          access::kActAs.name(), resource, CallName(method), explanation);
}

bool CallAccess::IsHeld(const access::Caller& caller, std::string_view permission,
                        std::string_view resource, const google::iam::v1::Policy& stored) const {
  const std::optional<Permission> known = Permission::Find(permission);
  if (!known) return false;
  if (caller.grants.Allow(*known, resource)) return true;
  return policies_ != nullptr &&
         access::Grants(BindingsOf(stored, resource), caller.identity).Allow(*known, resource);
}

}  // namespace sluice::front
