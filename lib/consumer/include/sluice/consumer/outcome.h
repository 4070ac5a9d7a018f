// SPDX-License-Identifier: Apache-2.0
#pragma once

// How the handling of a message ended. The consumer tells the service (docs/reference/consumer.md).
//
// Threading: values.

#include <cstdint>
#include <functional>
#include <string>
#include <utility>

#include "sluice/time.h"

namespace sluice::consumer {

struct Outcome {
  enum class Kind : std::uint8_t {
    kAck,         // done: the message leaves the subscription
    kRetry,       // redelivered after `delay`, and after the subscription's own backoff
    kDrop,        // another attempt would not help: the message is acknowledged and counted
    kDeadLetter,  // needs inspection: the message moves to the dead letter topic. Without
                  // one, it is redelivered after `delay`
  };

  Kind kind = Kind::kAck;
  Duration delay = absl::ZeroDuration();
  std::string reason = {};
  /// Runs once, after the service has the outcome. It does not run when that failed.
  std::function<void()> then = {};

  [[nodiscard]] Outcome Then(std::function<void()> function) && {
    then = std::move(function);
    return std::move(*this);
  }
};

[[nodiscard]] inline Outcome Ack() { return {}; }
[[nodiscard]] inline Outcome Retry(std::string reason = {}) {
  return {.kind = Outcome::Kind::kRetry, .reason = std::move(reason)};
}
/// A delayed message uses no worker and does not count as outstanding, but the
/// later messages of its ordering key wait for it.
[[nodiscard]] inline Outcome RetryAfter(Duration delay, std::string reason = {}) {
  return {.kind = Outcome::Kind::kRetry, .delay = delay, .reason = std::move(reason)};
}
[[nodiscard]] inline Outcome Drop(std::string reason = {}) {
  return {.kind = Outcome::Kind::kDrop, .reason = std::move(reason)};
}
[[nodiscard]] inline Outcome DeadLetter(std::string reason) {
  return {.kind = Outcome::Kind::kDeadLetter, .reason = std::move(reason)};
}

}  // namespace sluice::consumer
