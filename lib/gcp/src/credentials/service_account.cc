// SPDX-License-Identifier: Apache-2.0
#include "service_account.h"

#include <cstdint>

#include "base/json_codec.h"
#include "base/rs256.h"
#include "id_token.h"
#include "json_fields.h"
#include "json_request.h"

namespace sluice::gcp {
namespace {

using nlohmann::json;

// Google accepts exactly this lifetime.
constexpr Duration kLifetime = absl::Seconds(3600);

}  // namespace

StatusOr<std::shared_ptr<TokenProvider>> ServiceAccountTokens::Make(const json& key,
                                                                    const env::Clock* clock,
                                                                    net::HttpClient* http) {
  JsonFields fields(key);
  Account account{.email = fields.Text("client_email"),
                  .key_id = fields.Text("private_key_id"),
                  .key = nullptr,
                  .token_url = kTokenUrl,
                  .clock = clock};
  const std::string pem = fields.Text("private_key");
  if (key.contains("token_uri")) account.token_url = fields.SecretUrl("token_uri");
  SLUICE_RETURN_IF_ERROR(fields.status());
  auto private_key = ReadRsaKey(pem);
  if (!private_key.ok()) {
    return InvalidArgument("the field private_key: {}", Message(private_key.status()));
  }
  account.key = *std::move(private_key);
  return std::shared_ptr<TokenProvider>(new ServiceAccountTokens(std::move(account), http));
}

void ServiceAccountTokens::Fetch(Done done) {
  StatusOr<std::string> token = account_->Sign({{"scope", kCloudPlatformScope}});
  if (!token.ok()) return done(token.status());
  done(AccessToken{*std::move(token), kLifetime});
}

std::shared_ptr<TokenProvider> ServiceAccountTokens::IdTokens(const std::string& audience) const {
  return std::make_shared<SignedIdTokens>(
      http_, account_->clock, account_->token_url, [account = account_, audience] {
        return account->Sign({{"aud", account->token_url}, {"target_audience", audience}});
      });
}

StatusOr<std::string> ServiceAccountTokens::Account::Sign(json claims) const {
  const std::int64_t issued = absl::ToUnixSeconds(clock->Now());
  const json header = {{"alg", "RS256"}, {"typ", "JWT"}, {"kid", key_id}};
  claims["iss"] = email;
  claims["sub"] = email;
  claims["iat"] = issued;
  claims["exp"] = issued + absl::ToInt64Seconds(kLifetime);
  const std::string token =
      Base64Url(SerializeJson(header)) + "." + Base64Url(SerializeJson(claims));
  SLUICE_ASSIGN_OR_RETURN(const std::string signature, SignRs256(key.get(), token));
  return token + "." + signature;
}

}  // namespace sluice::gcp
