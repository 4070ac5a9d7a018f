// SPDX-License-Identifier: Apache-2.0
#pragma once

// Which HTTP proxy leads to a host, by the variables that gRPC and other clients read.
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

  /// `example.com:443`, `10.0.0.1:8085`, `[::1]:8085`; without a port `port_default`, unless that
  /// is zero. Errors: INVALID_ARGUMENT with the text.
  static StatusOr<HostPort> Parse(std::string_view text, std::uint16_t port_default = 0);
  /// The same form again.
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
  std::string authorization;  ///< The value of Proxy-Authorization, or nothing.

  /// `url` as in ProxySettings. Errors: INVALID_ARGUMENT, without the password.
  static StatusOr<Proxy> Parse(std::string_view url);
};

/// Nothing for hosts that are reached directly, as loopback addresses always are. Errors:
/// INVALID_ARGUMENT for a proxy that is no HTTP proxy, without its password.
StatusOr<std::optional<Proxy>> ProxyFor(const std::string& host, const ProxySettings& settings);

}  // namespace sluice::net
