// SPDX-License-Identifier: Apache-2.0
#pragma once

// How a handler gets the messages of its subscription. All settings are checked before the consumer
// makes its first call.
//
// Threading: values.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sluice/consumer/codec.h"
#include "sluice/consumer/message.h"
#include "sluice/consumer/middleware.h"
#include "sluice/consumer/outcome.h"
#include "sluice/env/circuit_breaker.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::consumer {

/// What the consumer has decided for a message.
struct Disposition {
  enum class Kind : std::uint8_t { kAcknowledged, kReturned, kDropped, kDeadLettered };
  Kind kind = Kind::kAcknowledged;
  /// kReturned: the time until it is redelivered, without the subscription's own backoff.
  Duration delay = absl::ZeroDuration();
};

struct HandlerSettings {
  /// Handlers that run at the same time.
  std::size_t workers = 1;
  /// Whether the messages of an ordering key are handled one after the other, in their order.
  /// Unset: if the subscription is ordered.
  std::optional<bool> is_ordered = std::nullopt;

  /// The subscription's dead letter policy: a message that was delivered `max_attempts` times, 5 to
  /// 100, moves to `dead_letter`, a topic. Set both, or neither to leave the policy unchanged.
  int max_attempts = 0;
  std::string dead_letter = {};
  /// Creates the subscription on this topic, and the topics, if they are missing.
  std::string topic = {};

  /// Upper limits of the messages that this process holds. It starts with one message or batch for
  /// each worker, and prefetches more only for fast handlers.
  std::int64_t messages_max = 1000;
  std::int64_t bytes_max = std::int64_t{100} << 20;
  /// The messages of a process that died are redelivered after this time: 10 s to 10 min.
  Duration lease = absl::Seconds(60);
  /// A message that is held for longer is redelivered. Also the longest delay of RetryAfter.
  Duration lease_max = absl::Hours(1);
  /// The time limit for one call. When it expires, the messages fail and the handler is asked to
  /// stop; it keeps its worker until it returns.
  Duration timeout = absl::InfiniteDuration();

  /// For handlers of batches, where it is required: the largest number of messages in a call.
  std::size_t batch = 0;
  /// A batch waits for more messages for this time.
  Duration batch_wait = absl::Milliseconds(50);

  Format format = Format::kJson;
  /// Receives the values that the handler returns, before the message is acknowledged.
  std::string reply = {};

  /// What happens to a message whose handler throws. Unset: the message is returned, and the
  /// consumer stops with an error.
  std::optional<Outcome> on_exception = std::nullopt;
  /// What happens to data that cannot be decoded. Unset: the message moves to the dead letter
  /// topic. It is dropped only if the subscription is known to have none.
  std::optional<Outcome> on_undecodable = std::nullopt;
  /// What happens when the handler returns an error.
  Outcome on_error = Retry();

  std::vector<std::shared_ptr<Middleware>> middleware = {};

  /// The delay after the first failure of a message: a timeout, a retry without a delay of its own,
  /// or a reply or dead letter that cannot be published. It doubles with each further failure, up
  /// to 10 minutes. Zero leaves this to the retry policy of the subscription.
  Duration backoff = absl::ZeroDuration();
  /// Whether each failure and dead letter is logged, with its consequence.
  bool log_failures = false;
  /// Called for each message that got a worker, just before its settlement is sent. Runs on any
  /// thread, and must neither block nor throw.
  std::function<void(const Message&, const Disposition&)> on_disposition = nullptr;
  /// While it has paused, untried messages start one by one at a limited rate. Retries wait with
  /// their leases, outside `messages_max` and `bytes_max`. A Retry without a delay and a timeout
  /// count as failures.
  std::shared_ptr<env::CircuitBreaker> circuit_breaker = nullptr;
  /// Whether a handler is asked to stop when its lease expires. With ordering or exactly-once
  /// delivery it always is, because it could otherwise overlap with the redelivery.
  bool stops_on_expiry = true;
};

struct ConsumerOptions {
  /// Whether missing topics and subscriptions and differing policies are written, or fail the
  /// start.
  enum class Resources : std::uint8_t { kWrite, kVerify };
  Resources resources = Resources::kWrite;
  /// When the consumer stops, it has this long to handle the messages that it holds.
  Duration drain = absl::Seconds(30);
  /// Applies to all handlers.
  std::vector<std::shared_ptr<Middleware>> middleware = {};

  /// Before the consumer connects, after its subscriptions are open, before it stops, and at its
  /// end. An error of the first two fails the start; the others are logged.
  std::function<Status()> before_start = {};
  std::function<Status()> after_start = {};
  std::function<Status()> before_stop = {};
  std::function<Status()> after_stop = {};

  /// Receives errors and warnings, one line each. Unset: they go to standard error.
  std::function<void(std::string_view)> log = {};

  /// If handlers are still running at the end of `drain`, no further one starts, `after_drain` is
  /// called, and they have `overtime` to finish. Then their messages are returned, and they are
  /// asked to stop.
  std::function<Status()> after_drain = {};
  Duration overtime = absl::ZeroDuration();
};

/// Errors: INVALID_ARGUMENT names the setting, its value and the limit.
[[nodiscard]] Status Validate(const HandlerSettings& settings, bool takes_batches, bool replies);

}  // namespace sluice::consumer
