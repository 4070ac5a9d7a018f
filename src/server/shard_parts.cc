// SPDX-License-Identifier: Apache-2.0
//
// Starts the parts of a shard.

#include <memory>
#include <optional>
#include <utility>

#include "config/shard_rules.h"
#include "server/declarations.h"
#include "server/node_tls.h"
#include "server/parts.h"

namespace sluice::server {
namespace {

ShardStore ShardStoreOf(const Context& context) {
  return {context.host.files, context.data == nullptr ? "" : context.data->shard_state_path(),
          context.membership == nullptr ? nullptr : &context.membership->node()};
}

struct ShardIdentity {
  std::string name;  // empty: the server is not a shard
  shards::ShardList list;
  front::sharding::ShardSecrets secrets;
};

/// A standby is checked as well, so that a mistake stops a rolling restart at its first node. A
/// shard that has lost its settings, as after the rollback of a deployment, keeps serving its own
/// resources.
StatusOr<ShardIdentity> IdentityOf(const Context& context) {
  ShardIdentity configured{context.options.shard.name, context.settings.config.shards,
                           context.settings.shard_secrets};
  // OpenShardState reports a state that cannot be read.
  const std::optional<shards::ShardState> stored =
      ShardStoreOf(context).Load().value_or(std::nullopt);
  if (!stored) return configured;
  if (!configured.name.empty()) SLUICE_RETURN_IF_ERROR(shards::CheckName(*stored, configured.name));
  if (!configured.name.empty() || stored->list.shards.size() == 1) return configured;
  context.host.log->Error(
      "shard_settings_missing",
      {{"shard", stored->shard},
       {"effect", "the stored list stays in use, and other shards are unreachable"},
       {"advice", "restart with --shard and the list of shards"}});
  env::SystemRandom random;
  SLUICE_ASSIGN_OR_RETURN(auto secrets, front::sharding::ShardSecrets::Parse(fmt::format(
                                            "{:016x}{:016x}", random.Bits(), random.Bits())));
  return ShardIdentity{stored->shard, stored->list, std::move(secrets)};
}

}  // namespace

std::optional<Failure> JoinShards(Context& context, PartObjects& objects) {
  const StatusOr<ShardIdentity> identity = IdentityOf(context);
  if (!identity.ok()) return SettingsFailure(identity.status());
  if (!identity->name.empty()) {
    StatusOr<front::cluster::NodeSecurity> secure = TlsBetweenNodes(context.options);
    if (!secure.ok()) return SettingsFailure(secure.status());
    auto loop = net::LoopThread::Start();
    if (!loop.ok()) return SettingsFailure(loop.status());
    const auto is_ready = [api = context.cluster_api] {
      return api == nullptr || api->CheckIsReadyOwner().ok();
    };
    const auto declare = [&context](const shards::ShardState& state, engine::Engine& engine) {
      const env::MutexLock lock(context.declarations_mutex);
      ApplyDeclared(context, config::DeclaredFor(state, context.settings.config), engine);
    };
    context.shard =
        objects.Make<ShardMember>(identity->name, identity->list,
                                  ShardMember::Dependencies{context.engine,
                                                            ShardStoreOf(context),
                                                            {identity->secrets, *std::move(secure)},
                                                            *std::move(loop),
                                                            context.worker,
                                                            context.clock,
                                                            context.readiness,
                                                            context.host.log,
                                                            is_ready,
                                                            declare});
    context.engine = &context.shard->engine();
    context.readiness->SetShardWaiting(true);
  }
  return context.is_standby ? std::nullopt : OpenShardState(context);
}

std::optional<Failure> OpenShardState(Context& context) {
  if (context.shard != nullptr) return context.shard->Open();
  const Status status = ShardStoreOf(context).Leave();
  if (status.ok()) return std::nullopt;
  // The cluster has become a shard since this node started, and its next start will find that.
  if (absl::IsAborted(status) && context.membership != nullptr)
    context.host.process->OnFailed(status);
  return absl::IsDataLoss(status) ? DataFailure(status) : SettingsFailure(status);
}

config::Config OwnDeclarations(const Context& context) {
  const config::Config& all = context.settings.config;
  return context.shard == nullptr ? all : config::DeclaredFor(*context.shard->state(), all);
}

}  // namespace sluice::server
