// SPDX-License-Identifier: Apache-2.0
#include "json_request.h"

#include <cstdint>

#include "absl/strings/str_replace.h"
#include "base/http_headers.h"
#include "base/json_codec.h"
#include "base/printable.h"
#include "base/text.h"
#include "net/client/clock_difference.h"
#include "sluice/env/system.h"

namespace sluice::gcp {
namespace {

using nlohmann::json;

constexpr std::size_t kReasonBytesMax = 300;

/// The error in the response: `{"error": "code", "error_description": "..."}` of OAuth endpoints or
/// `{"error": {"status": "CODE", "message": "..."}}` of Google's APIs.
std::string ReasonOf(const std::string& body, const std::vector<std::string>& secrets) {
  const json object = ParseBoundedJson<json>(body);
  if (!object.is_object()) return {};
  const auto error = object.find("error");
  if (error == object.end()) return {};
  const bool is_api = error->is_object();
  std::string reason = is_api ? StringMember(*error, "status") : StringMember(object, "error");
  const std::string text =
      is_api ? StringMember(*error, "message") : StringMember(object, "error_description");
  if (!text.empty()) reason.append(reason.empty() ? "" : ": ").append(text);
  for (const std::string& secret : secrets) {
    if (!secret.empty()) reason = absl::StrReplaceAll(reason, {{secret, "***"}});
  }
  if (reason.size() > kReasonBytesMax) reason = reason.substr(0, kReasonBytesMax) + "...";
  return reason.empty() ? reason : " (" + Printable(reason) + ")";
}

}  // namespace

void SendForJson(net::HttpClient* http, const net::HttpClientRequest& request,
                 std::vector<std::string> secrets, JsonDone done) {
  const StatusOr<net::HttpUrl> url = net::HttpUrl::Parse(request.url);
  if (!url.ok()) return done(url.status());
  http->Send(request, [address = url->Address(), secrets = std::move(secrets),
                       done = std::move(done)](StatusOr<net::HttpClientResponse> response) mutable {
    if (!response.ok()) return done(response.status());
    if (response->status != kHttpOk) {
      return done(Unavailable(
          "{} responded with status {}{}{}", address, response->status,
          ReasonOf(response->body, secrets),
          net::ClockDifference(response->FindHeader("date"), env::SystemClock().Now())));
    }
    json object = ParseBoundedJson<json>(response->body);
    if (!object.is_object()) return done(Unavailable("{} did not return a JSON object", address));
    done(std::move(object));
  });
}

net::HttpClientRequest FormRequest(
    std::string url, const std::vector<std::pair<std::string_view, std::string_view>>& fields) {
  net::HttpClientRequest request{.method = "POST",
                                 .url = std::move(url),
                                 .headers = {{"Content-Type", "application/x-www-form-urlencoded"}},
                                 .body = {}};
  for (const auto& [name, value] : fields) {
    if (!request.body.empty()) request.body.push_back('&');
    request.body.append(name).push_back('=');
    AppendPercentEncoded(value, kUnreservedMarks, &request.body);
  }
  return request;
}

StatusOr<AccessToken> ReadTokenResponse(const StatusOr<json>& response) {
  if (!response.ok()) return response.status();
  const auto lifetime = response->find("expires_in");
  if (lifetime == response->end() || !lifetime->is_number_integer()) {
    return Unavailable("the token endpoint's response has no expires_in");
  }
  return CheckedToken(StringMember(*response, "access_token"),
                      absl::Seconds(lifetime->get<std::int64_t>()));
}

StatusOr<AccessToken> CheckedToken(std::string value, Duration lifetime) {
  if (value.empty() || !IsValidHeaderValue(value)) {
    return Unavailable("the token endpoint's response has no valid access token");
  }
  if (lifetime <= absl::ZeroDuration()) {
    return Unavailable("the token endpoint's response has an expired access token");
  }
  return AccessToken{std::move(value), lifetime};
}

}  // namespace sluice::gcp
