// SPDX-License-Identifier: Apache-2.0
#pragma once

// The authority of a URL, from the Host header or the request line, and the origin of a web page.
//
// Threading: thread-safe. The input is untrusted.

#include <optional>
#include <string>
#include <string_view>

namespace sluice::listener {

struct Authority {
  std::string host;         ///< Lower case, without brackets, zone and trailing dot.
  std::string port;         ///< As sent; empty without one.
  bool is_address = false;  ///< An IP address, in any form that browsers accept.

  /// `sluice.example`, `localhost:8085`, `127.0.0.1`, `[::1]:8085`. Returns nullopt if `text` is
  /// invalid.
  static std::optional<Authority> Parse(std::string_view text);
  /// `localhost` or a subdomain, which browsers resolve to this machine without DNS (RFC 6761
  /// section 6.3).
  [[nodiscard]] bool IsLocalhost() const;
  /// `host:port`, with brackets around an IPv6 address.
  [[nodiscard]] std::string ToString() const;
  friend bool operator==(const Authority&, const Authority&) = default;
};

/// The origin of a web page, such as `http://localhost:4200`.
struct WebOrigin {
  std::string scheme;   ///< Lower case.
  Authority authority;  ///< Without the default port of the scheme.

  /// Returns nullopt if `text` is invalid or `null`, the opaque origin.
  static std::optional<WebOrigin> Parse(std::string_view text);
  /// Whether a request from the page to `served` is a same-origin request.
  [[nodiscard]] bool IsSameOrigin(const Authority& served) const;
  [[nodiscard]] std::string ToString() const { return scheme + "://" + authority.ToString(); }
};

}  // namespace sluice::listener
