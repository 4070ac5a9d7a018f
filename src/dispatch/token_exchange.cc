// SPDX-License-Identifier: Apache-2.0
#include "dispatch/token_exchange.h"

#include <optional>
#include <utility>

namespace sluice::dispatch {

void TokenExchange::SubmitWithToken(std::unique_ptr<TokenExchange> exchange,
                                    const core::Token& token, const std::string& url,
                                    const DispatchTokens& tokens, HttpClient& client) {
  if (tokens.source == nullptr) {
    exchange->bearer_ = FailedPrecondition("this server issues no tokens");
    return client.Submit(std::move(exchange));
  }
  if (std::optional<std::string> cached = tokens.source->CachedBearer(token, url)) {
    exchange->bearer_ = *std::move(cached);
    return client.Submit(std::move(exchange));
  }
  // A job must be copyable.
  auto waiting = std::make_shared<std::unique_ptr<TokenExchange>>(std::move(exchange));
  tokens.worker->Post([waiting, token, url, source = tokens.source, &client] {
    (*waiting)->bearer_ = source->Bearer(token, url);
    client.Submit(std::move(*waiting));
  });
}

Status TokenExchange::AddToken(HttpRequestParts* parts) const {
  parts->lacks_token = !bearer_.ok();
  if (!bearer_.ok() || bearer_->empty()) return bearer_.status();
  parts->has_token = true;
  parts->headers.Remove("Authorization");
  return parts->headers.Add("Authorization", "Bearer " + *bearer_);
}

}  // namespace sluice::dispatch
