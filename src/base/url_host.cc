// SPDX-License-Identifier: Apache-2.0
#include "base/url_host.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>

#include "base/text.h"

namespace sluice {
namespace {

bool IsForbiddenInHost(unsigned char c) {
  if (c >= 'a') return c == '|' || c == 0x7F;
  if (c >= '-' && c <= '9') return c == '/';
  return c <= ' ' ||
         std::string_view("#%:<>?@[\\]^").find(static_cast<char>(c)) != std::string_view::npos;
}

bool IsValidHost(std::string_view host) {
  if (host.starts_with('[')) {
    return host.ends_with(']') && host.find(':') != std::string_view::npos &&
           std::ranges::all_of(host, [](unsigned char c) { return c > ' ' && c < 0x7F; });
  }
  if (std::ranges::none_of(host, IsForbiddenInHost)) return true;
  const std::optional<std::string> decoded = DecodePercent(host);
  return decoded && std::ranges::none_of(*decoded, IsForbiddenInHost);
}

}  // namespace

UrlParts SplitUrlLeniently(std::string_view url) {
  UrlParts parts = SplitUrl(url);
  url.remove_prefix(parts.prefix.size());
  if (url.starts_with('\\')) {
    url.remove_prefix(std::min(url.find_first_not_of("/\\"), url.size()));
    parts.authority = url.substr(0, url.find_first_of("/?#"));
  }
  // A backslash before the @ stays part of the user name, as in DOMAIN\user.
  parts.authority =
      parts.authority.substr(0, parts.authority.find('\\', parts.authority.rfind('@') + 1));
  parts.rest = url.substr(parts.authority.size());
  while (parts.rest.empty() && parts.authority.ends_with(' ')) parts.authority.remove_suffix(1);
  return parts;
}

std::string_view WhyUrlIsUnusable(const UrlParts& url) {
  const std::string_view host = url.Host();
  if (host.empty()) return "the URL has no host";
  if (!IsValidHost(host))
    return "the URL's host has a space or another character that a host cannot have";
  const std::string_view port = url.Port();
  if (!port.empty() && ParseNumber<std::uint16_t>(port).value_or(0) == 0) {
    return "the port is not a number from 1 to 65535";
  }
  return {};
}

std::string_view TrailingSpaceWarning(std::string_view url) {
  // Web pages and chat programs also produce no-break, zero-width and ideographic spaces.
  for (const std::string_view space : {" ", "\u00a0", "\u200b", "\u3000"}) {
    if (url.ends_with(space))
      return "the URL ends in a space; remove it, or percent-encode it if it is intended";
  }
  return {};
}

}  // namespace sluice
