// SPDX-License-Identifier: Apache-2.0
#pragma once

// Selects the HTTP proxy for a delivery. Unlike in net/client/proxy.h, exceptions may have ranges
// and ports, an invalid one is an error, and loopback targets are proxied unless they are listed.
//
// Threading: values and pure functions.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "dispatch/host_pattern.h"
#include "sluice/status.h"

namespace sluice::dispatch {

struct HttpProxy {
  std::string url;      // may contain a password
  std::string address;  // `HOST:PORT`, for messages
  std::uint16_t port = 0;
  std::string name = {};  // the host, or empty if that is an IP address

  /// `http://[USER:PASSWORD@]HOST[:PORT]`; the scheme is optional.
  /// Errors: INVALID_ARGUMENT, without the password.
  static StatusOr<HttpProxy> Parse(std::string_view url);
};

struct ProxyTable {
  std::optional<HttpProxy> for_http;
  std::optional<HttpProxy> for_https;
  std::vector<HostPattern> exceptions;

  /// Adds an entry in the notation of `no_proxy`: a host pattern in which `example.com` and
  /// `.example.com` both mean that name and all below it. Errors: INVALID_ARGUMENT.
  Status AddException(std::string_view entry);

  /// From `http_proxy`, `https_proxy`, `all_proxy` and, if `reads_exceptions`, `no_proxy`, each
  /// also in upper case. `read` is getenv or a fake. Errors: INVALID_ARGUMENT with the variable's
  /// name.
  static StatusOr<ProxyTable> FromEnvironment(const std::function<const char*(const char*)>& read,
                                              bool reads_exceptions);

  /// Null for a direct connection. Names are not resolved: ranges match only literal addresses.
  [[nodiscard]] const HttpProxy* For(const Destination& destination, bool is_https) const;
};

}  // namespace sluice::dispatch
