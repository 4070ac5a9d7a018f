// SPDX-License-Identifier: Apache-2.0
#include "net/client/proxy.h"

#include <algorithm>
#include <array>

#include "absl/strings/escaping.h"
#include "base/http_headers.h"
#include "base/text.h"
#include "base/url.h"
#include "net/socket_address.h"

namespace sluice::net {
namespace {

bool IsLoopback(const std::string& host) {
  if (host == "localhost") return true;
  const std::optional<SocketAddress> address = SocketAddress::OfLiteral(host, 0);
  return address && address->IsLoopback();
}

// Whether `host` is the entry or in its domain. "example.com" and ".example.com" are equivalent.
bool Matches(std::string_view entry, std::string_view host) {
  if (entry == "*") return true;
  if (entry.starts_with('.')) entry.remove_prefix(1);
  if (entry.empty() || entry.size() > host.size()) return false;
  const std::size_t begin = host.size() - entry.size();
  if (!IsSameHeader(host.substr(begin), entry)) return false;
  return begin == 0 || host[begin - 1] == '.';
}

bool IsExcluded(std::string_view host, std::string_view excluded) {
  while (!excluded.empty()) {
    const std::size_t end = std::min(excluded.find(','), excluded.size());
    if (Matches(Trimmed(excluded.substr(0, end)), host)) return true;
    excluded.remove_prefix(std::min(end + 1, excluded.size()));
  }
  return false;
}

}  // namespace

StatusOr<HostPort> HostPort::Parse(std::string_view text, std::uint16_t port_default) {
  std::string_view host = text;
  std::string_view port;
  const bool is_bracketed = text.starts_with('[');
  const std::size_t host_end = is_bracketed ? text.find(']') : 0;
  const std::size_t colon = text.find(':', host_end == std::string_view::npos ? 0 : host_end);
  if (colon != std::string_view::npos) {
    host = text.substr(0, colon);
    port = text.substr(colon + 1);
  }
  if (is_bracketed && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  const auto number = port.empty() ? std::optional(port_default) : ParseNumber<std::uint16_t>(port);
  const bool is_plain = std::none_of(host.begin(), host.end(), [](unsigned char c) {
    return c <= ' ' || c >= 0x7f || c == '/' || c == '@' || c == '[' || c == ']';
  });
  if (host.empty() || !is_plain || !number || *number == 0) {
    return InvalidArgument("\"{}\" is not of the form HOST:PORT", text);
  }
  return HostPort{std::string(host), *number};
}

std::string HostPort::ToString() const { return JoinHostPort(host, port); }

ProxySettings ProxySettings::FromEnvironment(
    const std::function<std::string(const char* name)>& variables) {
  constexpr std::array kUrls{"grpc_proxy", "https_proxy", "HTTPS_PROXY", "http_proxy"};
  constexpr std::array kExcluded{"no_grpc_proxy", "no_proxy", "NO_PROXY"};
  const auto first_of = [&variables](const auto& names) -> std::string {
    for (const char* name : names) {
      if (std::string value = variables(name); !value.empty()) return value;
    }
    return {};
  };
  return {first_of(kUrls), first_of(kExcluded)};
}

StatusOr<std::optional<Proxy>> ProxyFor(const std::string& host, const ProxySettings& settings) {
  if (settings.url.empty() || IsLoopback(host) || IsExcluded(host, settings.excluded)) {
    return std::nullopt;
  }
  SLUICE_ASSIGN_OR_RETURN(Proxy proxy, Proxy::Parse(settings.url));
  return proxy;
}

std::string BasicAuthorization(std::string_view user_and_password) {
  std::string decoded;
  for (std::string_view rest = user_and_password; !rest.empty();) {
    const auto escape = rest.starts_with('%') ? DecodePercent(rest.substr(0, 3)) : std::nullopt;
    decoded += escape.has_value() ? escape->front() : rest.front();
    rest.remove_prefix(escape.has_value() ? 3 : 1);
  }
  if (!user_and_password.contains(':')) decoded += ':';
  return "Basic " + absl::Base64Escape(decoded);
}

StatusOr<Proxy> Proxy::Parse(std::string_view url) {
  std::string_view rest = url;
  if (const std::size_t scheme = rest.find("://"); scheme != std::string_view::npos) {
    if (!IsSameHeader(rest.substr(0, scheme), "http")) {
      return InvalidArgument("the proxy's URL begins with {}://; only http:// is supported",
                             rest.substr(0, scheme));
    }
    rest.remove_prefix(scheme + 3);
  }
  if (rest.find('@', rest.find_first_of("/?#")) != std::string_view::npos) {
    return InvalidArgument("write /, ? and # in the proxy's user or password as %2F, %3F and %23");
  }
  rest = rest.substr(0, rest.find('/'));
  Proxy proxy;
  if (const std::size_t at = rest.rfind('@'); at != std::string_view::npos) {
    if (!DecodePercent(rest.substr(0, at)))
      return InvalidArgument("the proxy's user or password has an invalid escape");
    proxy.authorization = BasicAuthorization(rest.substr(0, at));
    rest.remove_prefix(at + 1);
  }
  constexpr std::uint16_t kPortDefault = 80;
  SLUICE_ASSIGN_OR_RETURN(proxy.address, HostPort::Parse(rest, kPortDefault));
  return proxy;
}

}  // namespace sluice::net
