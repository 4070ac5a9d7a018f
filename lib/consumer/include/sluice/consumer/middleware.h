// SPDX-License-Identifier: Apache-2.0
#pragma once

// The interface for middleware, which is code that runs before and after a handler. The middleware
// that comes with the library is in middlewares.h.
//
// The consumer calls `Before` in the order in which the middleware is listed, first for
// ConsumerOptions::middleware and then for HandlerSettings::middleware. It calls `After` in the
// reverse order. For a batch, it calls both functions for each message.
//
// Threading: middleware is called from several threads at once.

#include <optional>

#include "sluice/consumer/message.h"
#include "sluice/consumer/outcome.h"
#include "sluice/time.h"

namespace sluice::consumer {

/// The result of Middleware::Before. The default value lets handling continue immediately.
struct Decision {
  /// How long to wait before handling continues. During the wait, the message counts towards the
  /// limit on concurrent calls (HandlerSettings::workers).
  Duration wait = absl::ZeroDuration();
  /// If set, the message gets this outcome, and neither later middleware nor the handler sees it.
  std::optional<Outcome> outcome = std::nullopt;
};

class Middleware {
 public:
  virtual ~Middleware() = default;
  /// Called before the handler. It may change the message.
  virtual Decision Before(Message& message) {
    static_cast<void>(message);
    return {};
  }
  /// Called once for each message for which `Before` was called. It may change the outcome, which
  /// has not been sent to the service yet. `elapsed` is the duration of the handler call.
  virtual void After(const Message& message, Duration elapsed, Outcome& outcome) {
    static_cast<void>(message);
    static_cast<void>(elapsed);
    static_cast<void>(outcome);
  }
};

}  // namespace sluice::consumer
