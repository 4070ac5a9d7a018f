// SPDX-License-Identifier: Apache-2.0
#pragma once

// Code that runs before and after a handler. Bundled middleware is in middlewares.h.
//
// The consumer calls `Before` in the order in which the middleware was added, those of the consumer
// first, and `After` in the reverse order. In a batch, both are called for each message.
//
// Threading: from several threads at once.

#include <optional>

#include "sluice/consumer/message.h"
#include "sluice/consumer/outcome.h"
#include "sluice/time.h"

namespace sluice::consumer {

/// What `Before` decides. By default, handling continues.
struct Decision {
  /// Handling continues after this delay, during which the message keeps its worker.
  Duration wait = absl::ZeroDuration();
  /// The message is settled like this, without the handler and without later middleware.
  std::optional<Outcome> outcome = std::nullopt;
};

class Middleware {
 public:
  virtual ~Middleware() = default;
  /// May change the message.
  virtual Decision Before(Message& message) {
    static_cast<void>(message);
    return {};
  }
  /// Called once for each message for which `Before` was called. May change the outcome, which has
  /// not been sent to the service yet.
  virtual void After(const Message& message, Duration elapsed, Outcome& outcome) {
    static_cast<void>(message);
    static_cast<void>(elapsed);
    static_cast<void>(outcome);
  }
};

}  // namespace sluice::consumer
