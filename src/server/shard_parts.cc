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

}  // namespace

std::optional<Failure> JoinShards(Context& context, PartObjects& objects) {
  if (context.options.shard.is_on()) {
    StatusOr<net::MakeSecureStream> secure = TlsBetweenNodes(context.options);
    if (!secure.ok()) return SettingsFailure(secure.status());
    auto loop = net::LoopThread::Start();
    if (!loop.ok()) return SettingsFailure(loop.status());
    const auto is_ready = [api = context.cluster_api] {
      return api == nullptr || api->CheckReady().ok();
    };
    const auto declare = [&context](const shards::ShardState& state, engine::Engine& engine) {
      const env::MutexLock lock(context.declarations_mutex);
      const config::Config declared = config::DeclaredFor(state, context.settings.config);
      ApplyDeclaredQueues(declared, engine, *context.host.log);
      ApplyDeclaredMessaging(declared, engine, *context.host.log);
    };
    context.shard = objects.Make<ShardMember>(
        context.options.shard.name, context.settings.config.shards,
        ShardMember::Dependencies{context.engine,
                                  ShardStoreOf(context),
                                  {context.settings.shard_secrets, *std::move(secure)},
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
  return absl::IsDataLoss(status) ? DataFailure(status) : SettingsFailure(status);
}

config::Config OwnDeclarations(const Context& context) {
  const config::Config& all = context.settings.config;
  return context.shard == nullptr ? all : config::DeclaredFor(*context.shard->state(), all);
}

}  // namespace sluice::server
