// SPDX-License-Identifier: Apache-2.0
#pragma once

// Limits the requests that are in flight to a push endpoint. This limit is called the window.
//
// The window starts small and grows by one with each success, so it doubles in each round trip.
// While the endpoint is failing, the window is halved once per round trip. If the subscription has
// no retry policy, consecutive failures also pause the endpoint: first for 100 ms, and then twice
// as long each time, up to 60 s. If the handler itself refuses the messages, they may simply be
// bad. The pause then holds back first attempts only briefly, so that good messages get past the
// bad ones. Retries wait for the whole pause, so an outage uses up no more of their attempts.
//
// The window grows only while requests fill about half of it or more, and shrinks otherwise. A
// window that is mostly empty says nothing about the load that the endpoint's handler can take.
//
// A handler that queues its requests would be driven into timeouts by a growing window. A slow
// success therefore shrinks the window. A success is slow if it took more than a quarter of the
// timeout, and also more than twice as long as the handler needs without load.
//
// Threading: one thread. The class does no I/O and reads no clock.

#include <algorithm>
#include <cstdint>

#include "sluice/time.h"

namespace sluice::core {

struct PushWindowOptions {
  int first = 4;
  int most = 1000;
  Duration pause_min = absl::Milliseconds(100);
  Duration pause_max = absl::Seconds(60);
  /// The longest pause of first attempts after a message that may be bad. It gets past 200 such
  /// messages in five minutes, and sends a broken endpoint less than one request a second.
  Duration first_attempt_pause_max = absl::Milliseconds(1500);
};

struct PushSuccess {
  Duration latency;
  Duration timeout;
  // The number of requests in flight when this request started and when it ended, including itself.
  int open_at_start = 1;
  int open_at_end = 1;
};

struct PushSetback {
  /// Whether the endpoint is also paused. Callers set it if there is no retry policy to delay the
  /// message, or if this server could not send the request.
  bool pauses = false;
  Time started_at = absl::InfiniteFuture();
  /// Makes the pause grow slowly, so that the subscription soon gets past a run of bad messages.
  bool may_be_bad_message = false;
  /// Keeps the window at two or more, so that one lost request cannot fill it.
  bool is_mostly_healthy = false;
  /// With `may_be_bad_message`, keeps the failure from postponing the next retry.
  bool is_first_attempt = false;
};

class PushWindow {
 public:
  explicit PushWindow(const PushWindowOptions& options)
      : options_(options), size_(std::min(options.first, options.most)) {}

  /// Returns how many requests may be in flight at `now`.
  [[nodiscard]] int Allowed(Time now) const {
    return now < paused_until_ ? 0 : static_cast<int>(size_);
  }
  /// Returns the time at which the latest pause ends, or InfinitePast if there is no pause.
  [[nodiscard]] Time paused_until() const { return paused_until_; }
  /// The same for retries. It is never before paused_until().
  [[nodiscard]] Time retries_paused_until() const { return retries_paused_until_; }

  void OnSuccess(const PushSuccess& push);
  /// Halves the window. Failures of requests that were in flight together count as one failure.
  void OnFailure(Time now, const PushSetback& push);
  /// Shrinks the window if it has been unused for a while. Call this before the number of requests
  /// in flight changes, and pass that number as `open`.
  void OnUse(Time now, int open);

 private:
  [[nodiscard]] bool IsInUse(int open) const { return size_ < 2 * open + options_.first; }

  PushWindowOptions options_;
  double size_;
  /// A moving average of the latency under light load, or zero until it has been measured.
  Duration unloaded_latency_ = absl::ZeroDuration();
  Time used_at_ = absl::InfinitePast();
  Time halved_at_ = absl::InfinitePast();
  Duration pause_ = absl::ZeroDuration();
  Time paused_until_ = absl::InfinitePast();
  Time retries_paused_until_ = absl::InfinitePast();
  /// The number of first attempts whose pause was cut short, and has not been made up for.
  std::int64_t owed_pauses_ = 0;
};

}  // namespace sluice::core
