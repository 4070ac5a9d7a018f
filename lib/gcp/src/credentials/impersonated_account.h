// SPDX-License-Identifier: Apache-2.0
#pragma once

// Tokens of a service account that other credentials may impersonate, from the IAM Credentials API
// (generateAccessToken).
//
// Threading: the thread of the HTTP client's loop.

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "net/client/http_client.h"
#include "sluice/env/clock.h"
#include "token_provider.h"

namespace sluice::gcp {

struct Impersonation {
  std::string url;  // of the method generateAccessToken for the account
  std::vector<std::string> delegates;
  Duration lifetime = absl::Hours(1);
};

class ImpersonatedAccountTokens final : public TokenProvider {
 public:
  /// `source` has the permission to impersonate. `http` and `clock` outlive the provider.
  ImpersonatedAccountTokens(std::shared_ptr<TokenProvider> source, Impersonation impersonation,
                            net::HttpClient* http, const env::Clock* clock)
      : source_(std::move(source)),
        target_(std::make_shared<const Target>(Target{std::move(impersonation), http, clock})) {}

  void Fetch(Done done) override;
  [[nodiscard]] std::shared_ptr<TokenProvider> IdTokens(const std::string& audience) const override;

 private:
  struct Target {
    Impersonation impersonation;
    net::HttpClient* http;
    const env::Clock* clock;

    void Fetch(const std::string& source_token, Done done) const;
  };

  const std::shared_ptr<TokenProvider> source_;
  const std::shared_ptr<const Target> target_;  // shared with requests in flight
};

}  // namespace sluice::gcp
