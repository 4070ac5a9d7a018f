// SPDX-License-Identifier: Apache-2.0
#pragma once

// Formats the response that a target sent to a failed attempt or push, as far as the server has
// kept it. A response may come from a private service, so how much of it a client sees depends on
// the client's permissions.
//
// Threading: the functions are pure, so any thread may call them.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/kept_response.h"
#include "responses/common.h"

namespace sluice::admin {

/// The header lines that apply to a resource, if any do.
using HeaderLines = std::optional<std::vector<responses::HeaderLine>>;

/// Whether the caller has the permission `sluice.responses.get` on the resource.
enum class ResponseAccess : std::uint8_t { kDenied, kAllowed };

/// Returns nullopt if `response` is null.
[[nodiscard]] std::optional<responses::TargetResponse> TargetResponseOf(
    const core::SharedResponse& response, ResponseAccess access);

/// Describes a response in one line of valid UTF-8 without control characters, such as
/// `HTTP 422: {"error":"unsupported currency"}` or `HTTP 302, a redirect to /login`.
[[nodiscard]] std::string DescribeResponse(std::int32_t http_status,
                                           const core::SharedResponse& response,
                                           ResponseAccess access);

}  // namespace sluice::admin
