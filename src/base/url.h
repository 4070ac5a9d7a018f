// SPDX-License-Identifier: Apache-2.0
#pragma once

// Splits URLs without validating or decoding them, and formats their host and port.
//
// Pure functions; any thread.

#include <fmt/format.h>

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace sluice {

/// Views into a URL, which is their concatenation.
struct UrlParts {
  std::string_view prefix;     // up to and including the first `//`, such as `https://`; or empty
  std::string_view authority;  // `user:password@host:port`
  std::string_view rest;       // path, query and fragment

  [[nodiscard]] std::string_view HostAndPort() const {
    return authority.substr(authority.rfind('@') + 1);  // npos + 1 is 0
  }
  /// An IPv6 address keeps its brackets.
  [[nodiscard]] std::string_view Host() const {
    const std::string_view address = HostAndPort();
    return address.ends_with(']') ? address : address.substr(0, address.rfind(':'));
  }
  /// Empty if the URL has none.
  [[nodiscard]] std::string_view Port() const {
    const std::string_view colon_and_port = HostAndPort().substr(Host().size());
    return colon_and_port.substr(colon_and_port.empty() ? 0 : 1);
  }
  [[nodiscard]] std::string_view PathAndQuery() const { return rest.substr(0, rest.find('#')); }
};

[[nodiscard]] inline UrlParts SplitUrl(std::string_view url) {
  const std::size_t slashes = url.find("//");
  const std::size_t begin = slashes == std::string_view::npos ? 0 : slashes + 2;
  std::size_t end = begin;
  // Runs for every delivery, and find_first_of would call memchr for each byte.
  while (end < url.size() && url[end] != '/' && url[end] != '?' && url[end] != '#') ++end;
  return {url.substr(0, begin), url.substr(begin, end - begin), url.substr(end)};
}

/// `host:port`, with brackets around an IPv6 address.
[[nodiscard]] inline std::string JoinHostPort(std::string_view host, std::uint16_t port) {
  const bool is_v6 = host.find(':') != std::string_view::npos;
  return is_v6 ? fmt::format("[{}]:{}", host, port) : fmt::format("{}:{}", host, port);
}

}  // namespace sluice
