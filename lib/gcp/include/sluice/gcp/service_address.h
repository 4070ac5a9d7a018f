// SPDX-License-Identifier: Apache-2.0
#pragma once

// Turns a user's settings into the address of a service and the credentials to call it with. Fill
// in ServiceOptions, call AddressOf, and pass the result to ChannelPool::Make.
//
// Threading: these are plain values.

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
  /// Either "host:port" or a URL. A URL must begin with http:// for plaintext credentials, and with
  /// https:// for all others.
  std::string target;
  Credentials credentials;
};

/// The settings with which a user says where a service is and how to authenticate to it.
struct ServiceOptions {
  /// The address, as `HOST:PORT`, `http://HOST:PORT` or `https://HOST:PORT`. An https:// address
  /// implies `is_tls`. Leave it empty to use Google's service.
  std::string host_port;
  /// Whether the service is an emulator. An emulator gets no credentials, whatever its host, and
  /// TLS only if its address begins with https://.
  bool is_emulator = false;
  bool is_tls = false;
  std::string tls_root_file;
  /// The path of a service account key. If it is empty, Google's hosts are called with application
  /// default credentials.
  std::string key_file;
  /// The identity to present to a server that is not Google's. If it is unset,
  /// ClientIdentity::FromEnvironment supplies it.
  std::optional<ClientIdentity> identity = std::nullopt;
};

/// Parses `HOST:PORT`, `http://HOST[:PORT]` or `https://HOST[:PORT]` into `host_port` and `is_tls`.
/// A trailing slash is allowed, but a path is not. `setting` is the name of the option or variable
/// that `text` came from.
/// Errors: INVALID_ARGUMENT, with `setting` in the message.
[[nodiscard]] StatusOr<ServiceOptions> ParseServiceAddress(std::string_view setting,
                                                           std::string_view text);

/// Chooses the target and the credentials. The target is `options.host_port`, or `google_target` if
/// that is empty. The first of these rules that applies selects the credentials:
/// 1. An emulator gets no credentials.
/// 2. With a key file, the client uses TLS and that key, whatever the host.
/// 3. A host under googleapis.com, such as a regional endpoint, gets TLS and application default
///    credentials.
/// 4. Any other host gets plaintext or TLS as `options` says, and the ClientIdentity.
///
/// This function never fails. ChannelPool::Make reports a URL that is invalid or that contradicts
/// the other options.
[[nodiscard]] ServiceAddress AddressOf(const ServiceOptions& options,
                                       std::string_view google_target);

}  // namespace sluice::gcp
