// SPDX-License-Identifier: Apache-2.0
#include "journal/kafka_topic_rules.h"

#include <algorithm>
#include <string_view>

#include "base/text.h"
#include "journal/journal.h"
#include "kafka/writer.h"

namespace sluice::journal {
namespace {

constexpr std::string_view kInSync = "min.insync.replicas";
constexpr int kInSyncMin = 2;
constexpr int kReplicasMin = kInSyncMin + 1;
constexpr int kBatchBytesMax = kafka::Writer::kBatchBytesMax;
static_assert(kRecordBytesMax < kBatchBytesMax);

/// Redpanda confirms a record when most replicas have it (Raft), and ignores min.insync.replicas.
bool IsRedpanda(const kafka::Properties& settings) {
  return std::ranges::any_of(
      settings, [](const auto& setting) { return setting.first.starts_with("redpanda."); });
}

Status CheckSettings(const kafka::TopicAddress& address, int replicas,
                     const kafka::Properties& settings) {
  const auto value = [&settings](std::string_view name) {
    const auto found = settings.find(name);
    return found == settings.end() ? std::string_view() : found->second;
  };
  const auto refuse = [&](std::string_view name, const auto& wanted, std::string_view harm) {
    return FailedPrecondition(
        "the topic {0} has {1}={2}, so {3}. Change it: kafka-configs.sh --bootstrap-server {4} "
        "--alter --topic {0} --add-config {1}={5}",
        address.topic, name, value(name), harm, address.brokers, wanted);
  };
  const int in_sync = IsRedpanda(settings) ? replicas / 2 + 1
                                           : ParseNumber<int>(value(kInSync)).value_or(kInSyncMin);
  if (in_sync < kInSyncMin)
    return refuse(kInSync, kInSyncMin, "acknowledged records may be lost with one broker");
  if (in_sync >= replicas)
    return refuse(kInSync, replicas - 1, "the loss of one broker would stop the cluster");
  if (const auto* name = "unclean.leader.election.enable"; value(name) == "true") {
    return refuse(name, false, "a broker that lacks acknowledged records may become its leader");
  }
  if (const auto* name = "cleanup.policy"; value(name).find("compact") != std::string_view::npos) {
    return refuse(name, "delete", "compaction would remove records that nodes need");
  }
  if (const auto* name = "max.message.bytes";
      ParseNumber<int>(value(name)).value_or(kBatchBytesMax) < kBatchBytesMax) {
    return refuse(name, kBatchBytesMax, "large records would be refused");
  }
  return {};
}

}  // namespace

std::string CreateTopicCommand(const kafka::TopicAddress& address) {
  // Kafka deletes only whole segments, so a long segment would keep erased data for a week.
  return fmt::format(
      "kafka-topics.sh --bootstrap-server {} --create --topic {} --partitions 1 "
      "--replication-factor {} --config {}={} --config retention.ms=21600000 "
      "--config segment.ms=3600000",
      address.brokers, address.topic, kReplicasMin, kInSync, kInSyncMin);
}

Status CheckPartitions(const kafka::TopicAddress& address, const kafka::TopicLayout& layout) {
  if (layout.partitions == 1) return {};
  return FailedPrecondition(
      "the topic {} has {} partitions, but a journal is one sequence. Create another topic: {}",
      address.topic, layout.partitions,
      CreateTopicCommand({.brokers = address.brokers, .topic = "NAME"}));
}

Status CheckTopic(const kafka::TopicAddress& address, const kafka::TopicLayout& layout,
                  const kafka::Properties& settings) {
  SLUICE_RETURN_IF_ERROR(CheckPartitions(address, layout));
  if (layout.replicas < kReplicasMin) {
    return FailedPrecondition(
        "the topic {} has a replication factor of {}, but needs {} to outlive a broker. Add "
        "replicas, or create another topic: {}",
        address.topic, layout.replicas, kReplicasMin,
        CreateTopicCommand({.brokers = address.brokers, .topic = "NAME"}));
  }
  return CheckSettings(address, layout.replicas, settings);
}

bool ShowsQuorum(const kafka::Properties& settings) {
  return settings.contains(kInSync) || IsRedpanda(settings);
}

}  // namespace sluice::journal
