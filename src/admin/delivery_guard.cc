// SPDX-License-Identifier: Apache-2.0
#include "admin/delivery_guard.h"

#include <cstdint>
#include <string>

#include "admin/json_response.h"
#include "base/text.h"
#include "dispatch/delivery_marks.h"
#include "listener/authority.h"

namespace sluice::admin {
namespace {

bool IsDelivery(const net::HttpRequest& request) {
  const std::string* const agent = request.FindHeader("User-Agent");
  return (agent != nullptr && *agent == dispatch::kPushUserAgent) ||
         request.FindHeader(dispatch::kJobHeader) != nullptr ||
         request.FindHeader(dispatch::kHttpQueueHeader) != nullptr ||
         request.FindHeader(dispatch::kAppEngineQueueHeader) != nullptr;
}

/// The host and port of the URL that the sender requested. Without a port in it, a proxy in front
/// may have terminated TLS, so the scheme is not known.
dispatch::Destination Requested(const net::HttpRequest& request, std::uint16_t default_port) {
  const std::string* const host = request.FindHeader("Host");
  const auto authority = listener::Authority::Parse(host != nullptr ? *host : request.authority);
  if (!authority.has_value()) return {};
  return dispatch::Destination::Of(
      authority->host, ParseNumber<std::uint16_t>(authority->port).value_or(default_port));
}

}  // namespace

std::optional<net::HttpResponse> DenyDelivery(const net::HttpRequest& request,
                                              const dispatch::OutboundPolicy& policy) {
  if (IsEmulatorPath(request.path) && IsDelivery(request)) {
    // Without kDeliveryDeniedHeader, for which the sender would suggest an allow rule.
    return ErrorResponse(
        absl::PermissionDeniedError("tasks and pushes cannot call " + request.path));
  }
  if (!request.path.starts_with("/admin/") || !IsDelivery(request)) return std::nullopt;
  const dispatch::Destination over_http = Requested(request, 80);
  if (policy.AllowsAdminApi(over_http) || policy.AllowsAdminApi(Requested(request, 443))) {
    return std::nullopt;
  }
  net::HttpResponse response = ErrorResponse(
      Status(absl::StatusCode::kPermissionDenied, dispatch::AdminApiDenial(over_http)));
  response.headers.push_back({dispatch::kDeliveryDeniedHeader, "admin-api"});
  return response;
}

}  // namespace sluice::admin
