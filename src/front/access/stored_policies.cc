// SPDX-License-Identifier: Apache-2.0
#include "front/access/stored_policies.h"

#include <utility>
#include <variant>

#include "access/roles.h"
#include "base/message_names.h"
#include "base/names.h"

namespace sluice::front {
namespace {

absl::string_view View(std::string_view text) { return {text.data(), text.size()}; }

template <typename Name>
std::optional<engine::Command> PolicyOf(std::string_view owner) {
  StatusOr<Name> name = Name::Parse(owner);
  if (!name.ok()) return std::nullopt;
  return engine::Command(
      engine::MessageCommand(engine::GetMessagePolicy{core::MessageResource(*std::move(name))}));
}

/// The command that reads the policy; nothing for an invalid name.
std::optional<engine::Command> ReadPolicy(std::string_view owner) {
  if (owner.find("/queues/") != std::string_view::npos) {
    StatusOr<QueueName> name = QueueName::Parse(owner);
    if (!name.ok()) return std::nullopt;
    return engine::Command(engine::GetQueue{*std::move(name)});
  }
  if (owner.find("/topics/") != std::string_view::npos) return PolicyOf<TopicName>(owner);
  if (owner.find("/subscriptions/") != std::string_view::npos) {
    return PolicyOf<SubscriptionName>(owner);
  }
  if (owner.find("/snapshots/") != std::string_view::npos) return PolicyOf<SnapshotName>(owner);
  return PolicyOf<SchemaName>(owner);
}

/// The serialized policy in a reply; empty for an error.
std::string BytesIn(const engine::Reply& reply) {
  if (!reply.ok()) return {};
  if (const auto* queue = std::get_if<core::Queue>(&*reply)) return queue->policy.bytes;
  const auto& message = std::get<engine::MessageResult>(*reply);
  return std::get<core::MessagePolicy>(message).bytes;
}

}  // namespace

PolicyBindings BindingsOf(const google::iam::v1::Policy& policy, std::string_view resource) {
  PolicyBindings bindings;
  for (const google::iam::v1::Binding& binding : policy.bindings()) {
    const access::Role* const role = access::FindRole(binding.role());
    if (role == nullptr || binding.has_condition()) continue;
    bindings.push_back({role->permissions,
                        {binding.members().begin(), binding.members().end()},
                        {access::ResourcePattern::Of(std::string(resource))}});
  }
  return bindings;
}

std::string_view PolicyOwner(std::string_view resource) {
  if (const std::size_t queues = resource.find("/queues/"); queues != std::string_view::npos) {
    return resource.substr(0, resource.find("/tasks/", queues));
  }
  for (const std::string_view kind : {"/topics/", "/subscriptions/", "/snapshots/", "/schemas/"}) {
    if (resource.find(kind) != std::string_view::npos) return resource;
  }
  return {};
}

PolicyPtr StoredPolicies::Find(std::string_view owner) {
  const env::MutexLock lock(mutex_);
  const auto found = policies_.find(View(owner));
  if (found == policies_.end()) return nullptr;
  if (clock_.Now() < found->second.until) return found->second.policy;
  policies_.erase(found);
  return nullptr;
}

void StoredPolicies::Load(std::string owner, Loaded loaded) {
  const std::uint64_t epoch_before = epoch();
  std::optional<engine::Command> read = ReadPolicy(owner);
  if (!read) return loaded(std::make_shared<const PolicyBindings>());
  engine_.Submit(*std::move(read),
                 [this, epoch_before, owner = std::move(owner),
                  loaded = std::move(loaded)](const engine::Reply& reply) mutable {
                   google::iam::v1::Policy stored;
                   PolicyBindings bindings;
                   if (stored.ParseFromString(BytesIn(reply))) bindings = BindingsOf(stored, owner);
                   auto policy = std::make_shared<const PolicyBindings>(std::move(bindings));
                   const bool is_known = reply.ok() || absl::IsNotFound(reply.status());
                   if (is_known) Keep(std::move(owner), policy, epoch_before);
                   // A job must be copyable.
                   const auto waiting = std::make_shared<Loaded>(std::move(loaded));
                   worker_.Post([waiting, policy] { (*waiting)(policy); });
                 });
}

void StoredPolicies::Keep(std::string owner, const PolicyPtr& policy, std::uint64_t epoch) {
  const env::MutexLock lock(mutex_);
  if (epoch != epoch_) return;  // it may have changed in the meantime
  if (policies_.size() >= kPoliciesMax) policies_.clear();
  policies_.insert_or_assign(std::move(owner), Kept{policy, clock_.Now() + kKeptMax});
}

void StoredPolicies::Clear() {
  const env::MutexLock lock(mutex_);
  policies_.clear();
  epoch_.fetch_add(1, std::memory_order_release);
}

}  // namespace sluice::front
