// SPDX-License-Identifier: Apache-2.0
#pragma once

// The base class for an exchange (an outgoing request, see http_exchange.h) that may carry a bearer
// token. Task attempts and pushes both use it.
//
// Signing a token takes longer than sending a request, so it happens on separate threads
// (DispatchTokens::worker). A request whose token is cached bypasses those threads, and never waits
// while the tokens of other requests are signed.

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
  /// Obtains the bearer token that `token` describes for a request to `url`, and then submits
  /// `exchange` to `client`. If no token can be issued, the exchange is still submitted, and
  /// AddToken fails.
  static void SubmitWithToken(std::unique_ptr<TokenExchange> exchange, const core::Token& token,
                              const std::string& url, const DispatchTokens& tokens,
                              HttpClient& client);

 protected:
  /// Replaces any Authorization header with the token, if the exchange was submitted with one.
  /// Fails if the token could not be issued.
  Status AddToken(HttpRequestParts* parts) const;

 private:
  /// The bearer token, or the reason why it could not be issued. It is empty if no token is needed.
  StatusOr<std::string> bearer_ = std::string();
};

}  // namespace sluice::dispatch
