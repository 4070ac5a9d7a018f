// SPDX-License-Identifier: Apache-2.0
#pragma once

// Limits the open requests to a push endpoint. The window starts small, grows by one with each
// success, so that it doubles in each round trip, and is halved once in a round trip while the
// endpoint is failing. Without a retry policy, consecutive failures also pause the endpoint: first
// for 100 ms, then twice as long each time, up to 60 s. The window grows only while it is in use,
// and shrinks while it is not, because it is not evidence of what the handler can take then.
//
// A handler that queues its requests would be driven into timeouts by that growth. So a success
// shrinks the window instead if it took more than a quarter of the timeout, and also more than
// twice as long as the handler needs without load.
//
// Pure; one thread.

#include <algorithm>

#include "sluice/time.h"

namespace sluice::core {

struct PushWindowOptions {
  int first = 4;
  int most = 1000;
  Duration pause_min = absl::Milliseconds(100);
  Duration pause_max = absl::Seconds(60);
};

struct PushSuccess {
  Duration latency;
  Duration timeout;
  // The open requests, including this one.
  int open_at_start = 1;
  int open_at_end = 1;
};

class PushWindow {
 public:
  explicit PushWindow(const PushWindowOptions& options)
      : options_(options), size_(std::min(options.first, options.most)) {}

  /// Requests that may be open at `now`.
  [[nodiscard]] int Allowed(Time now) const {
    return now < paused_until_ ? 0 : static_cast<int>(size_);
  }
  /// InfinitePast: not paused.
  [[nodiscard]] Time paused_until() const { return paused_until_; }

  void OnSuccess(const PushSuccess& push);
  /// `pauses`: the subscription has no retry policy, which would delay the message instead.
  /// `may_be_bad_message`: the pause grows slowly, so that a run of bad messages is soon passed.
  /// `is_mostly_healthy`: the window keeps room for two, so that one lost request cannot fill it.
  void OnFailure(Time now, bool pauses, Time started_at = absl::InfiniteFuture(),
                 bool may_be_bad_message = false, bool is_mostly_healthy = false);
  /// To be called before the number of open requests changes.
  void OnUse(Time now, int open);

 private:
  [[nodiscard]] bool IsInUse(int open) const { return size_ < 2 * open + options_.first; }

  PushWindowOptions options_;
  double size_;
  Duration unloaded_latency_ = absl::ZeroDuration();  // a moving average; zero: unknown
  Time used_at_ = absl::InfinitePast();
  Time halved_at_ = absl::InfinitePast();
  Duration pause_ = absl::ZeroDuration();
  Time paused_until_ = absl::InfinitePast();
};

}  // namespace sluice::core
