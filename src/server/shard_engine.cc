// SPDX-License-Identifier: Apache-2.0
#include "server/shard_engine.h"

#include <type_traits>
#include <utility>
#include <variant>

#include "config/shard_rules.h"

namespace sluice::server {
namespace {

template <class Type, class... Others>
constexpr bool kIsAnyOf = (std::is_same_v<Type, Others> || ...);

/// The commands that neither create a resource nor store a reference to one. A new command does not
/// compile until it is listed here or handled by CommandInspector.
template <class Command>
concept NeedsNoGuard = kIsAnyOf<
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
    engine::ReturnMessages, engine::OpenStream, engine::SetStreamLease, engine::StreamWritten,
    engine::CloseStream, engine::UpdateSnapshot, engine::GetSnapshot, engine::ListSnapshots,
    engine::DeleteSnapshot, engine::GetSchema, engine::ListSchemas, engine::CommitSchema,
    engine::RollbackSchema, engine::DeleteSchemaRevision, engine::DeleteSchema,
    engine::GetMessagePolicy, engine::SetMessagePolicy, engine::CollectMessageStats,
    engine::PeekMessages, engine::ExplainSubscription, engine::ExplainTopic, engine::TailMessages,
    engine::RedriveMessages, engine::DeleteMessages, engine::SetAsideMessages,
    engine::RetryMessages, engine::ListResourceNames, engine::ExemptFromExpiration, engine::GetJob,
    engine::ListJobs, engine::DeleteJob, engine::SetJobPaused, engine::RunJob,
    engine::SetDeclaredJobs>;

/// Checks the references of a command. Returns the name that it may create, or an empty one.
class CommandInspector {
 public:
  explicit CommandInspector(const shards::Ownership& ownership) : ownership_(ownership) {}

  using Created = StatusOr<std::string>;

  Created operator()(engine::MessageCommand& command) const {
    return std::visit(*this, static_cast<engine::AnyMessageCommand&>(command));
  }
  Created operator()(engine::JobCommand& command) const { return std::visit(*this, command); }
  Created operator()(engine::CreateJob& c) const {
    SLUICE_RETURN_IF_ERROR(
        config::CheckReferences(ownership_.state()->list, c.name, *c.definition));
    return c.name;
  }
  Created operator()(engine::UpdateJob& c) const {
    SLUICE_RETURN_IF_ERROR(
        config::CheckReferences(ownership_.state()->list, c.name, *c.definition));
    return "";
  }
  Created operator()(engine::CreateQueue& c) const { return CheckQueue(c.name, c.settings); }
  Created operator()(engine::UpdateQueue& c) const { return CheckQueue(c.name, c.patch); }
  Created operator()(engine::CreateSchema& c) const { return c.name.ToString(); }
  Created operator()(engine::CreateTopic& c) const {
    SLUICE_RETURN_IF_ERROR(config::CheckReferences(ownership_.state()->list, c.name, c.config));
    return c.name.ToString();
  }
  Created operator()(engine::CreateSubscription& c) const {
    SLUICE_RETURN_IF_ERROR(CheckReference(c.name, "topic", c.topic));
    SLUICE_RETURN_IF_ERROR(config::CheckReferences(ownership_.state()->list, c.name, c.config));
    return c.name.ToString();
  }
  Created operator()(engine::CreateSnapshot& c) const {
    SLUICE_RETURN_IF_ERROR(CheckReference(c.name, "subscription", c.subscription));
    return c.name.ToString();
  }
  Created operator()(engine::Seek& c) const {
    if (const auto* snapshot = std::get_if<SnapshotName>(&c.target)) {
      SLUICE_RETURN_IF_ERROR(CheckReference(c.name, "snapshot", *snapshot));
    }
    return "";
  }
  Created operator()(engine::UpdateTopic& c) const { return CheckLater(c); }
  Created operator()(engine::UpdateSubscription& c) const { return CheckLater(c); }
  Created operator()(NeedsNoGuard auto& /*command*/) const { return ""; }

 private:
  Status CheckReference(const auto& name, std::string_view role, const auto& target) const {
    return ownership_.state()->list.CheckReference(name.ToString(), role, target.ToString());
  }

  [[nodiscard]] Created CheckQueue(const QueueName& name, const core::QueuePatch& patch) const {
    if (patch.targets != nullptr && patch.targets->headers) {
      SLUICE_RETURN_IF_ERROR(
          config::CheckReferences(ownership_.state()->list, name, *patch.targets->headers));
    }
    return name.ToString();
  }

  /// The new settings of an update are known only on the lane.
  Created CheckLater(auto& update) const {
    update.change = [state = ownership_.state(), name = update.name,
                     change = std::move(update.change)](const auto& present) {
      auto changed = change(present);
      if (!changed.ok()) return changed;
      const Status status = config::CheckReferences(state->list, name, *changed);
      return status.ok() ? changed : status;
    };
    return "";
  }

  const shards::Ownership& ownership_;
};

}  // namespace

void ShardEngine::Submit(engine::Command command, engine::Done done) {
  const StatusOr<std::string> created =
      std::visit(CommandInspector(ownership_), static_cast<engine::AnyCommand&>(command));
  if (!created.ok()) return done(created.status());
  if (created->empty()) return inner().Submit(std::move(command), std::move(done));
  if (const Status status = ownership_.BeginCreation(*created); !status.ok()) return done(status);
  inner().Submit(std::move(command),
                 [this, name = *created, done = std::move(done)](engine::Reply reply) mutable {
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
