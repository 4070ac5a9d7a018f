// SPDX-License-Identifier: Apache-2.0
#pragma once

// IP addresses in the form in which rules compare them. Each destination has one representation,
// however a URL or a name server spells it.
//
// Threading: values.

#include <sys/socket.h>

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace sluice::dispatch {

class IpAddress {
 public:
  /// Dotted decimal, or IPv6 without brackets. IPv4-mapped (`::ffff:10.0.0.1`) and NAT64
  /// (`64:ff9b::10.0.0.1`) addresses become the IPv4 address that they lead to.
  static std::optional<IpAddress> Parse(std::string_view text);
  /// Also accepts the other notations of IPv4 that resolvers do, such as `0x7f.1`.
  static std::optional<IpAddress> ParseHost(std::string_view text);
  /// The same for a socket address; nothing for other families.
  static std::optional<IpAddress> Of(const sockaddr* address);

  /// The address that a connection to this one reaches: loopback for `0.0.0.0` and `::`.
  [[nodiscard]] IpAddress Reached() const;
  /// The first `prefix_bits` bits, followed by zeros.
  [[nodiscard]] IpAddress Masked(int prefix_bits) const;

  [[nodiscard]] int bits() const { return is_v4_ ? 32 : 128; }
  [[nodiscard]] std::string ToString() const;
  friend bool operator==(const IpAddress&, const IpAddress&) = default;

 private:
  static IpAddress FromV4(const void* bytes);
  static IpAddress FromV6(const void* bytes);

  std::array<std::uint8_t, 16> bytes_{};
  bool is_v4_ = false;
};

}  // namespace sluice::dispatch
