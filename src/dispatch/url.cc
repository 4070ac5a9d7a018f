// SPDX-License-Identifier: Apache-2.0
#include "dispatch/url.h"

#include <idn2.h>

#include <algorithm>

#include "absl/strings/ascii.h"
#include "base/server_address.h"
#include "base/text.h"
#include "base/url.h"
#include "base/url_host.h"

namespace sluice::dispatch {
namespace {

bool IsPlain(char c) { return c > 0x20 && c < 0x7f; }

void AppendEncoded(std::string_view text, std::string* out) {
  for (const char c : text) {
    if (IsPlain(c)) {
      out->push_back(c);
    } else {
      AppendPercentEncoded({&c, 1}, "", out);
    }
  }
}

/// Appends `user:password@`, in which only the last @ may stay unescaped.
void AppendUser(std::string_view user, std::string* out) {
  for (std::size_t at = 0; (at = user.find('@')) + 1 < user.size(); user.remove_prefix(at + 1)) {
    AppendEncoded(user.substr(0, at), out);
    out->append("%40");
  }
  AppendEncoded(user, out);
}

/// Requires: WhyUrlIsUnusable accepts the host.
StatusOr<std::string> AsciiHost(std::string_view host) {
  std::string name = DecodePercent(host).value_or("");
  if (std::ranges::all_of(name, IsPlain)) return name;
  char* converted = nullptr;
  int code = idn2_to_ascii_8z(name.c_str(), &converted, IDN2_NFC_INPUT | IDN2_NONTRANSITIONAL);
  // Browsers also accept symbols that only the older rules allow.
  if (code == IDN2_DISALLOWED) code = idn2_to_ascii_8z(name.c_str(), &converted, IDN2_TRANSITIONAL);
  if (code != IDN2_OK)
    return InvalidArgument("the URL's host is not a valid international name: {}",
                           idn2_strerror(code));
  name = converted;
  idn2_free(converted);
  // The conversion can produce delimiters, such as a slash from its full-width form.
  if (name.find_first_of("@:%[") != std::string::npos ||
      !WhyUrlIsUnusable({.authority = name}).empty()) {
    return InvalidArgument("the URL's host is not a valid international name");
  }
  return name;
}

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
  const UrlParts parts = SplitUrlLeniently(url);
  if (const std::string_view reason = WhyUrlIsUnusable(parts); !reason.empty())
    return InvalidArgument("{}: {}", Origin(url), reason);
  const std::string_view address = parts.HostAndPort();
  std::string result;
  result.reserve(url.size());
  result.append(parts.prefix);
  AppendUser(parts.authority.substr(0, parts.authority.size() - address.size()), &result);
  if (address.starts_with('[') ||
      std::ranges::all_of(address, [](char c) { return IsPlain(c) && c != '%'; })) {
    result.append(address);
  } else {
    SLUICE_ASSIGN_OR_RETURN(const std::string host, AsciiHost(parts.Host()));
    result.append(host).append(address.substr(parts.Host().size()));
  }
  const auto path_begin = static_cast<std::ptrdiff_t>(result.size());
  AppendEncoded(parts.PathAndQuery(), &result);
  if (parts.rest.starts_with('\\')) {
    std::replace(result.begin() + path_begin, std::ranges::find(result, '?'), '\\', '/');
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
