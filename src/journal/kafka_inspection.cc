// SPDX-License-Identifier: Apache-2.0
#include "journal/kafka_inspection.h"

#include <utility>

#include "journal/kafka_topic_rules.h"

namespace sluice::journal {
namespace {

Status CheckDurability(const kafka::Client& client, kafka::StartQueries& queries,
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
  return {};
}

}  // namespace

StatusOr<kafka::TopicLayout> InspectTopic(kafka::ClientOptions connection, bool skips_check,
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
  if (skips_check) {
    client->Warn(
        "cluster.skip_topic_check is set; acknowledged changes can be lost unless the brokers "
        "confirm a record only when two machines have it, and never compact the topic");
  } else {
    SLUICE_RETURN_IF_ERROR(CheckDurability(*client, queries, *layout));
  }
  return layout;
}

}  // namespace sluice::journal
