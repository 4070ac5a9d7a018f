// SPDX-License-Identifier: Apache-2.0
#include "config/cluster_option_table.h"

#include <optional>
#include <utility>

#include "base/cluster_format.h"
#include "config/cluster_options.h"
#include "postgres/url.h"

namespace sluice::config {
namespace {

/// The URL is printed later, and may contain a password now, so no error quotes it.
StatusOr<std::string> ParseJournal(std::string_view text) {
  if (postgres::IsUrl(text)) {
    SLUICE_RETURN_IF_ERROR(postgres::ParseUrl(text).status());
  } else if (!text.empty() && !text.starts_with("kafka://")) {
    return InvalidArgument(
        "the URL is neither postgres://USER@HOST:PORT/DATABASE nor kafka://HOST:PORT,.../TOPIC");
  }
  return std::string(text);
}

StatusOr<std::string> ParseAdvertised(std::string_view text) {
  if (!text.empty()) SLUICE_RETURN_IF_ERROR(ListenAddress::Parse(text).status());
  return std::string(text);
}

StatusOr<std::string> ParseClusterName(std::string_view text) {
  constexpr std::size_t kBytesMax = 100;
  if (!text.empty() && text.size() <= kBytesMax) return std::string(text);
  return InvalidArgument("a name has 1 to {} bytes, not {}", kBytesMax, text.size());
}

}  // namespace

void AddClusterOptions(std::vector<Option>* table) {
  using O = ServerOptions;
  using C = ClusterOptions;
  const auto add = [&](Option option) { table->push_back(std::move(option)); };
  add(ParsedTextOption("journal", "URL",
                       "Run as a node of the cluster on this journal: "
                       "postgres://USER@HOST:PORT/DATABASE or kafka://HOST:PORT,.../TOPIC.",
                       ParseJournal, &O::cluster, &C::journal));
  add(TextOption("journal_password_file", "FILE",
                 "File with the password for PostgreSQL. It is read for each connection.",
                 &O::cluster, &C::journal_password_file));
  add(TextOption(
      "journal_properties", "FILE",
      "File of librdkafka properties for connecting to Kafka, such as TLS and SASL settings.",
      &O::cluster, &C::journal_properties));
  add(ParsedTextOption(
      "advertise", "HOST:PORT",
      "Address at which other nodes reach this one. Defaults to the first listen address.",
      ParseAdvertised, &O::cluster, &C::advertise));
  add(ParsedTextOption(
      "cluster.name", "NAME",
      "Name of the cluster. A node refuses a journal that belongs to a cluster with another name.",
      ParseClusterName, &O::cluster, &C::name));
  add(DurationOption("cluster.lease", absl::Milliseconds(200), absl::Minutes(1),
                     "How long the owner keeps serving when it cannot reach the journal. A standby "
                     "takes over after 1.5 times this long. It can be from 200ms to 1m.",
                     &O::cluster, &C::lease));
  add(DurationOption("cluster.linger", absl::ZeroDuration(), absl::Seconds(1),
                     "Under heavy load, how long calls may wait so that Sluice can write them to "
                     "the journal together. Waiting saves writes but adds latency. It can be up to "
                     "1s, and with 0s, calls never wait.",
                     &O::cluster, &C::linger));
  // Empty by default, so that any value can be refused with Kafka.
  add(OptionalDurationOption("cluster.retention", absl::Seconds(2), absl::Hours(365 * 24),
                             "How long a journal in PostgreSQL keeps its records. Defaults to 6h.",
                             &ServerOptions::cluster, &ClusterOptions::retention));
  add(IntegerOption("cluster.format", kFormatOldestWritten, kFormatNewest,
                    "Newest data format that this node accepts. The lowest value is 7.",
                    &O::cluster, &C::format));
  add(TextOption("cluster.ca", "FILE",
                 "CA certificates (PEM) for verifying the other nodes. Defaults to the system's CA "
                 "certificates.",
                 &O::cluster, &C::ca));
  add(SwitchOption("cluster.allow_plaintext",
                   "Allow unencrypted connections to nodes and shards that have no certificate "
                   "yet. Use this while you turn on TLS.",
                   &O::cluster, &C::allow_plaintext));
  add(SwitchOption("cluster.skip_topic_check",
                   "Do not check the Kafka topic's settings and replication factor. Use this if "
                   "your brokers do not report them.",
                   &O::cluster, &C::skip_topic_check));
  add(SwitchOption("cluster.skip_storage_check",
                   "Accept a PostgreSQL server that has fsync or full_page_writes turned off. Use "
                   "this only if its storage is safe without them.",
                   &O::cluster, &C::skip_storage_check));
  add(NotInFile(SwitchOption(
      "cluster.adopt", "Start a new cluster with this server's data. The journal must be empty.",
      &O::cluster, &C::adopt)));
  add(NotInFile(SwitchOption("cluster.detach",
                             "Turn a cluster node into a single server that needs no journal. Its "
                             "data cannot rejoin the cluster afterwards.",
                             &O::cluster, &C::detach)));
}

}  // namespace sluice::config
