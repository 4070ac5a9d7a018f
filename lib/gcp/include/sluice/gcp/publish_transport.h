// SPDX-License-Identifier: Apache-2.0
#pragma once

// What the user of a BatchPublisher supplies: transport, options and callbacks.
//
// Threading: the publisher calls the transport from its callers' threads and from its callbacks.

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

/// The connection and the timers of a BatchPublisher.
class PublishTransport : public env::MonotonicClock {
 public:
  using Done = absl::AnyInvocable<void(StatusOr<google::pubsub::v1::PublishResponse>)>;

  /// Makes one attempt. `request` need not outlive the call.
  virtual void Send(const google::pubsub::v1::PublishRequest& request, Duration timeout,
                    Done done) = 0;
  /// Runs `function` at `when` or later, never inside this call.
  virtual void At(env::MonotonicTime when, absl::AnyInvocable<void()> function) = 0;
  /// The full name of a topic. Called once for each spelling, with the publisher's lock held.
  virtual StatusOr<std::string> ResolveTopic(const std::string& topic) { return topic; }
};

struct BatchPublisherOptions {
  /// A request is sent when it has this many messages or bytes, or after `batch_delay`.
  std::size_t messages_max = 1;
  std::size_t bytes_max = kGooglePublishBytesMax;
  Duration batch_delay = absl::ZeroDuration();
  /// Publish blocks while this many bytes have no result.
  std::size_t pending_bytes_max = std::numeric_limits<std::size_t>::max();

  /// Retries end at the first of these limits.
  Duration total_timeout = absl::InfiniteDuration();
  int attempts_max = std::numeric_limits<int>::max();
  /// Doubles after each DEADLINE_EXCEEDED: a large request needs more time on a slow connection.
  Duration attempt_timeout = absl::Seconds(15);
  Duration attempt_timeout_max = absl::InfiniteDuration();
  /// The backoff grows from 100 ms to 10 s. Jitter changes it by up to this fraction either way.
  double backoff_multiplier = 1.6;
  double backoff_jitter = 0.2;
};

/// Receives the message id or the error, exactly once.
using PublishCallback = absl::AnyInvocable<void(StatusOr<std::string>)>;

}  // namespace sluice::gcp
