// SPDX-License-Identifier: Apache-2.0
#pragma once

// The destination of a request, and the patterns that select destinations in settings.
//
// Threading: these are value types without shared state.

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "dispatch/ip_address.h"
#include "sluice/status.h"

namespace sluice::dispatch {

struct Destination {
  /// The host name in lower case, without a trailing dot. It is empty if the host is an IP address.
  std::string name;
  /// The IP address. For a host name, it is nullopt until the name has been resolved.
  std::optional<IpAddress> address;
  std::uint16_t port = 0;

  /// Returns the destination for `host`, which is a name or an IP address, with or without
  /// brackets.
  static Destination Of(std::string_view host, std::uint16_t port);
  /// Returns a copy of this destination with `resolved`, one of the addresses of its name.
  [[nodiscard]] Destination At(const IpAddress& resolved) const;
  /// Returns the destination as `HOST:PORT`.
  [[nodiscard]] std::string ToString() const;
};

class HostPattern {
 public:
  /// The kinds of pattern, from the least specific to the most specific. A single IP address counts
  /// as a range.
  enum class Kind : std::uint8_t { kAny, kDomain, kRange, kName };

  /// Parses a pattern such as `*`, `*.example.com`, `10.0.0.0/8`, `10.0.0.1`, `fd00::/8` or
  /// `example.com`. Each form may end in `:PORT`. An IPv6 address or range then needs brackets, as
  /// in `[::1]:8080` or `[fd00::/8]:443`.
  /// Errors: INVALID_ARGUMENT, with a message that quotes `text` and gives the reason.
  static StatusOr<HostPattern> Parse(std::string_view text);

  [[nodiscard]] bool Matches(const Destination& destination) const;

  /// Compares two patterns; the more specific pattern is the greater. The kind decides first, then
  /// the length of the name or of the address prefix, and then whether the pattern has a port.
  [[nodiscard]] std::strong_ordering CompareSpecificity(const HostPattern& other) const;
  /// Returns whether the pattern consists of exactly one name or address, together with a port.
  [[nodiscard]] bool IsOneEndpoint() const;

  [[nodiscard]] Kind kind() const { return kind_; }
  /// Returns the pattern as it was written.
  [[nodiscard]] const std::string& text() const { return text_; }

 private:
  Status SetHost(std::string_view host);
  Status SetRange(const IpAddress& address, std::string_view host);

  std::string text_;
  Kind kind_ = Kind::kAny;
  /// The host name for kName, or the domain with a leading dot for kDomain.
  std::string name_;
  IpAddress network_;
  int prefix_bits_ = 0;
  std::uint16_t port_ = 0;  // 0 matches any port
};

}  // namespace sluice::dispatch
