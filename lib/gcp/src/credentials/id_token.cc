// SPDX-License-Identifier: Apache-2.0
#include "id_token.h"

#include <cstdint>
#include <nlohmann/json.hpp>

#include "absl/strings/escaping.h"
#include "base/http_headers.h"
#include "base/json_codec.h"
#include "base/text.h"
#include "json_request.h"

namespace sluice::gcp {
namespace {

using nlohmann::json;

constexpr const char* kJwtGrant = "urn:ietf:params:oauth:grant-type:jwt-bearer";

/// The claims of a JWT; not an object if the token is malformed.
json ClaimsOf(std::string_view token) {
  const std::size_t begin = token.find('.');
  const std::size_t end = token.find('.', begin + 1);
  if (begin == std::string_view::npos || end == std::string_view::npos) return {};
  std::string claims;
  if (!absl::WebSafeBase64Unescape({token.data() + begin + 1, end - begin - 1}, &claims)) return {};
  return ParseBoundedJson<json>(claims);
}

StatusOr<AccessToken> ReadField(const StatusOr<json>& response, const char* field, Time now) {
  if (!response.ok()) return response.status();
  const auto token = response->find(field);
  if (token == response->end() || !token->is_string()) {
    return Unavailable("the token endpoint's response has no {}", field);
  }
  return ReadIdToken(token->get<std::string>(), now);
}

}  // namespace

StatusOr<AccessToken> ReadIdToken(const std::string& token, Time now) {
  const json claims = ClaimsOf(token);
  if (!claims.is_object() || !claims.contains("exp") || !claims["exp"].is_number_integer() ||
      !IsValidHeaderValue(token)) {
    return Unavailable("the token endpoint's response has no valid ID token");
  }
  const Duration lifetime = absl::FromUnixSeconds(claims["exp"].get<std::int64_t>()) - now;
  if (lifetime <= absl::ZeroDuration()) {
    return Unavailable("the token endpoint's response has an expired ID token");
  }
  return AccessToken{token, lifetime};
}

MetadataIdTokens::MetadataIdTokens(net::HttpClient* http, const env::Clock* clock,
                                   std::string_view url, std::string_view audience)
    : http_(http), clock_(clock), url_([&] {
        std::string text = fmt::format("{}/identity?format=full&audience=", url);
        AppendPercentEncoded(audience, kUnreservedMarks, &text);
        return text;
      }()) {}

void MetadataIdTokens::Fetch(Done done) {
  const net::HttpClientRequest request{
      .method = "GET", .url = url_, .headers = {{"Metadata-Flavor", "Google"}}, .body = {}};
  http_->Send(request, [now = clock_->Now(), done = std::move(done)](const auto& response) mutable {
    if (!response.ok()) return done(response.status());
    if (response->status != 200) {
      return done(
          Unavailable("the metadata server responded with status {} to the request for an "
                      "ID token",
                      response->status));
    }
    done(ReadIdToken(response->body, now));
  });
}

void SignedIdTokens::Fetch(Done done) {
  const StatusOr<std::string> assertion = sign_();
  if (!assertion.ok()) return done(assertion.status());
  SendForJson(
      http_, FormRequest(token_url_, {{"grant_type", kJwtGrant}, {"assertion", *assertion}}),
      {*assertion}, [now = clock_->Now(), done = std::move(done)](const auto& response) mutable {
        done(ReadField(response, "id_token", now));
      });
}

void ImpersonatedIdTokens::Fetch(Done done) {
  source_->Fetch([target = target_, done = std::move(done)](auto source_token) mutable {
    if (!source_token.ok()) return done(source_token.status());
    const json body = {
        {"delegates", target->delegates}, {"audience", target->audience}, {"includeEmail", true}};
    const net::HttpClientRequest request{
        .method = "POST",
        .url = target->url,
        .headers = {{"Authorization", "Bearer " + source_token->value},
                    {"Content-Type", "application/json"}},
        .body = SerializeJson(body)};
    SendForJson(target->http, request, {source_token->value},
                [now = target->clock->Now(), done = std::move(done)](const auto& response) mutable {
                  done(ReadField(response, "token", now));
                });
  });
}

}  // namespace sluice::gcp
