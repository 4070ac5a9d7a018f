// SPDX-License-Identifier: Apache-2.0
#pragma once

// Tokens for workloads outside Google's cloud (workload identity federation): the token of another
// identity provider is exchanged at the Security Token Service (https://google.aip.dev/auth/4117,
// RFC 8693).
//
// Threading: the thread of the HTTP client's loop.

#include <memory>
#include <nlohmann/json.hpp>
#include <string>

#include "provider_context.h"
#include "subject_token.h"
#include "token_provider.h"

namespace sluice::gcp {

class ExternalAccountTokens final : public TokenProvider {
 public:
  /// `account`: a credentials file of the type `external_account`, of which the impersonation is
  /// not read. Errors: INVALID_ARGUMENT, also for sources that are not supported.
  static StatusOr<std::shared_ptr<TokenProvider>> Make(const nlohmann::json& account,
                                                       const ProviderContext& context);

  void Fetch(Done done) override;

 private:
  struct Exchange {
    std::string audience;
    std::string subject_token_type;
    std::string url;
    std::string options;  // JSON; may be empty
    std::string client_id;
    std::string client_secret;
    net::HttpClient* http = nullptr;

    void Fetch(const std::string& subject_token, Done done) const;
  };

  ExternalAccountTokens(std::unique_ptr<SubjectTokenSource> source, Exchange exchange);

  const std::unique_ptr<SubjectTokenSource> source_;
  const std::shared_ptr<const Exchange> exchange_;  // shared with requests in flight
};

}  // namespace sluice::gcp
