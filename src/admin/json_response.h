// SPDX-License-Identifier: Apache-2.0
#pragma once

// Builds the JSON responses of the admin API, and parses its request bodies. Errors have the format
// of Google's APIs: `{"error": {"code", "message", "status"}}`.
//
// Threading: the functions are pure, so any thread may call them.
// Failure: the functions throw none of the JSON library's exceptions.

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
/// The deepest nesting allowed in a request body. The limit protects the stack, because JSON values
/// are copied and printed recursively.
inline constexpr int kAdminBodyDepthMax = 32;

using Respond = std::function<void(net::HttpResponse)>;

[[nodiscard]] net::HttpResponse JsonResponse(int http_status, const nlohmann::json& body);
template <responses::Response T>
[[nodiscard]] net::HttpResponse OkResponse(const T& body) {
  return JsonResponse(200, responses::ToJson(body));
}
/// Returns an error response, whose HTTP status and error name follow from the code of `status`.
[[nodiscard]] net::HttpResponse ErrorResponse(const Status& status);
[[nodiscard]] net::HttpResponse NoSuchPath(const net::HttpRequest& request);
[[nodiscard]] net::HttpResponse MethodNotAllowed(const net::HttpRequest& request,
                                                 const std::string& allowed);

/// Returns an error response if the body is too large (413) or is not declared as JSON (415), and
/// nullopt otherwise. The content type matters because a web page can send other types to a
/// loopback port without the user's consent.
[[nodiscard]] std::optional<net::HttpResponse> CheckBody(const net::HttpRequest& request);

/// Percent-decodes a resource name in a path. Errors: INVALID_ARGUMENT.
StatusOr<std::string> DecodeName(std::string_view name);

/// Errors: INVALID_ARGUMENT.
StatusOr<nlohmann::json> ParseBody(std::string_view body);
/// Parses a request body that must be a JSON object with no members other than those in `known`.
/// Errors: INVALID_ARGUMENT.
StatusOr<nlohmann::json> ParseObject(std::string_view body,
                                     std::initializer_list<std::string_view> known);
// The next four functions each read an optional member of a request. If the member is missing, they
// return an empty string, false, nullopt and `fallback` respectively.
// Errors: INVALID_ARGUMENT.
StatusOr<std::string> OptionalText(const nlohmann::json& json, const char* key);
StatusOr<bool> OptionalFlag(const nlohmann::json& json, const char* key);
StatusOr<std::optional<Time>> OptionalTime(const nlohmann::json& json, const char* key);
StatusOr<std::size_t> PageSize(const nlohmann::json& json, std::size_t fallback, std::size_t max);

/// Parses the required member `queue` as the full name of a queue. Errors: INVALID_ARGUMENT.
StatusOr<QueueName> QueueIn(const nlohmann::json& json);

}  // namespace sluice::admin
