// SPDX-License-Identifier: Apache-2.0
#pragma once

// Parses the address of a service, which is `host:port`, `http://host[:port]` or
// `https://host[:port]`. A trailing slash is allowed. Whitespace is an error and is never trimmed.
//
// Threading: an Endpoint is a plain value.

#include <cstdint>
#include <string>
#include <string_view>

#include "sluice/status.h"

namespace sluice::sink {

/// A parsed address.
class Endpoint {
 public:
  /// Parses `text`. An error message names `setting` as the option that was invalid.
  [[nodiscard]] static StatusOr<Endpoint> Parse(std::string_view setting, std::string_view text);

  [[nodiscard]] const std::string& host() const { return host_; }
  [[nodiscard]] std::uint16_t port() const { return port_; }
  /// These return whether the address begins with http:// (plaintext) or with https:// (TLS). Both
  /// are false for `host:port`.
  [[nodiscard]] bool is_http() const;
  [[nodiscard]] bool is_https() const;
  /// Returns the text from which the address was parsed.
  [[nodiscard]] const std::string& text() const { return text_; }
  friend bool operator==(const Endpoint& a, const Endpoint& b) {
    return a.host_ == b.host_ && a.port_ == b.port_ && a.is_https() == b.is_https();
  }

 private:
  std::string host_;
  std::uint16_t port_ = 0;
  std::string text_;
};

}  // namespace sluice::sink
