// SPDX-License-Identifier: Apache-2.0
#include "config/server_options.h"

#include <sys/socket.h>

#include <utility>

#include "base/bucket_url.h"
#include "base/url.h"
#include "base/value_text.h"
#include "net/socket_address.h"
#include "postgres/url.h"

namespace sluice::config {
namespace {

/// `127.0.0.1` for `::ffff:127.0.0.1`; other hosts stay as they are.
std::string Unmapped(const std::string& host) {
  const auto address = net::SocketAddress::OfLiteral(host, 0);
  if (!address || address->family() != AF_INET) return host;
  const std::string text = address->ToString();
  return text.substr(0, text.rfind(':'));
}

Status CheckAlone(const ServerOptions& options) {
  const ClusterOptions& cluster = options.cluster;
  const ClusterOptions defaults;
  const std::pair<bool, std::string_view> of_nodes[] = {
      {!cluster.journal_properties.empty(), "journal_properties"},
      {!cluster.journal_password_file.empty(), "journal_password_file"},
      {cluster.retention.has_value(), "cluster.retention"},
      {cluster.skip_storage_check, "cluster.skip_storage_check"},
      {!cluster.advertise.empty(), "advertise"},
      {cluster.name != defaults.name, "cluster.name"},
      {cluster.lease != defaults.lease, "cluster.lease"},
      {cluster.linger != defaults.linger, "cluster.linger"},
      {!cluster.ca.empty() && !options.shard.is_on(), "cluster.ca"},
      {cluster.allow_plaintext && !options.shard.is_on(), "cluster.allow_plaintext"},
      {cluster.skip_topic_check, "cluster.skip_topic_check"},
      {cluster.adopt, "cluster.adopt"}};
  for (const auto& [is_set, key] : of_nodes) {
    if (is_set)
      return InvalidArgument("{} is for a node of a cluster; remove it, or also set \"journal\"",
                             key);
  }
  if (cluster.detach && options.in_memory) {
    return InvalidArgument(
        "\"cluster.detach\" needs a node's data directory, so it cannot be used with "
        "\"in_memory\"; remove one of the two");
  }
  return {};
}

Status CheckKafkaOptions(const ClusterOptions& cluster) {
  const std::pair<bool, std::string_view> of_postgres[] = {
      {!cluster.journal_password_file.empty(),
       "journal_password_file; put the password in the file that \"journal_properties\" names"},
      {cluster.retention.has_value(),
       "cluster.retention; set \"retention.ms\" on the Kafka topic instead"},
      {cluster.skip_storage_check, "cluster.skip_storage_check"}};
  for (const auto& [is_set, what] : of_postgres) {
    if (is_set) return InvalidArgument("a journal in Kafka does not take {}", what);
  }
  return {};
}

Status CheckPostgresOptions(const ClusterOptions& cluster) {
  const std::pair<bool, std::string_view> of_kafka[] = {
      {!cluster.journal_properties.empty(),
       "journal_properties; add the settings to the journal's URL as parameters"},
      {cluster.skip_topic_check, "cluster.skip_topic_check"}};
  for (const auto& [is_set, what] : of_kafka) {
    if (is_set) return InvalidArgument("a journal in PostgreSQL does not take {}", what);
  }
  // An idle node stores its position every five leases, and needs that record to start.
  const Duration retention_min = 10 * cluster.lease;
  if (cluster.retention.value_or(retention_min) >= retention_min) return {};
  return InvalidArgument("cluster.retention must be at least ten times cluster.lease: {}",
                         DurationText(retention_min));
}

Status CheckNode(const ServerOptions& options) {
  SLUICE_RETURN_IF_ERROR(postgres::IsUrl(options.cluster.journal)
                             ? CheckPostgresOptions(options.cluster)
                             : CheckKafkaOptions(options.cluster));
  const std::pair<bool, std::string_view> conflicts[] = {
      {options.in_memory, "in_memory: each node keeps all data on its disk"},
      {options.hold_deliveries, "hold_deliveries: inspect a copy with cluster.detach instead"},
      {options.backup.restore_if_empty,
       "backup.restore_if_empty: an empty node fetches the data by itself"},
      {options.virtual_time, "virtual_time: nodes share the real time"},
      {options.durability != log::Durability::kSync,
       "durability: the journal makes data durable, so remove this setting"},
      {!options.accept_log_loss.empty(),
       "accept_log_loss: a node replaces damaged data with a copy from another one"},
      {options.cluster.detach, "cluster.detach, which runs a node's data without its cluster"}};
  for (const auto& [is_set, what] : conflicts) {
    if (is_set) return InvalidArgument("journal cannot be combined with {}", what);
  }
  const ListenAddress address = AdvertisedAddress(options);
  if (address.is_wildcard() || address.port == 0) {
    return InvalidArgument(
        "other nodes cannot connect to {}; set \"advertise\" to the HOST:PORT at which they reach "
        "this one",
        address.ToString());
  }
  if (!options.tls_cert.empty()) return {};
  if (!options.cluster.ca.empty()) {
    return InvalidArgument("cluster.ca: TLS between nodes needs tls.cert and tls.key");
  }
  if (address.is_loopback() || options.allow_plaintext_remote) return {};
  return InvalidArgument(
      "advertise {}: nodes would forward calls without encryption; set tls.cert and tls.key, or "
      "allow_plaintext_remote if the network is trusted",
      address.ToString());
}

}  // namespace

StatusOr<ListenAddress> ListenAddress::Parse(std::string_view text) {
  const auto refuse = [&](std::string_view why) {
    return InvalidArgument(
        "\"{}\" is not an address to listen on: {}; write HOST:PORT, such as 127.0.0.1:8085 or "
        "[::1]:8085",
        text, why);
  };
  const std::size_t colon = text.rfind(':');
  if (colon == std::string_view::npos) return refuse("it has no port");
  std::string_view host = text.substr(0, colon);
  if (host.size() > 2 && host.front() == '[' && host.back() == ']') {
    host = host.substr(1, host.size() - 2);
  } else if (host == "[]") {
    return refuse("its brackets are empty");
  } else if (host.find(':') != std::string_view::npos) {
    return refuse("an IPv6 address must be in brackets");
  }
  const StatusOr<std::int64_t> port = ParseInteger(text.substr(colon + 1), 0, 65535);
  if (!port.ok()) return refuse(fmt::format("port {}", Message(port.status())));
  return ListenAddress{Unmapped(std::string(host)), static_cast<std::uint16_t>(*port)};
}

std::string ListenAddress::ToString() const { return JoinHostPort(host, port); }

ServerOptions StrictDefaults() {
  ServerOptions options;
  options.strict = true;
  options.dispatch_follow_redirects = true;
  options.limits.queue_name_reservation = core::kGoogleQueueNameReservation;
  options.pubsub.is_ack_failure_invalid_argument = true;
  options.pubsub.is_modack_range_strict = true;
  return options;
}

ListenAddress AdvertisedAddress(const ServerOptions& options) {
  return ListenAddress::Parse(options.cluster.advertise).value_or(options.listen.front());
}

std::string IssuerUrl(const ServerOptions& options, std::uint16_t port) {
  if (!options.tokens_issuer.empty()) return options.tokens_issuer;
  ListenAddress address = options.listen.front();
  address.port = port;
  if (options.cluster.is_on()) address = AdvertisedAddress(options);
  if (address.is_wildcard()) address.host = "localhost";
  return fmt::format("{}://{}", options.tls_cert.empty() ? "http" : "https", address.ToString());
}

Status CheckOwnIssuer(const AccessOptions& access, std::string_view url) {
  for (const std::string& entry : access.issuers) {
    // Any client that may create a task chooses the account of its token.
    if (ParseIssuerKeys(entry)->issuer != url) continue;
    return InvalidArgument(
        "access.issuers: {} is this server itself, which issues tokens for any account, so "
        "trusting it would let a sender act as anyone; remove this issuer",
        entry);
  }
  return {};
}

Status CheckOptions(const ServerOptions& options) {
  const bool has_tls = !options.tls_cert.empty();
  if (has_tls != !options.tls_key.empty()) {
    return InvalidArgument("{} is set but {} is not; TLS needs both",
                           has_tls ? "tls.cert" : "tls.key", has_tls ? "tls.key" : "tls.cert");
  }
  if (!options.access.client_ca.empty() && !has_tls) {
    return InvalidArgument("access.client_ca: client certificates need tls.cert and tls.key");
  }
  SLUICE_RETURN_IF_ERROR(
      CheckOwnIssuer(options.access, IssuerUrl(options, options.listen.front().port)));
  SLUICE_RETURN_IF_ERROR(options.cluster.is_on() ? CheckNode(options) : CheckAlone(options));
  if (options.backup.restore_if_empty && !BucketUrl::IsMeant(options.backup.to)) {
    return InvalidArgument(
        "backup.restore_if_empty needs a bucket in backup.to; a folder whose volume is not mounted "
        "would look as if it had no backups");
  }
  if (options.backup.to.empty() && options.backup != BackupOptions()) {
    return InvalidArgument(
        "backup.interval and backup.keep need backup.to, the folder or bucket for the backups");
  }
  if (const auto url = BucketUrl::Parse(options.backup.to);
      !url.ok() && BucketUrl::IsMeant(options.backup.to))
    return InvalidArgument("backup.to: {}", Message(url.status()));
  if (!options.backup.to.empty() && options.in_memory) {
    return InvalidArgument(
        "backup.to cannot be used with in_memory, which has no data to back up; remove one of the "
        "two");
  }
  if (!options.in_memory && options.data_dir.empty()) {
    return InvalidArgument(
        "\"data_dir\" has no value; set it to a folder, or set \"in_memory: true\"");
  }
  for (const ListenAddress& address : options.listen) {
    if (has_tls || options.allow_plaintext_remote || address.is_loopback()) continue;
    return InvalidArgument(
        "listen {}: other machines could reach this address without encryption or "
        "authentication; set tls.cert and tls.key, or allow_plaintext_remote if the network is "
        "trusted",
        address.ToString());
  }
  if (options.limits.window_rows_low >= options.limits.window_rows_max) {
    return InvalidArgument("limits.window_rows_low {} must be below limits.window_rows_max {}",
                           options.limits.window_rows_low, options.limits.window_rows_max);
  }
  const core::MessageLimits& messages = options.message_limits;
  if (messages.topic_retention_default > messages.retention_max) {
    return InvalidArgument("pubsub.topic_retention_default {} is above pubsub.retention_max {}",
                           DurationText(messages.topic_retention_default),
                           DurationText(messages.retention_max));
  }
  return {};
}

}  // namespace sluice::config
