// SPDX-License-Identifier: Apache-2.0
#pragma once

// The rules between the list of shards, the options and the declared resources. All nodes may share
// one file: each shard applies the declarations of its own resources.
//
// Pure functions; any thread.

#include "config/config.h"
#include "config/server_options.h"
#include "core/messages/resources.h"
#include "shards/shard_state.h"
#include "sluice/status.h"

namespace sluice::config {

/// OK also without shards. Errors: INVALID_ARGUMENT.
Status CheckShards(const Config& config, const ServerOptions& options);
/// The part of that check which needs no options.
Status CheckDeclaredReferences(const shards::ShardList& list, const Config& config);

/// `config` without the resources that the shard does not serve.
[[nodiscard]] Config DeclaredFor(const shards::ShardState& state, Config config);

/// As shards::ShardList::CheckReference, for all that the settings refer to.
Status CheckReferences(const shards::ShardList& list, const TopicName& name,
                       const core::TopicConfig& config);
Status CheckReferences(const shards::ShardList& list, const SubscriptionName& name,
                       const core::SubscriptionConfig& config);
Status CheckReferences(const shards::ShardList& list, const std::string& name,
                       const core::JobDefinition& job);
Status CheckReferences(const shards::ShardList& list, const QueueName& name,
                       const std::vector<core::Header>& overrides);

}  // namespace sluice::config
