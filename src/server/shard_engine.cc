// SPDX-License-Identifier: Apache-2.0
#include "server/shard_engine.h"

#include <type_traits>
#include <utility>
#include <variant>

#include "config/shard_rules.h"
#include "engine/command_traits.h"

namespace sluice::server {
namespace {

template <class Type, class... Others>
constexpr bool kIsAnyOf = (std::is_same_v<Type, Others> || ...);

/// The commands that refer to no second resource, which could be on another shard. A new command
/// does not compile until it is listed here or handled by ReferenceCheck.
template <class Command>
concept HasNoReferences = kIsAnyOf<
    Command, engine::GetQueue, engine::ListQueues, engine::DeleteQueue, engine::PauseQueue,
    engine::ResumeQueue, engine::DisableQueue, engine::PurgeQueue, engine::SetAccessPolicy,
    engine::CreateTask, engine::CreateTasks, engine::RecordOperation, engine::GetOperation,
    engine::GetTask, engine::DeleteTask, engine::RunTask, engine::ExplainTask, engine::ListTasks,
    engine::ListKeys, engine::UpdateKey, engine::ForgetKey, engine::ChangeKeyTasks, engine::ScanKey,
    engine::ExpediteTask, engine::AddTasks, engine::ReadHistory, engine::ListCompletedTasks,
    engine::ListDeadLetters, engine::RedriveDeadLetters, engine::DeleteDeadLetters,
    engine::CollectStats, engine::GetTopic, engine::ListTopics, engine::DeleteTopic,
    engine::ListTopicSubscriptions, engine::ListTopicSnapshots, engine::Publish,
    engine::GetSubscription, engine::ListSubscriptions, engine::DeleteSubscription,
    engine::DetachSubscription, engine::Pull, engine::Acknowledge, engine::ModifyAckDeadlines,
    engine::ReturnMessages, engine::OpenStream, engine::SetStreamLease, engine::KeepStreamAlive,
    engine::StreamWritten, engine::CloseStream, engine::UpdateSnapshot, engine::GetSnapshot,
    engine::ListSnapshots, engine::DeleteSnapshot, engine::CreateSchema, engine::GetSchema,
    engine::ListSchemas, engine::CommitSchema, engine::RollbackSchema, engine::DeleteSchemaRevision,
    engine::DeleteSchema, engine::GetMessagePolicy, engine::SetMessagePolicy,
    engine::CollectMessageStats, engine::PeekMessages, engine::ExplainSubscription,
    engine::ExplainTopic, engine::TailMessages, engine::RedriveMessages, engine::DeleteMessages,
    engine::SetAsideMessages, engine::RetryMessages, engine::ListResourceNames,
    engine::ExemptFromExpiration, engine::GetJob, engine::ListJobs, engine::DeleteJob,
    engine::SetJobPaused, engine::RunJob, engine::SetDeclaredJobs, engine::EraseTasks,
    engine::EraseMessages, engine::LookAhead>;

/// Checks that the resources to which a command refers are on the same shard.
class ReferenceCheck {
 public:
  explicit ReferenceCheck(const shards::Ownership& ownership) : ownership_(ownership) {}

  Status operator()(engine::MessageCommand& command) const {
    return std::visit(*this, static_cast<engine::AnyMessageCommand&>(command));
  }
  Status operator()(engine::JobCommand& command) const { return std::visit(*this, command); }
  Status operator()(engine::CreateJob& c) const {
    return config::CheckReferences(ownership_.state()->list, c.name, *c.definition);
  }
  Status operator()(engine::UpdateJob& c) const {
    return config::CheckReferences(ownership_.state()->list, c.name, *c.definition);
  }
  Status operator()(engine::CreateQueue& c) const { return CheckQueue(c.name, c.settings); }
  Status operator()(engine::UpdateQueue& c) const { return CheckQueue(c.name, c.patch); }
  Status operator()(engine::CreateTopic& c) const {
    return config::CheckReferences(ownership_.state()->list, c.name, c.config);
  }
  Status operator()(engine::CreateSubscription& c) const {
    SLUICE_RETURN_IF_ERROR(CheckReference(c.name, "topic", c.topic));
    return config::CheckReferences(ownership_.state()->list, c.name, c.config);
  }
  Status operator()(engine::CreateSnapshot& c) const {
    return CheckReference(c.name, "subscription", c.subscription);
  }
  Status operator()(engine::Seek& c) const {
    if (const auto* snapshot = std::get_if<SnapshotName>(&c.target)) {
      SLUICE_RETURN_IF_ERROR(CheckReference(c.name, "snapshot", *snapshot));
    }
    return {};
  }
  Status operator()(engine::UpdateTopic& c) const { return CheckLater(c); }
  Status operator()(engine::UpdateSubscription& c) const { return CheckLater(c); }
  Status operator()(HasNoReferences auto& /*command*/) const { return {}; }

 private:
  Status CheckReference(const auto& name, std::string_view role, const auto& target) const {
    return ownership_.state()->list.CheckReference(name.ToString(), role, target.ToString());
  }

  Status CheckQueue(const QueueName& name, const core::QueuePatch& patch) const {
    if (patch.targets != nullptr && patch.targets->headers) {
      SLUICE_RETURN_IF_ERROR(
          config::CheckReferences(ownership_.state()->list, name, *patch.targets->headers));
    }
    return {};
  }

  /// The new settings of an update are known only on the lane.
  Status CheckLater(auto& update) const {
    update.change = [state = ownership_.state(), name = update.name,
                     change = std::move(update.change)](const auto& present) {
      auto changed = change(present);
      if (!changed.ok()) return changed;
      const Status status = config::CheckReferences(state->list, name, *changed);
      return status.ok() ? changed : status;
    };
    return {};
  }

  const shards::Ownership& ownership_;
};

}  // namespace

void ShardEngine::Submit(engine::Command command, engine::Done done) {
  const Status checked =
      std::visit(ReferenceCheck(ownership_), static_cast<engine::AnyCommand&>(command));
  if (!checked.ok()) return done(checked);
  const std::string name = engine::TraitsOf(command).created_name;
  if (name.empty()) return inner().Submit(std::move(command), std::move(done));
  if (const Status status = ownership_.BeginCreation(name); !status.ok()) return done(status);
  inner().Submit(std::move(command),
                 [this, name, done = std::move(done)](engine::Reply reply) mutable {
                   ownership_.EndCreation(name);
                   done(std::move(reply));
                 });
}

void ShardEngine::StartDispatch() {
  is_dispatch_pending_ = true;
  OnStateChanged();
}

void ShardEngine::OnStateChanged() {
  if (ownership_.state()->has_resources() && is_dispatch_pending_.exchange(false)) {
    inner().StartDispatch();
  }
}

}  // namespace sluice::server
