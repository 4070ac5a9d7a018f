// SPDX-License-Identifier: Apache-2.0
#include "server/backup/s3_address.h"

#include <absl/strings/str_join.h>
#include <absl/strings/str_split.h>

#include <cstdint>
#include <optional>
#include <vector>

#include "base/text.h"
#include "base/url.h"
#include "dispatch/url.h"
#include "sluice/status.h"

namespace sluice::server {
namespace {

/// Leaves out the scheme's default port and the zone of an IPv6 address, as HTTP clients do.
std::string HostHeaderOf(const UrlParts& url) {
  std::string host(url.Host());
  if (const std::size_t zone = host.find('%'); zone != std::string::npos)
    host.erase(zone, host.size() - zone - 1);
  const std::optional<std::uint16_t> port = ParseNumber<std::uint16_t>(url.Port());
  const int default_port = url.prefix == "https://" ? 443 : 80;
  return port && *port != default_port ? fmt::format("{}:{}", host, *port) : host;
}

/// Encodes each segment of a path as AWS prescribes.
std::string WithAwsEncoding(const std::string& path) {
  const std::vector<std::string> segments = absl::StrSplit(path, '/');
  return absl::StrJoin(segments, "/", [](std::string* out, const std::string& segment) {
    AppendPercentEncoded(DecodePercent(segment).value_or(segment), kUnreservedMarks, out);
  });
}

}  // namespace

StatusOr<S3Address> S3Address::Of(std::string_view url) {
  std::string typed(url);
  // libcurl tolerates a third slash after the scheme, so a working endpoint may have one.
  if (const UrlParts parts = SplitUrl(url); parts.authority.empty())
    typed.erase(parts.prefix.size(), 1);
  SLUICE_ASSIGN_OR_RETURN(const std::string valid, dispatch::UrlForRequest(typed));
  const UrlParts parts = SplitUrl(valid);
  const std::string origin = dispatch::Origin(valid);
  if (url.find_first_of("?#") != std::string_view::npos)
    return InvalidArgument("{}: the URL must not have a query or a fragment", origin);
  const std::string without_dots =
      dispatch::ResolveReference(origin + WithAwsEncoding(std::string(parts.rest)), "./");
  return S3Address{origin, HostHeaderOf(parts), without_dots.substr(origin.size())};
}

}  // namespace sluice::server
