// SPDX-License-Identifier: Apache-2.0
#pragma once

// Selects the HTTP proxy for a host, from the environment variables that gRPC reads.
//
// Threading: values and pure functions.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "sluice/status.h"

namespace sluice::net {

struct HostPort {
  std::string host;  ///< A name or an address; IPv6 without brackets.
  std::uint16_t port = 0;

  /// `example.com:443`, `10.0.0.1:8085` or `[::1]:8085`. The port is optional if `port_default` is
  /// not zero. Errors: INVALID_ARGUMENT with the text.
  static StatusOr<HostPort> Parse(std::string_view text, std::uint16_t port_default = 0);
  /// The inverse of Parse.
  [[nodiscard]] std::string ToString() const;
};

struct ProxySettings {
  std::string url;       ///< `http://user:password@host:port`, or `host:port`; empty: no proxy.
  std::string excluded;  ///< Hosts and domains without proxy, separated by commas; `*`: all.

  /// From grpc_proxy, https_proxy or http_proxy, and no_grpc_proxy or no_proxy, also in capitals.
  /// `variables` returns the value of a variable, empty if it is not set.
  static ProxySettings FromEnvironment(
      const std::function<std::string(const char* name)>& variables);
};

struct Proxy {
  HostPort address;
  std::string authorization;  ///< The value of Proxy-Authorization, or empty.

  /// `url` as in ProxySettings. Errors: INVALID_ARGUMENT, without the password.
  static StatusOr<Proxy> Parse(std::string_view url);
};

/// Returns the value of an Authorization or Proxy-Authorization header for the `user:password` of a
/// URL. The password is optional, and a percent sign that begins no escape stands for itself.
[[nodiscard]] std::string BasicAuthorization(std::string_view user_and_password);

/// Returns nullopt for a direct connection, which loopback addresses always get. Errors:
/// INVALID_ARGUMENT, without the password, if the proxy is not an HTTP proxy.
StatusOr<std::optional<Proxy>> ProxyFor(const std::string& host, const ProxySettings& settings);

}  // namespace sluice::net
