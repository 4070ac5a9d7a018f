// SPDX-License-Identifier: Apache-2.0
#include "dispatch/uri_override.h"

#include <fmt/format.h>

#include "base/server_address.h"
#include "base/url.h"

namespace sluice::dispatch {
namespace {

constexpr std::string_view kSchemeEnd = "://";

std::string_view SchemeName(core::UriScheme scheme) {
  return scheme == core::UriScheme::kHttp ? "http" : "https";
}

}  // namespace

StatusOr<std::string> OverrideUrl(std::string_view url, const core::UriOverride& uri,
                                  bool empty_clears) {
  if (SchemeOf(url) == UrlScheme::kNone) {
    return InvalidArgument("the url's scheme is neither http nor https");
  }
  const UrlParts parts = SplitUrl(url);
  std::string_view scheme = url.substr(0, parts.prefix.size() - kSchemeEnd.size());
  const std::string_view host_and_port = parts.HostAndPort();
  std::string_view user = parts.authority.substr(0, parts.authority.size() - host_and_port.size());
  std::string_view host = parts.Host();
  std::string port(parts.Port());
  const std::string_view rest = parts.PathAndQuery();
  const std::size_t query_mark = rest.find('?');
  std::string path(rest.substr(0, query_mark));
  std::string_view query = query_mark == std::string_view::npos ? "" : rest.substr(query_mark + 1);
  bool has_query = query_mark != std::string_view::npos;

  const bool always = uri.mode != core::UriEnforceMode::kIfNotExists;
  if (uri.scheme && always) scheme = SchemeName(*uri.scheme);
  if (uri.host && always) {
    host = *uri.host;
    user = {};
  }
  if (uri.port && (always || port.empty())) {
    port = *uri.port == 0 ? std::string() : fmt::format("{}", *uri.port);
  }
  if (uri.path && (always || path.empty()) && (!uri.path->empty() || empty_clears)) {
    path = *uri.path;
    if (!path.empty() && path.front() != '/') path.insert(0, 1, '/');
  }
  if (uri.query && (always || !has_query) && (!uri.query->empty() || empty_clears)) {
    query = *uri.query;
    if (query.starts_with('?')) query.remove_prefix(1);
    has_query = !query.empty();
  }

  std::string result;
  result.append(scheme).append(kSchemeEnd).append(user).append(host);
  if (!port.empty()) result.append(":").append(port);
  result.append(path);
  if (has_query) result.append("?").append(query);
  return result;
}

bool AddsQueryToPath(std::string_view url, const core::UriOverride& uri) {
  if (uri.mode != core::UriEnforceMode::kIfNotExists || !uri.query || uri.query->empty()) {
    return false;
  }
  const std::string_view rest = SplitUrl(url).PathAndQuery();
  return !rest.empty() && rest.find('?') == std::string_view::npos;
}

}  // namespace sluice::dispatch
