// SPDX-License-Identifier: Apache-2.0
#pragma once

// The address of a service and the credentials to call it with, derived from user settings.
//
// Threading: values.

#include <optional>
#include <string>
#include <string_view>

#include "sluice/gcp/credentials.h"
#include "sluice/status.h"

namespace sluice::gcp {

inline constexpr std::string_view kCloudTasksTarget = "cloudtasks.googleapis.com:443";
inline constexpr std::string_view kPubSubTarget = "pubsub.googleapis.com:443";

/// What a ChannelPool connects to.
struct ServiceAddress {
  std::string target;  // "host:port", or a URL whose scheme matches the credentials
  Credentials credentials;
};

/// User settings of a service.
struct ServiceOptions {
  /// `HOST:PORT`, `http://HOST:PORT`, or `https://HOST:PORT`, which implies `is_tls`. Empty:
  /// Google's service.
  std::string host_port;
  bool is_emulator = false;  // no credentials, whatever the host; TLS only with https://
  bool is_tls = false;
  std::string tls_root_file;
  std::string key_file;  // service account key; empty: application default credentials
  /// For a server that is not Google's, see ClientIdentity. Unset: that of the environment.
  std::optional<ClientIdentity> identity = std::nullopt;
};
using ServicePlace = ServiceOptions;  // its name in earlier releases

/// Parses `HOST:PORT`, `http://HOST[:PORT]` or `https://HOST[:PORT]` into `host_port` and `is_tls`.
/// A trailing slash is allowed, a path is not. Errors: INVALID_ARGUMENT that names `setting`, the
/// option or variable that the text came from.
[[nodiscard]] StatusOr<ServiceOptions> ParseServiceAddress(std::string_view setting,
                                                           std::string_view text);

/// Hosts under googleapis.com, such as regional endpoints, get TLS and Google credentials. Other
/// hosts get plaintext or TLS as `options` says, and credentials only with a key file.
/// ChannelPool::Make reports a URL that is invalid or contradicts the other options.
[[nodiscard]] ServiceAddress AddressOf(const ServiceOptions& options,
                                       std::string_view google_target);

}  // namespace sluice::gcp
