// SPDX-License-Identifier: Apache-2.0
#pragma once

// Tokens of a service account key: JWTs that are signed here (https://google.aip.dev/auth/4111).
// They name a scope instead of an audience, so that one token is valid for all services and
// regional endpoints of the key's universe, and no token endpoint is needed.
//
// Threading: immutable.

#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>

#include "net/client/http_client.h"
#include "sluice/env/clock.h"
#include "token_provider.h"

struct evp_pkey_st;

namespace sluice::gcp {

class ServiceAccountTokens final : public TokenProvider {
 public:
  /// `key`: a credentials file of the type `service_account`. Clock and client outlive the
  /// provider; ID tokens are the only ones that need a request. Errors: INVALID_ARGUMENT.
  static StatusOr<std::shared_ptr<TokenProvider>> Make(const nlohmann::json& key,
                                                       const env::Clock* clock,
                                                       net::HttpClient* http);

  void Fetch(Done done) override;
  [[nodiscard]] std::shared_ptr<TokenProvider> IdTokens(const std::string& audience) const override;

 private:
  struct Account {
    std::string email;
    std::string key_id;
    std::shared_ptr<evp_pkey_st> key;
    std::string token_url;
    const env::Clock* clock;

    /// A JWT of the account with these claims.
    [[nodiscard]] StatusOr<std::string> Sign(nlohmann::json claims) const;
  };

  ServiceAccountTokens(Account account, net::HttpClient* http)
      : account_(std::make_shared<const Account>(std::move(account))), http_(http) {}

  const std::shared_ptr<const Account> account_;
  net::HttpClient* const http_;
};

}  // namespace sluice::gcp
