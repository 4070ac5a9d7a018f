// SPDX-License-Identifier: Apache-2.0
#pragma once

// Tokens of a user who has logged in with `gcloud auth application-default login`
// (https://google.aip.dev/auth/4113), with a Google account or by Workforce Identity Federation.
//
// Threading: the thread of the HTTP client's loop.

#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>

#include "net/client/http_client.h"
#include "token_provider.h"

namespace sluice::gcp {

class AuthorizedUserTokens final : public TokenProvider {
 public:
  /// `user`: a credentials file of the type `authorized_user`. Its `token_uri` replaces Google's
  /// token endpoint. `http` outlives the provider. Errors: INVALID_ARGUMENT.
  static StatusOr<std::shared_ptr<TokenProvider>> Make(const nlohmann::json& user,
                                                       net::HttpClient* http);
  /// The same for the type `external_account_authorized_user`, whose endpoint is `token_url`.
  static StatusOr<std::shared_ptr<TokenProvider>> MakeWorkforce(const nlohmann::json& user,
                                                                net::HttpClient* http);

  void Fetch(Done done) override;

 private:
  struct Login {
    std::string client_id;
    std::string client_secret;
    std::string refresh_token;  // the endpoint may rotate it
    std::string token_url;
    bool uses_basic_auth = false;  // otherwise the form has the client's id and secret
  };

  AuthorizedUserTokens(Login login, net::HttpClient* http)
      : login_(std::make_shared<Login>(std::move(login))), http_(http) {}

  const std::shared_ptr<Login> login_;
  net::HttpClient* const http_;
};

}  // namespace sluice::gcp
