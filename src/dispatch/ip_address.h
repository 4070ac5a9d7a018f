// SPDX-License-Identifier: Apache-2.0
#pragma once

// IP addresses in the canonical form that host patterns compare. Each address has one
// representation, however a URL or a name server spells it.
//
// Threading: IpAddress is a value type without shared state.

#include <sys/socket.h>

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace sluice::dispatch {

class IpAddress {
 public:
  /// Parses an IPv4 address in dotted decimal, or an IPv6 address without brackets. IPv4-mapped
  /// (`::ffff:10.0.0.1`) and NAT64 (`64:ff9b::10.0.0.1`) addresses become the IPv4 address that
  /// they lead to.
  static std::optional<IpAddress> Parse(std::string_view text);
  /// Works like Parse, but also accepts the other IPv4 notations that resolvers accept, such as
  /// `0x7f.1`.
  static std::optional<IpAddress> ParseHost(std::string_view text);
  /// Returns the IP address in a socket address, in the same canonical form as Parse. Returns
  /// nullopt for families other than IPv4 and IPv6.
  static std::optional<IpAddress> Of(const sockaddr* address);

  /// Returns the address that a connection to this address really reaches. That is the address
  /// itself, except that `0.0.0.0` and `::` reach the loopback address.
  [[nodiscard]] IpAddress Reached() const;
  /// Returns the address with all bits after the first `prefix_bits` set to zero.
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
