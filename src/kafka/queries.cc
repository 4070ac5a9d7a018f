// SPDX-License-Identifier: Apache-2.0
#include "kafka/queries.h"

#include <algorithm>
#include <array>
#include <span>
#include <string_view>

#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "env/sleep.h"
#include "sluice/env/system.h"

namespace sluice::kafka {
namespace {

constexpr Duration kAttemptWaitMax = absl::Seconds(1);
constexpr Duration kAttemptPause = absl::Milliseconds(50);
// A topic that was just created takes a moment to reach all brokers.
constexpr int kNotFoundAttempts = 10;
constexpr int kVersionWithCorrectScram = 0x02060100;

Status ToStatus(const Client& client, rd_kafka_resp_err_t error,
                std::string_view operation = "Read") {
  if (error == RD_KAFKA_RESP_ERR_NO_ERROR) return {};
  if (error == RD_KAFKA_RESP_ERR_TOPIC_AUTHORIZATION_FAILED) return client.Denied(operation);
  return Unavailable("{}", rd_kafka_err2str(error));
}

std::string ClusterId(const Client& client) {
  char* const known = rd_kafka_clusterid(client.handle(), 0);
  if (known == nullptr) return {};
  std::string id = known;
  rd_kafka_mem_free(client.handle(), known);
  return id;
}

Leadership LeadershipIn(const rd_kafka_metadata_t& metadata) {
  const rd_kafka_metadata_partition_t& partition = *metadata.topics->partitions;
  Leadership leadership{.leader = partition.leader};
  leadership.replicas.assign(partition.replicas, partition.replicas + partition.replica_cnt);
  leadership.in_sync.assign(partition.isrs, partition.isrs + partition.isr_cnt);
  for (const rd_kafka_metadata_broker_t& broker :
       std::span(metadata.brokers, static_cast<std::size_t>(metadata.broker_cnt))) {
    leadership.addresses[broker.id] = absl::StrContains(broker.host, ':')
                                          ? fmt::format("[{}]:{}", broker.host, broker.port)
                                          : fmt::format("{}:{}", broker.host, broker.port);
  }
  return leadership;
}

bool UsesTls(const Client& client) {
  std::array<char, 32> protocol{};
  std::size_t size = protocol.size();
  rd_kafka_conf_get(rd_kafka_conf(client.handle()), "security.protocol", protocol.data(), &size);
  return absl::EndsWithIgnoreCase(protocol.data(), "ssl");
}

/// The brokers that the user names may be local and still advertise others that are not.
void WarnOfPlaintext(const Client& client, const Leadership& leadership) {
  std::vector<std::string> brokers = absl::StrSplit(client.address().brokers, ',');
  for (const auto& [id, address] : leadership.addresses) brokers.push_back(address);
  const auto remote = std::ranges::find_if_not(brokers, IsLoopbackBroker);
  if (remote == brokers.end() || UsesTls(client)) return;
  client.Warn(fmt::format(
      "the connection to the broker {} is not encrypted, so anyone on the network can read and "
      "alter the records of the topic {}; set security.protocol=SSL or SASL_SSL in the properties",
      *remote, client.address().topic));
}

Status DescribeConfigsStatus(const Client& client, rd_kafka_resp_err_t error) {
  const bool is_refused = error == RD_KAFKA_RESP_ERR__UNSUPPORTED_FEATURE ||
                          error == RD_KAFKA_RESP_ERR_UNSUPPORTED_VERSION ||
                          error == RD_KAFKA_RESP_ERR_INVALID_REQUEST ||
                          error == RD_KAFKA_RESP_ERR_POLICY_VIOLATION ||
                          error == RD_KAFKA_RESP_ERR_CLUSTER_AUTHORIZATION_FAILED;
  if (is_refused) return Unimplemented("{}", rd_kafka_err2str(error));
  return ToStatus(client, error, "DescribeConfigs");
}

StatusOr<Properties> QuerySettings(const Client& client, Duration wait) {
  const Owned<rd_kafka_ConfigResource_t, rd_kafka_ConfigResource_destroy> topic(
      rd_kafka_ConfigResource_new(RD_KAFKA_RESOURCE_TOPIC, client.address().topic.c_str()));
  const Owned<rd_kafka_AdminOptions_t, rd_kafka_AdminOptions_destroy> options(
      rd_kafka_AdminOptions_new(client.handle(), RD_KAFKA_ADMIN_OP_DESCRIBECONFIGS));
  ErrorText unused{};
  rd_kafka_AdminOptions_set_request_timeout(options.get(), Milliseconds(wait), unused.data(),
                                            unused.size());
  const Queue responses(rd_kafka_queue_new(client.handle()));
  rd_kafka_ConfigResource_t* asked = topic.get();
  rd_kafka_DescribeConfigs(client.handle(), &asked, 1, options.get(), responses.get());
  // The time-out of the request comes first, as a response.
  const Event response(rd_kafka_queue_poll(responses.get(), Milliseconds(2 * wait)));
  SLUICE_RETURN_IF_ERROR(DescribeConfigsStatus(
      client, response ? rd_kafka_event_error(response.get()) : RD_KAFKA_RESP_ERR__TIMED_OUT));

  std::size_t count = 0;
  const auto* const resources = rd_kafka_DescribeConfigs_result_resources(
      rd_kafka_event_DescribeConfigs_result(response.get()), &count);
  if (count != 1) return Unavailable("the response has the settings of {} topics", count);
  SLUICE_RETURN_IF_ERROR(DescribeConfigsStatus(client, rd_kafka_ConfigResource_error(*resources)));
  const auto* const entries = rd_kafka_ConfigResource_configs(*resources, &count);
  Properties settings;
  for (const rd_kafka_ConfigEntry_t* entry : std::span(entries, count)) {
    const char* const value = rd_kafka_ConfigEntry_value(entry);
    if (value != nullptr) settings.emplace(rd_kafka_ConfigEntry_name(entry), value);
  }
  return settings;
}

/// `which` is the beginning or the end. rd_kafka_query_watermark_offsets sends the same request,
/// but ignores its time-out.
StatusOr<std::vector<std::int64_t>> QueryOffsets(const Client& client, std::size_t partitions,
                                                 std::int64_t which, Duration wait) {
  const auto count = static_cast<int>(partitions);
  const Owned<rd_kafka_topic_partition_list_t, rd_kafka_topic_partition_list_destroy> list(
      rd_kafka_topic_partition_list_new(count));
  for (int i = 0; i < count; ++i) {
    rd_kafka_topic_partition_list_add(list.get(), client.address().topic.c_str(), i)->offset =
        which;
  }
  SLUICE_RETURN_IF_ERROR(ToStatus(
      client, rd_kafka_offsets_for_times(client.handle(), list.get(), Milliseconds(wait))));
  std::vector<std::int64_t> offsets(partitions);
  for (const rd_kafka_topic_partition_t& response : std::span(list->elems, partitions)) {
    SLUICE_RETURN_IF_ERROR(ToStatus(client, response.err));
    if (response.offset < 0) return Unavailable("partition {} has no leader", response.partition);
    offsets[static_cast<std::size_t>(response.partition)] = response.offset;
  }
  return offsets;
}

/// The error of a connection if another attempt would end in the same way.
Status Refusal(rd_kafka_resp_err_t error, const std::string& text) {
  // A broker that goes away during a handshake gives the same codes.
  for (const char* const loss :
       {"Disconnected", "transport failure", "Timed out", "reset by peer", "unexpected eof"}) {
    if (absl::StrContains(text, loss)) return {};
  }
  if (error == RD_KAFKA_RESP_ERR__SSL) {
    return FailedPrecondition(
        "TLS with the brokers fails; check security.protocol and ssl.* in the properties: {}",
        text);
  }
  if (error != RD_KAFKA_RESP_ERR__AUTHENTICATION) return {};
  const bool may_be_bug =
      absl::StrContains(text, "SCRAM") && rd_kafka_version() < kVersionWithCorrectScram;
  return FailedPrecondition(
      "the brokers refuse the credentials; check sasl.* in the properties: {}{}", text,
      may_be_bug ? fmt::format(". SCRAM with Apache Kafka 4 needs librdkafka 2.6.1, and this is {}",
                               rd_kafka_version_str())
                 : "");
}

}  // namespace

StatusOr<TopicLayout> QueryLayout(const Client& client, Duration wait) {
  const rd_kafka_metadata_t* response = nullptr;
  SLUICE_RETURN_IF_ERROR(ToStatus(client, rd_kafka_metadata(client.handle(), 0, client.topic(),
                                                            &response, Milliseconds(wait))));
  const Owned<const rd_kafka_metadata_t, rd_kafka_metadata_destroy> metadata(response);
  if (metadata->topic_cnt != 1)
    return Unavailable("the response has {} topics", metadata->topic_cnt);
  const rd_kafka_metadata_topic_t& topic = *metadata->topics;
  if (IsUnknownTopic(topic.err)) {
    return NotFound("the topic {} does not exist at {}", client.address().topic,
                    client.address().brokers);
  }
  SLUICE_RETURN_IF_ERROR(ToStatus(client, topic.err));
  if (topic.partition_cnt < 1) return Unavailable("the topic has no partitions yet");
  return TopicLayout{.cluster_id = ClusterId(client),
                     .partitions = static_cast<std::size_t>(topic.partition_cnt),
                     .replicas = topic.partitions->replica_cnt,
                     .leadership = LeadershipIn(*metadata)};
}

StartQueries::StartQueries(const Client& client, Duration patience, Refusals refusals)
    : client_(client),
      patience_(patience),
      refusals_(refusals),
      deadline_(env::After(env::SteadyClock().Now(), patience)) {}

template <typename Query>
auto StartQueries::Repeat(Query query) -> decltype(query(Duration())) {
  const auto left = [this] { return absl::FromChrono(deadline_ - env::SteadyClock().Now()); };
  for (int not_found = 0;; env::SleepFor(kAttemptPause)) {
    auto response = query(std::clamp(left(), kAttemptPause, kAttemptWaitMax));
    if (absl::IsNotFound(response.status()) && ++not_found < kNotFoundAttempts) continue;
    if (!absl::IsUnavailable(response.status())) return response;
    SLUICE_RETURN_IF_ERROR(TakeConnectionErrors());
    if (left() > absl::ZeroDuration()) continue;
    return Unavailable(
        "no broker at {} responded for the topic {} within {}; check the addresses and "
        "security.protocol: {}",
        client_.address().brokers, client_.address().topic, absl::FormatDuration(patience_),
        connection_error_.empty() ? Message(response.status()) : connection_error_);
  }
}

Status StartQueries::TakeConnectionErrors() {
  while (const Event event = client_.Poll(absl::ZeroDuration())) {
    const rd_kafka_resp_err_t error = rd_kafka_event_error(event.get());
    if (error == RD_KAFKA_RESP_ERR_NO_ERROR || error == RD_KAFKA_RESP_ERR__ALL_BROKERS_DOWN)
      continue;
    connection_error_ = rd_kafka_event_error_string(event.get());
    if (refusals_ == Refusals::kFail) SLUICE_RETURN_IF_ERROR(Refusal(error, connection_error_));
  }
  return {};
}

StatusOr<TopicLayout> StartQueries::Layout() {
  StatusOr<TopicLayout> layout =
      Repeat([this](Duration wait) { return QueryLayout(client_, wait); });
  if (layout.ok()) WarnOfPlaintext(client_, layout->leadership);
  return layout;
}

StatusOr<Properties> StartQueries::Settings() {
  StatusOr<Properties> settings =
      Repeat([this](Duration wait) { return QuerySettings(client_, wait); });
  // Some brokers ignore a request that they do not know, or close the connection.
  if (absl::IsUnavailable(settings.status()) && QueryLayout(client_, kAttemptWaitMax).ok()) {
    return Unimplemented("no result within {}", absl::FormatDuration(patience_));
  }
  return settings;
}

StatusOr<std::vector<OffsetRange>> StartQueries::Ranges(std::size_t partitions) {
  const auto offsets = [&](std::int64_t which) {
    return Repeat([&](Duration wait) { return QueryOffsets(client_, partitions, which, wait); });
  };
  // In this order no beginning lies after its end.
  SLUICE_ASSIGN_OR_RETURN(const auto firsts, offsets(RD_KAFKA_OFFSET_BEGINNING));
  SLUICE_ASSIGN_OR_RETURN(const auto ends, offsets(RD_KAFKA_OFFSET_END));
  std::vector<OffsetRange> ranges(partitions);
  for (std::size_t i = 0; i < partitions; ++i) ranges[i] = {.first = firsts[i], .end = ends[i]};
  return ranges;
}

}  // namespace sluice::kafka
