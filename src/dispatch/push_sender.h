// SPDX-License-Identifier: Apache-2.0
#pragma once

// Sends a message as an HTTP request to its subscription's push endpoint and reports whether the
// response acknowledges it. The core decides when to send.
//
// Threading: Start from any thread; `finished` on a thread of the client.
// Failure: a request without a response does not acknowledge the message.

#include <cstdint>

#include "dispatch/http_client.h"
#include "dispatch/token_exchange.h"
#include "engine/engine.h"

namespace sluice::dispatch {

class PushSender final : public engine::PushDispatcher {
 public:
  /// As TaskDispatcher.
  explicit PushSender(const HttpClient::Options& options, DispatchTokens tokens = {});
  ~PushSender() override;

  void Start(core::StartPush push, Finished finished) override;
  /// As TaskDispatcher::Stop.
  void Stop(Duration grace) { client_.Stop(grace); }
  /// The pushes that Stop has ended without an outcome.
  [[nodiscard]] std::uint64_t abandoned() const { return client_.stats().abandoned; }

 private:
  class Request;

  const DispatchTokens tokens_;
  HttpClient client_;
};

}  // namespace sluice::dispatch
