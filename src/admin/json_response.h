// SPDX-License-Identifier: Apache-2.0
#pragma once

// JSON responses and request bodies of the admin API. Errors have the format of Google's APIs:
// {"error": {"code", "message", "status"}}.
//
// Pure functions; any thread. They throw no exceptions of the JSON library.

#include <cstddef>
#include <functional>
#include <initializer_list>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <string_view>

#include "access/route_rule.h"
#include "base/names.h"
#include "base/time.h"
#include "net/http.h"
#include "responses/json.h"
#include "sluice/status.h"

namespace sluice::admin {

inline constexpr std::size_t kAdminBodyBytesMax = access::kRouteBodyBytesMax;
/// Copying and printing JSON is recursive.
inline constexpr int kAdminBodyDepthMax = 32;

using Respond = std::function<void(net::HttpResponse)>;

[[nodiscard]] net::HttpResponse JsonResponse(int http_status, const nlohmann::json& body);
template <responses::Response T>
[[nodiscard]] net::HttpResponse OkResponse(const T& body) {
  return JsonResponse(200, responses::ToJson(body));
}
/// The status code determines HTTP status and name.
[[nodiscard]] net::HttpResponse ErrorResponse(const Status& status);
[[nodiscard]] net::HttpResponse NoSuchPath(const net::HttpRequest& request);
[[nodiscard]] net::HttpResponse MethodNotAllowed(const net::HttpRequest& request,
                                                 const std::string& allowed);

/// The error for a body that is too large or not declared as JSON. Web pages can send other content
/// types to a loopback port without the user's consent.
[[nodiscard]] std::optional<net::HttpResponse> CheckBody(const net::HttpRequest& request);

/// Percent-decodes a resource name in a path. Errors: INVALID_ARGUMENT.
StatusOr<std::string> DecodeName(std::string_view name);

/// Errors: INVALID_ARGUMENT.
StatusOr<nlohmann::json> ParseBody(std::string_view body);
/// Parses a request body, a JSON object that may have the members `known`.
/// Errors: INVALID_ARGUMENT.
StatusOr<nlohmann::json> ParseObject(std::string_view body,
                                     std::initializer_list<std::string_view> known);
// Members of a request, with a default if they are missing. Errors: INVALID_ARGUMENT.
StatusOr<std::string> OptionalText(const nlohmann::json& json, const char* key);
StatusOr<bool> OptionalFlag(const nlohmann::json& json, const char* key);
StatusOr<std::optional<Time>> OptionalTime(const nlohmann::json& json, const char* key);
StatusOr<std::size_t> PageSize(const nlohmann::json& json, std::size_t fallback, std::size_t max);

/// The member `queue`. Errors: INVALID_ARGUMENT.
StatusOr<QueueName> QueueIn(const nlohmann::json& json);

}  // namespace sluice::admin
