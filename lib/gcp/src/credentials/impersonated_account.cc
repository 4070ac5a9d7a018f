// SPDX-License-Identifier: Apache-2.0
#include "impersonated_account.h"

#include <nlohmann/json.hpp>

#include "base/json_codec.h"
#include "id_token.h"
#include "json_fields.h"
#include "json_request.h"

namespace sluice::gcp {
namespace {

using nlohmann::json;

StatusOr<AccessToken> ReadResponse(const StatusOr<json>& response, Time now) {
  if (!response.ok()) return response.status();
  JsonFields fields(*response);
  std::string token = fields.Text("accessToken");
  const std::string expires_text = fields.Text("expireTime");
  Time expires;
  std::string error;
  if (!fields.status().ok() ||
      !absl::ParseTime(absl::RFC3339_full, expires_text, &expires, &error)) {
    return Unavailable(
        "the response of generateAccessToken has no valid accessToken or expireTime");
  }
  return CheckedToken(std::move(token), expires - now);
}

}  // namespace

void ImpersonatedAccountTokens::Fetch(Done done) {
  source_->Fetch([target = target_, done = std::move(done)](auto source_token) mutable {
    if (!source_token.ok()) return done(source_token.status());
    target->Fetch(source_token->value, std::move(done));
  });
}

std::shared_ptr<TokenProvider> ImpersonatedAccountTokens::IdTokens(
    const std::string& audience) const {
  // The two methods of an account differ in the end of their URLs.
  constexpr std::string_view kAccessMethod = ":generateAccessToken";
  const Impersonation& account = target_->impersonation;
  if (!account.url.ends_with(kAccessMethod)) return nullptr;
  const std::string prefix = account.url.substr(0, account.url.size() - kAccessMethod.size());
  return std::make_shared<ImpersonatedIdTokens>(
      source_, ImpersonatedIdTokens::Target{.url = prefix + ":generateIdToken",
                                            .delegates = account.delegates,
                                            .audience = audience,
                                            .http = target_->http,
                                            .clock = target_->clock});
}

void ImpersonatedAccountTokens::Target::Fetch(const std::string& source_token, Done done) const {
  const json body = {
      {"delegates", impersonation.delegates},
      {"scope", json::array({kCloudPlatformScope})},
      {"lifetime", fmt::format("{}s", absl::ToInt64Seconds(impersonation.lifetime))}};
  const net::HttpClientRequest request{.method = "POST",
                                       .url = impersonation.url,
                                       .headers = {{"Authorization", "Bearer " + source_token},
                                                   {"Content-Type", "application/json"}},
                                       .body = SerializeJson(body)};
  SendForJson(http, request, {source_token},
              [now = clock->Now(), done = std::move(done)](const auto& response) mutable {
                done(ReadResponse(response, now));
              });
}

}  // namespace sluice::gcp
