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

/// The first segment of a relative path cannot have a colon.
bool StartsWithScheme(std::string_view reference) {
  const std::size_t end = reference.find_first_of(":/?#");
  return end != std::string_view::npos && reference[end] == ':';
}

/// Requires: `path` is empty or starts with a slash.
std::string WithoutDotSegments(std::string_view path) {
  std::string result;
  while (!path.empty()) {
    const std::string_view segment = path.substr(0, path.find('/', 1));  // with its leading slash
    path.remove_prefix(segment.size());
    if (segment != "/." && segment != "/..") {
      result += segment;
      continue;
    }
    if (segment == "/.." && !result.empty()) result.resize(result.rfind('/'));
    if (path.empty()) result += '/';
  }
  return result;
}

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

std::string ResolveReference(std::string_view base, std::string_view reference) {
  if (StartsWithScheme(reference)) return std::string(reference);
  const UrlParts from = SplitUrl(base);
  std::string_view authority = from.authority;
  std::string_view rest = reference.substr(0, reference.find('#'));
  std::string_view base_rest = from.PathAndQuery();
  if (rest.starts_with("//")) {
    const UrlParts to = SplitUrl(rest);
    authority = to.authority;
    rest = to.rest;
    base_rest = {};
  }
  const std::string_view base_path = base_rest.substr(0, base_rest.find('?'));
  const std::string_view path = rest.substr(0, rest.find('?'));
  const std::string_view query = rest.substr(path.size());  // with its question mark

  std::string result(from.prefix);
  result += authority;
  if (path.empty()) {
    result += query.empty() ? base_rest : base_path;
  } else if (path.starts_with('/')) {
    result += WithoutDotSegments(path);
  } else {
    std::string merged(base_path.substr(0, base_path.rfind('/')));
    result += WithoutDotSegments(merged.append("/").append(path));
  }
  result += query;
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
