// SPDX-License-Identifier: Apache-2.0
#pragma once

// The outcomes that a handler returns to say what should happen to its message. The consumer passes
// the outcome on to the service. See lib/consumer/README.md for details.
//
// Threading: outcomes are plain values.

#include <cstdint>
#include <functional>
#include <string>
#include <utility>

#include "sluice/time.h"

namespace sluice::consumer {

struct Outcome {
  enum class Kind : std::uint8_t {
    /// The message is done, and leaves the subscription.
    kAck,
    /// The message is redelivered after `delay` and the backoff of the subscription's retry policy.
    kRetry,
    /// Another attempt would not help, so the message is acknowledged, logged and counted as
    /// dropped. On its last attempt, it becomes a dead letter instead.
    kDrop,
    /// Someone needs to inspect the message, so it moves to the dead letter topic. If there is no
    /// such topic, the message is redelivered after `delay`.
    kDeadLetter,
  };

  Kind kind = Kind::kAck;
  Duration delay = absl::ZeroDuration();
  std::string reason = {};
  /// A function that runs once, after the service has received the outcome. It does not run if the
  /// outcome could not be carried out or sent.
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
/// Asks for the message to be redelivered after `delay`. While it waits, the message counts neither
/// as a running call (HandlerSettings::workers) nor as a held message (`messages_max`), but later
/// messages with the same ordering key wait for it. If `delay` exceeds HandlerSettings::lease_max,
/// the message is redelivered immediately.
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
