// SPDX-License-Identifier: Apache-2.0
#pragma once

// The parts that you supply to a BatchPublisher: a transport, options and callbacks.
//
// Threading: the publisher calls the transport from any thread that calls the publisher, and from
// the callbacks that it gave to the transport.

#include <google/pubsub/v1/pubsub.pb.h>

#include <cstddef>
#include <limits>
#include <memory>
#include <string>

#include "absl/functional/any_invocable.h"
#include "sluice/env/monotonic_clock.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::gcp {

/// Google's limit for a serialized publish request, including its topic.
inline constexpr std::size_t kGooglePublishBytesMax = 10'000'000;

/// Implement this to give a BatchPublisher its connection, its clock and its timers.
class PublishTransport : public env::MonotonicClock {
 public:
  using Done = absl::AnyInvocable<void(StatusOr<google::pubsub::v1::PublishResponse>)>;

  /// Sends `request` once, without retries, and passes the result to `done`. `request` may be
  /// destroyed as soon as this function returns.
  virtual void Send(const google::pubsub::v1::PublishRequest& request, Duration timeout,
                    Done done) = 0;
  /// Runs `function` at `when` or later, never inside this call.
  virtual void At(env::MonotonicTime when, absl::AnyInvocable<void()> function) = 0;
  /// Converts `topic`, the name that was passed to Publish, into the topic's full name. The
  /// publisher caches each successful result. It holds its lock during this call, so do not call
  /// the publisher from here.
  virtual StatusOr<std::string> ResolveTopic(const std::string& topic) { return topic; }
};

struct BatchPublisherOptions {
  /// A batch is sent as soon as it has `messages_max` messages or `bytes_max` bytes, or when its
  /// first message has waited for `batch_delay`.
  std::size_t messages_max = 1;
  std::size_t bytes_max = kGooglePublishBytesMax;
  Duration batch_delay = absl::ZeroDuration();
  /// The limit on the total size of the messages that have no result yet. Publish blocks while its
  /// message would exceed the limit, unless no other message is pending.
  std::size_t pending_bytes_max = std::numeric_limits<std::size_t>::max();

  /// A request is retried until `total_timeout` has passed since its first attempt, or until it has
  /// had `attempts_max` attempts, whichever comes first.
  Duration total_timeout = absl::InfiniteDuration();
  int attempts_max = std::numeric_limits<int>::max();
  /// The timeout of a request's first attempt. It doubles after each DEADLINE_EXCEEDED, up to
  /// `attempt_timeout_max`, because a large request needs more time on a slow connection.
  Duration attempt_timeout = absl::Seconds(15);
  Duration attempt_timeout_max = absl::InfiniteDuration();
  /// The backoff starts at 100 ms and grows by the factor `backoff_multiplier`, up to 10 s. Jitter
  /// then changes each delay by up to the fraction `backoff_jitter` in either direction.
  double backoff_multiplier = 1.6;
  double backoff_jitter = 0.2;
};

/// Receives the message id or the error, exactly once.
using PublishCallback = absl::AnyInvocable<void(StatusOr<std::string>)>;

}  // namespace sluice::gcp
