// SPDX-License-Identifier: Apache-2.0
#pragma once

// An absolute http or https URL, split into the parts that a client needs.
//
// Threading: values.
// Failure: messages name the scheme, host and port at most, since paths and queries may have
// secrets.

#include <cstdint>
#include <string>
#include <string_view>

#include "base/server_address.h"
#include "sluice/status.h"

namespace sluice::net {

struct HttpUrl {
  bool is_tls = false;
  std::string host;  ///< A name or an address; IPv6 without brackets.
  std::uint16_t port = 0;
  std::string target = "/";  ///< Path and query, as they are sent.

  /// Errors: INVALID_ARGUMENT for another scheme, user information, an invalid host or port, and
  /// for spaces or control characters.
  static StatusOr<HttpUrl> Parse(std::string_view url);

  /// `host:port`, for messages.
  [[nodiscard]] std::string Address() const;
  /// The value of the Host header: without the port if it is the scheme's default.
  [[nodiscard]] std::string HostHeader() const;
  /// Whether the host is this machine by its address or as `localhost`.
  [[nodiscard]] bool IsLoopback() const { return IsLoopbackHost(host); }
};

/// Whether `host:port` is this machine. False if it cannot be parsed.
[[nodiscard]] inline bool IsLoopbackTarget(const std::string& target) {
  const StatusOr<HttpUrl> url = HttpUrl::Parse("http://" + target);
  return url.ok() && url->IsLoopback();
}

}  // namespace sluice::net
