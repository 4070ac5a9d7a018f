// SPDX-License-Identifier: Apache-2.0
#pragma once

// When a subscriber opens its stream, and when it sends a request without content on it.
//
// Services end a stream whose client was silent for a minute, and sometimes one without messages.
// Neither is a failure: the next stream follows soon, without a warning.
//
// Threading: requires the lock of the caller. Times are arguments and must not decrease.

#include <algorithm>

#include "env/backoff.h"
#include "sluice/env/monotonic_clock.h"
#include "sluice/env/random.h"
#include "sluice/time.h"

namespace sluice::gcp {

class StreamSchedule {
 public:
  using When = env::MonotonicTime;

  /// `heartbeat`: the longest silence of the client.
  StreamSchedule(When now, Duration heartbeat) : heartbeat_(heartbeat), open_at_(now) {}

  /// When the next stream is due, if there is none.
  [[nodiscard]] When open_at() const { return open_at_; }
  /// When the next request is due, if there is a stream.
  [[nodiscard]] When heartbeat_at() const { return heartbeat_at_; }

  void OnOpen(When now) {
    opened_at_ = now;
    has_response_ = false;
    OnRequest(now);
  }
  void OnRequest(When now) { heartbeat_at_ = env::After(now, heartbeat_); }
  void OnResponse() { has_response_ = true; }
  /// Returns whether this is an outage, which is when several streams in a row have failed.
  [[nodiscard]] bool OnEnd(When now, env::Random& random) {
    const bool has_worked = has_response_ || absl::FromChrono(now - opened_at_) >= kWorks;
    if (has_worked) {
      failures_ = 0;
      backoff_.Reset();
    } else {
      failures_ = std::min(failures_ + 1, kFailuresToWarn);
    }
    open_at_ = env::After(now, backoff_.Next(random));
    return failures_ == kFailuresToWarn;
  }
  /// The stream that has ended is to be replaced at once.
  void OpenNow(When now) { open_at_ = now; }
  /// No stream follows.
  void Stop() { open_at_ = When::max(); }

 private:
  /// A stream that lasted this long without a message has not failed.
  static constexpr Duration kWorks = absl::Seconds(20);
  static constexpr int kFailuresToWarn = 2;

  const Duration heartbeat_;
  When open_at_;
  When opened_at_;
  When heartbeat_at_;
  bool has_response_ = false;
  int failures_ = 0;  // consecutive streams that did not work
  env::Backoff backoff_{{.initial = absl::Milliseconds(100), .max = absl::Seconds(10)}};
};

}  // namespace sluice::gcp
