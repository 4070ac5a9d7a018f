// SPDX-License-Identifier: Apache-2.0
#pragma once

// JSON responses and request bodies of the admin API. Errors have the format of Google's APIs:
// {"error": {"code", "message", "status"}}.
//
// Pure functions; any thread. They throw no exceptions of the JSON library.

#include <nlohmann/json_fwd.hpp>
#include <string>
#include <string_view>

#include "access/route_rules.h"
#include "front/net/http.h"
#include "sluice/status.h"

namespace sluice::admin {

inline constexpr std::size_t kAdminBodyBytesMax = access::kRouteBodyBytesMax;

[[nodiscard]] front::net::HttpResponse JsonResponse(int http_status, const nlohmann::json& body);
/// The status code determines HTTP status and name.
[[nodiscard]] front::net::HttpResponse ErrorResponse(const Status& status);
/// For errors of HTTP itself, such as 405 and 415.
[[nodiscard]] front::net::HttpResponse ErrorResponse(int http_status, std::string_view name,
                                                     std::string_view message);

/// Parses a request body, a JSON object that may have the members `known`.
/// Errors: INVALID_ARGUMENT.
StatusOr<nlohmann::json> ParseObject(std::string_view body,
                                     std::initializer_list<std::string_view> known);
/// A member of a request; empty if it is missing. Errors: INVALID_ARGUMENT.
StatusOr<std::string> OptionalText(const nlohmann::json& json, const char* key);

}  // namespace sluice::admin
