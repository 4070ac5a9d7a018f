// SPDX-License-Identifier: Apache-2.0
#pragma once

// The address of a service: `host:port`, `http://host[:port]` or `https://host[:port]`. A trailing
// slash is allowed. Whitespace is refused and never trimmed.
//
// Threading: a value.

#include <cstdint>
#include <string>
#include <string_view>

#include "sluice/status.h"

namespace sluice::sink {

/// A parsed address.
class Endpoint {
 public:
  /// `setting` is the name of the option for the error message.
  [[nodiscard]] static StatusOr<Endpoint> Parse(std::string_view setting, std::string_view text);

  [[nodiscard]] const std::string& host() const { return host_; }
  [[nodiscard]] std::uint16_t port() const { return port_; }
  /// Whether it is a URL that asks for plaintext, or for TLS. `host:port` is neither.
  [[nodiscard]] bool is_http() const;
  [[nodiscard]] bool is_https() const;
  /// The text it was parsed from.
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
