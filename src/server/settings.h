// SPDX-License-Identifier: Apache-2.0
#pragma once

// Loads the settings of a server. Flags override environment variables, these override the
// configuration file, and this overrides the defaults.
//
// Threading: one thread. Failure: all errors say where the invalid value is.

#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/compatibility.h"
#include "config/config.h"
#include "config/server_options.h"
#include "dispatch/http_client.h"
#include "front/sharding/shard_secrets.h"
#include "sluice/status.h"
#include "telemetry/logging.h"

namespace sluice::env {
class FileSystem;
}  // namespace sluice::env

namespace sluice::server {

/// Values of flags by option key.
using FlagValues = std::map<std::string_view, std::string>;
using ReadVariable = std::function<const char*(const char*)>;

struct Settings {
  config::ServerOptions options;
  config::Config config;  // of the file, and what flags and the environment declare
  dispatch::HttpClient::Options delivery;       // from the options and the environment
  front::sharding::ShardSecrets shard_secrets;  // of the file that the options name

  /// Otherwise all requests are allowed.
  [[nodiscard]] bool is_access_controlled() const {
    return options.access.has_identities() || options.access.iam_policies ||
           options.access.require_act_as || !config.bindings.empty();
  }
};

/// Errors: INVALID_ARGUMENT.
StatusOr<Settings> LoadSettings(const FlagValues& flags, const ReadVariable& read_variable,
                                env::FileSystem& files);

/// Keys of server options that differ and that a reload cannot change.
[[nodiscard]] std::vector<std::string> Differences(const config::ServerOptions& running,
                                                   const config::ServerOptions& wanted);

/// Logs the warnings about a valid file. `compatibility` reports each of its rules once.
void LogNotes(const config::Config& file, const Compatibility& compatibility,
              telemetry::Logger& log);

}  // namespace sluice::server
