// SPDX-License-Identifier: Apache-2.0
#include "journal/kafka_inspection.h"

#include <utility>

#include "base/text.h"
#include "journal/kafka_topic_rules.h"

namespace sluice::journal {
namespace {

Duration RetentionOf(const kafka::Properties& settings) {
  const auto found = settings.find("retention.ms");
  const auto ms = ParseNumber<std::int64_t>(found == settings.end() ? "" : found->second);
  if (!ms) return kDefaultRetention;
  return *ms < 0 ? absl::InfiniteDuration() : absl::Milliseconds(*ms);
}

StatusOr<InspectedTopic> CheckDurability(const kafka::Client& client, kafka::StartQueries& queries,
                                         const kafka::TopicLayout& layout) {
  const StatusOr<kafka::Properties> settings = queries.Settings();
  if (absl::IsUnimplemented(settings.status())) {
    return FailedPrecondition(
        "the brokers at {} do not support DescribeConfigs ({}), so the settings of the topic {} "
        "cannot be checked. If they confirm a record only when two machines have it, and never "
        "compact the topic, start with --cluster-skip-topic-check",
        client.address().brokers, Message(settings.status()), client.address().topic);
  }
  SLUICE_RETURN_IF_ERROR(settings.status());
  SLUICE_RETURN_IF_ERROR(CheckTopic(client.address(), layout, *settings));
  if (!ShowsQuorum(*settings)) {
    client.Warn(
        "the brokers do not report min.insync.replicas; make sure that they confirm a record "
        "only when two machines have it");
  }
  return InspectedTopic{layout, RetentionOf(*settings)};
}

}  // namespace

StatusOr<InspectedTopic> InspectTopic(kafka::ClientOptions connection, bool skips_check,
                                      Duration patience) {
  SLUICE_ASSIGN_OR_RETURN(const auto client,
                          kafka::Client::Make(RD_KAFKA_CONSUMER, std::move(connection), {}));
  kafka::StartQueries queries(*client, patience);
  StatusOr<kafka::TopicLayout> layout = queries.Layout();
  if (absl::IsNotFound(layout.status())) {
    return FailedPrecondition("the topic {} does not exist. Create it: {}", client->address().topic,
                              CreateTopicCommand(client->address()));
  }
  SLUICE_RETURN_IF_ERROR(layout.status());
  SLUICE_RETURN_IF_ERROR(CheckPartitions(client->address(), *layout));
  if (!skips_check) return CheckDurability(*client, queries, *layout);
  client->Warn(
      "cluster.skip_topic_check is set; acknowledged changes can be lost unless the brokers "
      "confirm a record only when two machines have it, and never compact the topic");
  return InspectedTopic{*std::move(layout)};
}

}  // namespace sluice::journal
