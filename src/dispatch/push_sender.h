// SPDX-License-Identifier: Apache-2.0
#pragma once

// Sends a message as an HTTP request to its subscription's push endpoint and reports whether the
// response acknowledges it. The core decides when to send.
//
// Threading: any thread may call Start. `finished` runs on a thread of the HTTP client.
// Failure: a request without a response does not acknowledge the message.

#include <cstdint>

#include "dispatch/http_client.h"
#include "dispatch/token_exchange.h"
#include "engine/engine.h"

namespace sluice::dispatch {

class PushSender final : public engine::PushDispatcher {
 public:
  /// `tokens` provides bearer tokens (token_exchange.h). Without a token source, pushes that need a
  /// token fail. `tokens.source` and `tokens.worker` must outlive this object, and the worker's
  /// jobs must end before this object is destroyed.
  explicit PushSender(const HttpClient::Options& options, DispatchTokens tokens = {});
  ~PushSender() override;

  void Start(core::StartPush push, Finished finished) override;
  /// Waits at most `grace` for the open pushes, then interrupts any that are still open. The call
  /// blocks, and must not be made from `finished`.
  void Stop(Duration grace) { client_.Stop(grace); }
  /// Returns the number of pushes that Stop has ended without an outcome.
  [[nodiscard]] std::uint64_t abandoned() const { return client_.stats().abandoned; }

 private:
  class Request;

  const DispatchTokens tokens_;
  HttpClient client_;
};

}  // namespace sluice::dispatch
