// SPDX-License-Identifier: Apache-2.0
#include "base/server_address.h"

#include <algorithm>
#include <optional>

#include "absl/strings/ascii.h"
#include "base/http_headers.h"
#include "base/text.h"

namespace sluice {
namespace {

constexpr std::string_view kSchemeSeparator = "://";
constexpr std::uint16_t kDefaultHttpPort = 80;
constexpr std::uint16_t kDefaultHttpsPort = 443;

/// A name, an IPv4 address, or an IPv6 address in brackets, which may have a zone.
bool IsServerHost(std::string_view host) {
  const bool is_ipv6 = host.starts_with('[') && host.ends_with(']');
  if (is_ipv6) host = host.substr(1, host.size() - 2);
  const std::string_view marks = is_ipv6 ? "-._:%" : "-._";
  return !host.empty() && std::ranges::all_of(host, [marks](char c) {
    return absl::ascii_isalnum(static_cast<unsigned char>(c)) ||
           marks.find(c) != std::string_view::npos;
  });
}

}  // namespace

bool IsLoopbackHost(std::string_view host) {
  // 127.example.com is a name, and may resolve to any address.
  if (host.starts_with("127."))
    return host.find_first_not_of("0123456789.") == std::string_view::npos;
  return host == "::1" || host == "[::1]" || IsSameHeader(host, "localhost");
}

UrlScheme SchemeOf(std::string_view text) {
  const auto begins_with = [text](std::string_view prefix) {
    return IsSameHeader(text.substr(0, prefix.size()), prefix);
  };
  if (begins_with("http://")) return UrlScheme::kHttp;
  return begins_with("https://") ? UrlScheme::kHttps : UrlScheme::kNone;
}

StatusOr<ServerAddress> ServerAddress::Parse(std::string_view setting, std::string_view text) {
  const UrlScheme scheme = SchemeOf(text);
  const std::size_t separator = text.find(kSchemeSeparator);
  std::string_view host = text;
  std::optional<std::uint16_t> port;
  if (scheme != UrlScheme::kNone) {
    host.remove_prefix(separator + kSchemeSeparator.size());
    port = scheme == UrlScheme::kHttps ? kDefaultHttpsPort : kDefaultHttpPort;
  }
  while (host.ends_with('/')) host.remove_suffix(1);
  if (const std::size_t colon = host.rfind(':');
      colon != std::string_view::npos && !host.ends_with(']')) {
    port = ParseNumber<std::uint16_t>(host.substr(colon + 1));
    host = host.substr(0, colon);
  }
  if (IsServerHost(host) && port.value_or(0) != 0) {
    return ServerAddress{.scheme = scheme, .host = std::string(host), .port = *port};
  }
  const bool is_url = separator != std::string_view::npos;
  return InvalidArgument("{} must have the form host:port{}, not \"{}\"", setting,
                         is_url ? ", http://host:port or https://host:port" : "", text);
}

std::string ServerAddress::host_port() const { return fmt::format("{}:{}", host, port); }

}  // namespace sluice
