// SPDX-License-Identifier: Apache-2.0
#pragma once

// An exchange that may carry a bearer token: the part that task attempts and pushes share.
//
// Signing a token takes longer than sending a request, so it happens on the token worker. A request
// whose token is cached bypasses that worker, and never waits behind the signatures of others.

#include <memory>
#include <string>

#include "core/tasks/target.h"
#include "dispatch/http_client.h"
#include "dispatch/http_exchange.h"
#include "dispatch/token_source.h"
#include "env/executor.h"
#include "sluice/status.h"

namespace sluice::dispatch {

/// The source of tokens and the threads that sign them.
struct DispatchTokens {
  TokenSource* source = nullptr;
  env::Executor* worker = nullptr;
};

class TokenExchange : public HttpExchange {
 public:
  /// Submits `exchange` to `client` as soon as it has `token` for a request to `url`.
  static void SubmitWithToken(std::unique_ptr<TokenExchange> exchange, const core::Token& token,
                              const std::string& url, const DispatchTokens& tokens,
                              HttpClient& client);

 protected:
  /// Replaces any Authorization header with the token, if the exchange was submitted with one.
  /// Fails if the token could not be issued.
  Status AddToken(HttpRequestParts* parts) const;

 private:
  StatusOr<std::string> bearer_ = std::string();  // empty if no token is needed
};

}  // namespace sluice::dispatch
