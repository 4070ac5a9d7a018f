// SPDX-License-Identifier: Apache-2.0
#pragma once

// The options of a server, from flags, environment and configuration file. Plain values;
// option_table.h has their keys.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "api/pubsub/options.h"
#include "base/server_address.h"
#include "config/access_options.h"
#include "config/cluster_options.h"
#include "config/delivery_options.h"
#include "config/shard_options.h"
#include "core/messages/machine.h"
#include "core/tasks/types.h"
#include "listener/web_access.h"
#include "log/log.h"
#include "sluice/status.h"
#include "sluice/time.h"
#include "telemetry/logging.h"

namespace sluice::config {

/// Whether the web pages under /ui/ are served, and offer actions.
enum class UiMode : std::uint8_t { kOn, kReadOnly, kOff };

struct ListenAddress {
  std::string host = "127.0.0.1";  // without brackets, also for IPv6; empty: all addresses
  std::uint16_t port = 8085;       // 0: any free one

  /// `HOST:PORT`, `[IPV6]:PORT` or `:PORT`. Errors: INVALID_ARGUMENT.
  static StatusOr<ListenAddress> Parse(std::string_view text);
  [[nodiscard]] std::string ToString() const;
  /// Reachable from this machine only.
  [[nodiscard]] bool is_loopback() const { return IsLoopbackHost(host); }
  /// All addresses of this machine; not an address to connect to.
  [[nodiscard]] bool is_wildcard() const {
    return host.empty() || host == "0.0.0.0" || host == "::";
  }
  friend bool operator==(const ListenAddress&, const ListenAddress&) = default;
};

struct BackupOptions {
  std::string to;                    // empty: no scheduled backups
  std::optional<Duration> interval;  // the default depends on the retention of a journal
  std::size_t keep = 7;
  bool restore_if_empty = false;
  friend bool operator==(const BackupOptions&, const BackupOptions&) = default;
};

struct ServerOptions {
  std::string config;  // the configuration file; empty: none
  std::vector<ListenAddress> listen = {ListenAddress{}};
  bool allow_plaintext_remote = false;  // without TLS on an address that other machines reach
  std::string tls_cert;
  std::string tls_key;
  listener::WebAccessOptions web;  // entries as returned by WebAccess::ParseHost and ParseOrigin
  AccessOptions access;
  UiMode ui = UiMode::kOn;
  std::string port_file;
  std::string ready_message;
  std::vector<std::string> locations = {"local"};  // for ListLocations
  std::string project = "local";                   // of short names; see full_name.h
  std::string location = "local";
  std::vector<std::string> topics;  // see short_declarations.h
  std::vector<std::string> queues;
  std::string data_dir = "sluice-data";
  bool in_memory = false;
  log::Durability durability = log::Durability::kSync;
  Duration sweep_delay = absl::Minutes(5);
  std::vector<log::Position> accept_log_loss;  // from the error message about the damage
  std::size_t jobs_max = 10'000;
  BackupOptions backup;
  ClusterOptions cluster;
  ShardOptions shard;
  Duration shutdown_grace = absl::Seconds(10);
  bool strict = false;
  bool allow_remote_reset = false;  // /reset and /shutdown on an address that other machines reach
  bool hold_deliveries = false;
  bool virtual_time = false;
  bool enable_fault_injection = false;
  std::uint64_t fault_seed = 1;
  telemetry::LogLevel log_level = telemetry::LogLevel::kInfo;
  telemetry::LogFormat log_format = telemetry::LogFormat::kText;
  DeliveryOptions delivery;
  bool dispatch_skip_tls_verification = false;
  bool dispatch_follow_redirects = false;
  bool dispatch_empty_override_clears = false;
  std::vector<std::string> app_engine_targets;  // entries of dispatch::AppEngineTable
  Duration app_engine_dispatch_deadline = absl::Minutes(10);
  std::string firebase_functions_url = "http://127.0.0.1:5001";  // the functions emulator's
  std::string tokens_issuer;                                     // empty: see IssuerUrl
  std::vector<std::string> tokens_service_accounts;              // that tokens may name; empty: any
  Duration tokens_key_lifetime = absl::Hours(24 * 30);
  core::TaskLimits limits;
  core::MessageLimits message_limits;
  api::PubsubOptions pubsub;
};

/// The defaults with `strict`: Google's values, where Sluice has others.
[[nodiscard]] ServerOptions StrictDefaults();

/// Where other nodes reach this one: `advertise` if set, otherwise the first listen address.
[[nodiscard]] ListenAddress AdvertisedAddress(const ServerOptions& options);

/// The `iss` of tokens: `tokens_issuer` if set, otherwise the first listen address with `port`,
/// or the advertised address of a node.
[[nodiscard]] std::string IssuerUrl(const ServerOptions& options, std::uint16_t port);

/// Access control must not trust the server's own issuer `url`. Errors: INVALID_ARGUMENT.
Status CheckOwnIssuer(const AccessOptions& access, std::string_view url);

/// Checks the rules between options. Errors: INVALID_ARGUMENT.
Status CheckOptions(const ServerOptions& options);

}  // namespace sluice::config
