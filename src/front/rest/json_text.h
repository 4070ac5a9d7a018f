// SPDX-License-Identifier: Apache-2.0
#pragma once

// JSON of the REST API: responses, Google's error body, and the query parameters that all methods
// support.
//
// Threading: thread-safe. Failure: INVALID_ARGUMENT for invalid input.

#include "front/json/message_json.h"
#include "front/rest/query_fields.h"
#include "google/protobuf/message.h"
#include "net/http.h"
#include "sluice/status.h"

namespace sluice::front {

/// Applies a parameter that all methods support. Returns whether `parameter` is one; those for
/// credentials, quotas and tracing have no effect. Errors: INVALID_ARGUMENT for formats other than
/// JSON, for partial responses (`fields`) and for JSONP (`callback`), which are not supported.
StatusOr<bool> ParseStandardParameter(const QueryParameter& parameter, JsonStyle* style);

[[nodiscard]] net::HttpResponse JsonResponse(const google::protobuf::Message& message,
                                             const JsonStyle& style);
[[nodiscard]] net::HttpResponse JsonError(const Status& status, const JsonStyle& style);

}  // namespace sluice::front
