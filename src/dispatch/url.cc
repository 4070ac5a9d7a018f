// SPDX-License-Identifier: Apache-2.0
#include "dispatch/url.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "base/server_address.h"
#include "base/text.h"
#include "base/url.h"

namespace sluice::dispatch {
namespace {

bool IsHexDigit(char c) { return absl::ascii_isxdigit(static_cast<unsigned char>(c)); }

bool IsPlain(char c) { return c > 0x20 && c < 0x7f; }

}  // namespace

StatusOr<std::string> UrlForRequest(std::string_view url) {
  if (SchemeOf(url) == UrlScheme::kNone) {
    return InvalidArgument("the url's scheme is neither http nor https");
  }
  const UrlParts parts = SplitUrl(url);
  const std::string_view host = parts.HostAndPort();
  if (host.empty() || host.front() == ':') return InvalidArgument("the url has no host");
  const bool is_host_clean =
      std::all_of(parts.authority.begin(), parts.authority.end(),
                  [](char c) { return IsPlain(c) || static_cast<unsigned char>(c) >= 0x80; });
  if (!is_host_clean) return InvalidArgument("the url's host has a space or a control byte");

  const std::size_t rest_begin = url.size() - parts.rest.size();
  const std::string_view rest = parts.PathAndQuery();
  std::string result(url.substr(0, rest_begin));
  result.reserve(result.size() + rest.size());
  for (std::size_t i = 0; i < rest.size(); ++i) {
    if (rest[i] == '%') {
      const bool is_escape =
          rest.size() - i > 2 && IsHexDigit(rest[i + 1]) && IsHexDigit(rest[i + 2]);
      if (!is_escape) {
        return InvalidArgument("the url has a malformed percent escape at byte {}", rest_begin + i);
      }
    }
    if (IsPlain(rest[i])) {
      result.push_back(rest[i]);
    } else {
      AppendPercentEncoded(rest.substr(i, 1), "", &result);
    }
  }
  return result;
}

std::string Origin(std::string_view url) {
  if (SchemeOf(url) == UrlScheme::kNone) return {};
  const UrlParts parts = SplitUrl(url);
  std::string origin(parts.prefix);
  origin += parts.HostAndPort();
  return origin;
}

}  // namespace sluice::dispatch
