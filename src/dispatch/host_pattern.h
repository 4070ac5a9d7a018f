// SPDX-License-Identifier: Apache-2.0
#pragma once

// The destination of a request, and the patterns that select destinations in settings.
//
// Threading: values.

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "dispatch/ip_address.h"
#include "sluice/status.h"

namespace sluice::dispatch {

struct Destination {
  std::string name;  // lower case, without a final dot; empty if the host is an address
  std::optional<IpAddress> address;  // nothing until the name is resolved
  std::uint16_t port = 0;

  /// `host` is a name or an address, with or without brackets.
  static Destination Of(std::string_view host, std::uint16_t port);
  /// This destination at one of the addresses of its name.
  [[nodiscard]] Destination At(const IpAddress& resolved) const;
  /// `HOST:PORT`
  [[nodiscard]] std::string ToString() const;
};

class HostPattern {
 public:
  /// In ascending order of specificity.
  enum class Kind : std::uint8_t { kAny, kDomain, kRange, kName };

  /// `*`, `*.example.com`, `10.0.0.0/8`, `10.0.0.1`, `fd00::/8` or `example.com`, each with an
  /// optional `:PORT`, before which IPv6 needs brackets: `[::1]:8080`, `[fd00::/8]:443`.
  /// Errors: INVALID_ARGUMENT with the text and the reason.
  static StatusOr<HostPattern> Parse(std::string_view text);

  [[nodiscard]] bool Matches(const Destination& destination) const;

  /// Orders by kind, then by the length of the domain or prefix, then by having a port.
  [[nodiscard]] std::strong_ordering CompareSpecificity(const HostPattern& other) const;
  /// One name or address, with a port.
  [[nodiscard]] bool IsOneEndpoint() const;

  [[nodiscard]] Kind kind() const { return kind_; }
  /// As it was written.
  [[nodiscard]] const std::string& text() const { return text_; }

 private:
  Status SetHost(std::string_view host);
  Status SetRange(const IpAddress& address, std::string_view host);

  std::string text_;
  Kind kind_ = Kind::kAny;
  std::string name_;  // of a domain: with the leading dot
  IpAddress network_;
  int prefix_bits_ = 0;
  std::uint16_t port_ = 0;  // 0: any
};

}  // namespace sluice::dispatch
