// SPDX-License-Identifier: Apache-2.0
#include "dispatch/ip_address.h"

#include <arpa/inet.h>
#include <netinet/in.h>

#include <algorithm>
#include <cstring>

namespace sluice::dispatch {
namespace {

using V4Prefix = std::array<std::uint8_t, 12>;
constexpr V4Prefix kMappedPrefix = {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff};
constexpr V4Prefix kNat64Prefix = {0, 0x64, 0xff, 0x9b};  // RFC 6052

}  // namespace

IpAddress IpAddress::FromV4(const void* bytes) {
  IpAddress address;
  address.is_v4_ = true;
  std::memcpy(address.bytes_.data(), bytes, sizeof(in_addr));
  return address;
}

IpAddress IpAddress::FromV6(const void* bytes) {
  IpAddress address;
  std::memcpy(address.bytes_.data(), bytes, sizeof(in6_addr));
  for (const V4Prefix& prefix : {kMappedPrefix, kNat64Prefix}) {
    if (std::equal(prefix.begin(), prefix.end(), address.bytes_.begin())) {
      return FromV4(&address.bytes_[prefix.size()]);
    }
  }
  return address;
}

std::optional<IpAddress> IpAddress::Parse(std::string_view text) {
  if (text.find('\0') != std::string_view::npos) return std::nullopt;
  const std::string terminated(text);
  in6_addr bytes{};
  if (::inet_pton(AF_INET, terminated.c_str(), &bytes) == 1) return FromV4(&bytes);
  if (::inet_pton(AF_INET6, terminated.c_str(), &bytes) == 1) return FromV6(&bytes);
  return std::nullopt;
}

std::optional<IpAddress> IpAddress::ParseHost(std::string_view text) {
  in_addr bytes{};
  return ::inet_aton(std::string(text).c_str(), &bytes) != 0 ? FromV4(&bytes) : Parse(text);
}

std::optional<IpAddress> IpAddress::Of(const sockaddr* address) {
  switch (address->sa_family) {
    case AF_INET:
      return FromV4(&reinterpret_cast<const sockaddr_in*>(address)->sin_addr);
    case AF_INET6:
      return FromV6(&reinterpret_cast<const sockaddr_in6*>(address)->sin6_addr);
    default:
      return std::nullopt;
  }
}

IpAddress IpAddress::Reached() const {
  if (*this != Masked(0)) return *this;
  return *Parse(is_v4_ ? "127.0.0.1" : "::1");
}

IpAddress IpAddress::Masked(int prefix_bits) const {
  IpAddress masked = *this;
  for (std::uint8_t& byte : masked.bytes_) {
    byte &= static_cast<std::uint8_t>(0xff00 >> std::clamp(prefix_bits, 0, 8));
    prefix_bits -= 8;
  }
  return masked;
}

std::string IpAddress::ToString() const {
  std::array<char, INET6_ADDRSTRLEN> text{};
  ::inet_ntop(is_v4_ ? AF_INET : AF_INET6, bytes_.data(), text.data(), text.size());
  return text.data();
}

}  // namespace sluice::dispatch
