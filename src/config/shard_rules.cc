// SPDX-License-Identifier: Apache-2.0
#include "config/shard_rules.h"

#include <fmt/ranges.h>

#include <string>
#include <vector>
#include "core/tasks/flows/queue_options.h"

namespace sluice::config {
namespace {

Status CheckShardAddresses(const shards::ShardList& list, const ServerOptions& options) {
  if (!options.tls_cert.empty()) return {};
  if (!options.cluster.ca.empty()) {
    return InvalidArgument("cluster.ca: TLS between shards needs tls.cert and tls.key");
  }
  for (const shards::Shard& shard : list.shards) {
    for (const std::string& address : shard.addresses) {
      if (options.allow_plaintext_remote || ListenAddress::Parse(address)->is_loopback()) continue;
      return InvalidArgument(
          "shards.list: calls would be forwarded to {} without encryption; set tls.cert and "
          "tls.key, or allow_plaintext_remote if the network is trusted",
          address);
    }
  }
  return {};
}

}  // namespace

Status CheckDeclaredReferences(const shards::ShardList& list, const Config& config) {
  const MessagingDeclarations& declared = config.messaging;
  Status status;
  for (const QueueDeclaration& queue : config.queues) {
    status.Update(CheckReferences(list, queue.name,
                                  WithHeaderOptions(queue.header_overrides(), queue.options)));
  }
  for (const JobDeclaration& job : config.jobs.list) {
    status.Update(CheckReferences(list, job.name.ToString(), job.definition));
  }
  for (const TopicDeclaration& topic : declared.topics) {
    status.Update(CheckReferences(list, topic.name, topic.config));
  }
  for (const SubscriptionDeclaration& each : declared.subscriptions) {
    status.Update(list.CheckReference(each.name.ToString(), "topic", each.topic.ToString()));
    status.Update(CheckReferences(list, each.name, each.config));
  }
  return status.ok() ? status : InvalidArgument("{}", Message(status));
}

Status CheckShards(const Config& config, const ServerOptions& options) {
  const shards::ShardList& list = config.shards;
  const ShardOptions& shard = options.shard;
  if (list.shards.empty()) {
    if (shard.watches_file)
      return InvalidArgument("shards.watch needs shards.list in the configuration file");
    if (!shard.is_on() && shard.secret_file.empty() && list.version == 0) return {};
    return InvalidArgument(
        "the settings \"shard\", \"shards.version\" and \"shards.secret_file\" need shards.list in "
        "the configuration file; add the list or remove them");
  }
  if (list.Find(shard.name) == nullptr) {
    return InvalidArgument("{}; start this node with --shard and one of {}",
                           shard.is_on() ? fmt::format("shards.list has no shard {}", shard.name)
                                         : "the configuration file lists shards",
                           fmt::join(list.Names(), ", "));
  }
  if (const auto& own = list.Find(shard.name)->addresses;
      own.size() > 1 && !options.cluster.is_on()) {
    return InvalidArgument(
        "shard {} has {} addresses, but this server has no journal; list only one address, or set "
        "\"journal\" to run the shard as a cluster",
        shard.name, own.size());
  }
  if (list.version == 0) {
    return InvalidArgument(
        "shards.version is missing; add \"version: 1\" under \"shards\", and raise it whenever you "
        "change the list");
  }
  if (shard.secret_file.empty()) {
    return InvalidArgument(
        "shards.secret_file is missing; create the file with `openssl rand -hex 32`, and copy it "
        "to all nodes");
  }
  SLUICE_RETURN_IF_ERROR(CheckShardAddresses(list, options));
  return CheckDeclaredReferences(list, config);
}

Config DeclaredFor(const shards::ShardState& state, Config config) {
  ForEachKind(config, [&](auto& list) {
    std::erase_if(list, [&](const auto& each) {
      std::string name = each.name.ToString();
      if (state.Serves(name)) return false;
      config.foreign_names.insert(std::move(name));
      return true;
    });
  });
  return config;
}

Status CheckReferences(const shards::ShardList& list, const TopicName& name,
                       const core::TopicConfig& config) {
  if (!config.schema || config.schema->is_schema_deleted) return {};
  return list.CheckReference(name.ToString(), "schema", config.schema->schema.ToString());
}

Status CheckReferences(const shards::ShardList& list, const SubscriptionName& name,
                       const core::SubscriptionConfig& config) {
  if (!config.dead_letters) return {};
  return list.CheckReference(name.ToString(), "dead letter topic",
                             config.dead_letters->topic.ToString());
}

Status CheckReferences(const shards::ShardList& list, const std::string& name,
                       const core::JobDefinition& job) {
  return job.message() == nullptr ? Status()
                                  : list.CheckReference(name, "topic", job.message()->topic);
}

Status CheckReferences(const shards::ShardList& list, const QueueName& name,
                       const std::vector<core::Header>& overrides) {
  const core::QueueTopics topics = core::TopicsIn(name.location.project, overrides);
  for (const auto& [what, topic] :
       {std::pair("events topic", topics.events), std::pair("results topic", topics.results)}) {
    if (!topic.empty()) SLUICE_RETURN_IF_ERROR(list.CheckReference(name.ToString(), what, topic));
  }
  return {};
}

}  // namespace sluice::config
