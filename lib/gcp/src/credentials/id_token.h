// SPDX-License-Identifier: Apache-2.0
#pragma once

// ID tokens: JWTs of Google that prove an identity to one service, its audience, such as a service
// on Cloud Run. One class for each way to get them
// (https://cloud.google.com/docs/authentication/get-id-token).
//
// Threading: the thread of the HTTP client's loop.
// Ownership: what the constructors get outlives the provider, if not shared.

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "net/client/http_client.h"
#include "sluice/env/clock.h"
#include "token_provider.h"

namespace sluice::gcp {

/// Checks a token that was received, and reads from it how long it is valid. Its signature is for
/// the service to verify. Errors: UNAVAILABLE, without the token.
StatusOr<AccessToken> ReadIdToken(const std::string& token, Time now);

/// From the metadata server of a machine in Google's cloud.
class MetadataIdTokens final : public TokenProvider {
 public:
  /// `url`: of the machine's service account at the metadata server.
  MetadataIdTokens(net::HttpClient* http, const env::Clock* clock, std::string_view url,
                   std::string_view audience);

  void Fetch(Done done) override;

 private:
  net::HttpClient* const http_;
  const env::Clock* const clock_;
  const std::string url_;
};

/// For the key of a service account, from the token endpoint.
class SignedIdTokens final : public TokenProvider {
 public:
  /// Returns a signed JWT that asks for the token.
  using Sign = std::function<StatusOr<std::string>()>;

  SignedIdTokens(net::HttpClient* http, const env::Clock* clock, std::string token_url, Sign sign)
      : http_(http), clock_(clock), token_url_(std::move(token_url)), sign_(std::move(sign)) {}

  void Fetch(Done done) override;

 private:
  net::HttpClient* const http_;
  const env::Clock* const clock_;
  const std::string token_url_;
  const Sign sign_;
};

/// Of an account that other credentials may impersonate, from the IAM Credentials API
/// (generateIdToken).
class ImpersonatedIdTokens final : public TokenProvider {
 public:
  struct Target {
    std::string url;  // of the method for the account
    std::vector<std::string> delegates;
    std::string audience;
    net::HttpClient* http = nullptr;
    const env::Clock* clock = nullptr;
  };

  ImpersonatedIdTokens(std::shared_ptr<TokenProvider> source, Target target)
      : source_(std::move(source)), target_(std::make_shared<const Target>(std::move(target))) {}

  void Fetch(Done done) override;

 private:
  const std::shared_ptr<TokenProvider> source_;
  const std::shared_ptr<const Target> target_;  // shared with requests in flight
};

}  // namespace sluice::gcp
