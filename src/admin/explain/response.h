// SPDX-License-Identifier: Apache-2.0
#pragma once

// Presents the kept response of a failed attempt or push. A response may come from a private
// service, so what clients get depends on their permission.
//
// Pure functions.

#include <cstdint>
#include <string>

#include "core/kept_response.h"
#include "responses/common.h"

namespace sluice::admin {

/// Whether the caller has the permission `sluice.responses.get` on the resource.
enum class ResponseAccess : std::uint8_t { kDenied, kAllowed };

/// Returns nullopt if `response` is null.
[[nodiscard]] std::optional<responses::TargetResponse> TargetResponseOf(
    const core::SharedResponse& response, ResponseAccess access);

/// The start of the body on one line, for the server's log; empty if there is none. Error pages
/// often quote the path of `url`, which is hidden.
[[nodiscard]] std::string ResponseExcerpt(const core::SharedResponse& response,
                                          std::string_view url);

/// One line of valid UTF-8 without control characters, such as
/// `HTTP 422: {"error":"unsupported currency"}` or `HTTP 302, a redirect to /login`.
[[nodiscard]] std::string DescribeResponse(std::int32_t http_status,
                                           const core::SharedResponse& response,
                                           ResponseAccess access);

}  // namespace sluice::admin
