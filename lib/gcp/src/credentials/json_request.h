// SPDX-License-Identifier: Apache-2.0
#pragma once

// Requests to token endpoints, whose responses are JSON objects, and the common form of such
// responses (RFC 6749, section 5).
//
// Threading: the thread of the HTTP client's loop.
// Failure: messages name the host, the HTTP status and the error of the endpoint. Secrets of the
// request are redacted, in case the endpoint echoes them.

#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "net/client/http_client.h"
#include "sluice/status.h"
#include "token_provider.h"

namespace sluice::gcp {

inline constexpr int kHttpOk = 200;
/// Unless the credentials name another.
inline constexpr const char* kTokenUrl = "https://oauth2.googleapis.com/token";

using JsonDone = absl::AnyInvocable<void(StatusOr<nlohmann::json>)>;

/// Errors: those of HttpClient::Send; UNAVAILABLE for a status other than 200 and for a response
/// that is not a JSON object.
void SendForJson(net::HttpClient* http, const net::HttpClientRequest& request,
                 std::vector<std::string> secrets, JsonDone done);

/// A POST request with these fields as a form.
[[nodiscard]] net::HttpClientRequest FormRequest(
    std::string url, const std::vector<std::pair<std::string_view, std::string_view>>& fields);

/// Reads `access_token` and `expires_in`.
StatusOr<AccessToken> ReadTokenResponse(const StatusOr<nlohmann::json>& response);

/// Checks a token for the use in a header.
StatusOr<AccessToken> CheckedToken(std::string value, Duration lifetime);

}  // namespace sluice::gcp
