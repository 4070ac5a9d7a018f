// SPDX-License-Identifier: Apache-2.0
#pragma once

// Selects the HTTP proxy for a delivery. The exceptions, which are the destinations that bypass the
// proxy, work differently than in net/client/proxy.h. Here an exception may have an address range
// and a port, an invalid exception is an error, and loopback targets go through the proxy unless
// they are listed.
//
// Threading: these are value types and pure functions, without shared state.

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "dispatch/host_pattern.h"
#include "net/client/proxy.h"
#include "sluice/status.h"

namespace sluice::dispatch {

struct HttpProxy {
  /// The proxy's host, port and credentials.
  net::Proxy access;
  /// The proxy as `HOST:PORT`, for use in messages.
  std::string address;
  /// The proxy's host name, or empty if the host is an IP address.
  std::string name = {};

  /// Parses `http://[USER:PASSWORD@]HOST[:PORT]`, in which the scheme is optional.
  /// Errors: INVALID_ARGUMENT, with a message that does not contain the password.
  static StatusOr<HttpProxy> Parse(std::string_view url);
};

struct ProxyTable {
  std::optional<HttpProxy> for_http;
  std::optional<HttpProxy> for_https;
  std::vector<HostPattern> exceptions;

  /// Adds an exception in the notation of `no_proxy`. That is a host pattern in which `example.com`
  /// and `.example.com` both mean that name and all of its subdomains.
  /// Errors: INVALID_ARGUMENT if the entry is not a valid pattern.
  Status AddException(std::string_view entry);

  /// Builds a table from the environment variables `http_proxy`, `https_proxy`, `all_proxy` and, if
  /// `reads_exceptions` is true, `no_proxy`. Each name may also be in upper case. `read` is getenv
  /// or a fake for tests.
  /// Errors: INVALID_ARGUMENT, with the name of the invalid variable.
  static StatusOr<ProxyTable> FromEnvironment(const std::function<const char*(const char*)>& read,
                                              bool reads_exceptions);

  /// Returns the proxy for `destination`, or null for a direct connection. Names are not resolved,
  /// so a range in the exceptions matches only a host that is written as an IP address.
  [[nodiscard]] const HttpProxy* For(const Destination& destination, bool is_https) const;
};

}  // namespace sluice::dispatch
