// SPDX-License-Identifier: Apache-2.0
#include "listener/authority.h"

#include <arpa/inet.h>

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"

namespace sluice::listener {
namespace {

constexpr std::string_view kDigits = "0123456789";
constexpr std::string_view kLowerLetters = "abcdefghijklmnopqrstuvwxyz";

std::string Lower(std::string_view text) {
  return absl::AsciiStrToLower({text.data(), text.size()});
}

bool IsMadeOf(std::string_view text, std::string_view a, std::string_view b = "") {
  return std::all_of(text.begin(), text.end(), [a, b](char c) {
    return a.find(c) != std::string_view::npos || b.find(c) != std::string_view::npos;
  });
}

// Includes the short and hexadecimal forms, which are not valid DNS names.
bool IsIpv4(const std::string& host) {
  in_addr address{};
  return IsMadeOf(host, kDigits, "abcdefx.") && ::inet_aton(host.c_str(), &address) != 0;
}

bool IsIpv6(const std::string& host) {
  in6_addr address{};
  return ::inet_pton(AF_INET6, host.c_str(), &address) == 1;
}

std::string_view DefaultPort(std::string_view scheme) {
  if (scheme == "http") return "80";
  return scheme == "https" ? "443" : "";
}

}  // namespace

std::optional<Authority> Authority::Parse(std::string_view text) {
  Authority out;
  if (text.starts_with('[')) {
    const std::size_t end = text.find(']');
    if (end == std::string_view::npos) return std::nullopt;
    const std::string_view inside = text.substr(1, end - 1);
    out.host = Lower(inside.substr(0, inside.find('%')));
    out.is_address = true;
    if (!IsIpv6(out.host)) return std::nullopt;
    text.remove_prefix(end + 1);
  } else {
    const std::size_t end = std::min(text.find(':'), text.size());
    out.host = Lower(text.substr(0, end));
    if (out.host.ends_with('.')) out.host.pop_back();
    if (out.host.empty() || !IsMadeOf(out.host, kLowerLetters, "0123456789-_.")) {
      return std::nullopt;
    }
    out.is_address = IsIpv4(out.host);
    text.remove_prefix(end);
  }
  if (text.empty()) return out;
  if (text.front() != ':' || !IsMadeOf(text.substr(1), kDigits)) return std::nullopt;
  out.port = text.substr(1);
  return out;
}

bool Authority::IsLocalhost() const { return host == "localhost" || host.ends_with(".localhost"); }

std::string Authority::ToString() const {
  std::string text = host.find(':') == std::string::npos ? host : '[' + host + ']';
  if (!port.empty()) text += ':' + port;
  return text;
}

std::optional<WebOrigin> WebOrigin::Parse(std::string_view text) {
  constexpr std::string_view kMark = "://";
  const std::size_t mark = text.find(kMark);
  if (mark == std::string_view::npos) return std::nullopt;
  WebOrigin out;
  out.scheme = Lower(text.substr(0, mark));
  if (out.scheme.empty() || !IsMadeOf(out.scheme, kLowerLetters, "0123456789+-.")) {
    return std::nullopt;
  }
  std::optional<Authority> authority = Authority::Parse(text.substr(mark + kMark.size()));
  if (!authority) return std::nullopt;
  out.authority = *std::move(authority);
  if (out.authority.port == DefaultPort(out.scheme)) out.authority.port.clear();
  return out;
}

bool WebOrigin::IsSameOrigin(const Authority& served) const {
  std::string_view port = served.port;
  if (port == DefaultPort(scheme)) port = "";
  return authority.host == served.host && authority.port == port;
}

}  // namespace sluice::listener
