// SPDX-License-Identifier: Apache-2.0
#include "net/client/http_url.h"

#include <algorithm>
#include <optional>

#include "base/http_headers.h"
#include "base/text.h"

namespace sluice::net {
namespace {

constexpr std::uint16_t kHttpPort = 80;
constexpr std::uint16_t kHttpsPort = 443;

bool IsAlphanumeric(char c) {
  return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
}

bool IsHost(std::string_view host, bool is_bracketed) {
  const std::string_view marks = is_bracketed ? ":." : ".-_";
  return !host.empty() && std::all_of(host.begin(), host.end(), [marks](char c) {
    return IsAlphanumeric(c) || marks.find(c) != std::string_view::npos;
  });
}

std::string Bracketed(const std::string& host) {
  return host.find(':') == std::string::npos ? host : fmt::format("[{}]", host);
}

/// Removes the scheme from `url`.
bool TakeScheme(std::string_view scheme, std::string_view* url) {
  if (!IsSameHeader(url->substr(0, scheme.size()), scheme)) return false;
  url->remove_prefix(scheme.size());
  return true;
}

}  // namespace

StatusOr<HttpUrl> HttpUrl::Parse(std::string_view url) {
  HttpUrl result;
  result.is_tls = TakeScheme("https://", &url);
  if (!result.is_tls && !TakeScheme("http://", &url)) {
    return InvalidArgument("the URL does not begin with https:// or http://");
  }
  const std::string_view authority = url.substr(0, url.find_first_of("/?#"));
  std::string_view target = url.substr(authority.size());
  target = target.substr(0, target.find('#'));
  if (authority.find('@') != std::string_view::npos) {
    return InvalidArgument("the URL has a user name or password, which are not supported");
  }

  const bool is_bracketed = authority.starts_with('[');
  const std::size_t host_end = is_bracketed ? authority.find(']') : authority.find(':');
  std::string_view port = host_end == std::string_view::npos ? "" : authority.substr(host_end);
  if (is_bracketed && !port.empty()) port.remove_prefix(1);
  result.host = authority.substr(is_bracketed ? 1 : 0, host_end - (is_bracketed ? 1 : 0));
  if (!IsHost(result.host, is_bracketed) || (is_bracketed && host_end == std::string_view::npos)) {
    return InvalidArgument("the URL has no valid host");
  }
  result.port = result.is_tls ? kHttpsPort : kHttpPort;
  if (!port.empty()) {
    const std::optional<std::uint16_t> number = ParseNumber<std::uint16_t>(port.substr(1));
    if (port.front() != ':' || !number || *number == 0) {
      return InvalidArgument("the URL of host {} has an invalid port", result.host);
    }
    result.port = *number;
  }

  const bool is_clean =
      std::all_of(target.begin(), target.end(), [](char c) { return c > 0x20 && c < 0x7f; });
  if (!is_clean) {
    return InvalidArgument("the URL of host {} has a character that must be percent-encoded",
                           result.host);
  }
  result.target = target.starts_with('/') ? std::string(target) : fmt::format("/{}", target);
  return result;
}

std::string HttpUrl::Address() const { return fmt::format("{}:{}", Bracketed(host), port); }

std::string HttpUrl::HostHeader() const {
  return port == (is_tls ? kHttpsPort : kHttpPort) ? Bracketed(host) : Address();
}

bool HttpUrl::IsLoopback() const {
  const bool is_ipv4 =
      host.starts_with("127.") && host.find_first_not_of("0123456789.") == std::string::npos;
  return is_ipv4 || host == "::1" || IsSameHeader(host, "localhost");
}

}  // namespace sluice::net
