// SPDX-License-Identifier: Apache-2.0
#pragma once

// What is known about how long a destination keeps idle connections. A request fails if the
// receiver closes its connection just then, so the limit stays well below that time.
//
// Pure; the time is an argument.

#include <string_view>

#include "sluice/env/monotonic_clock.h"
#include "sluice/time.h"

namespace sluice::dispatch {

/// No connection is kept longer. The limit is at most three quarters of this.
inline constexpr Duration kIdleWatchMax = absl::Seconds(60);

class IdleLimit {
 public:
  /// How long a connection may have been idle. `assumed` holds until something is known.
  [[nodiscard]] Duration Get(Duration assumed, env::MonotonicTime now) const;
  [[nodiscard]] bool is_announced() const { return announced_ != absl::InfiniteDuration(); }
  /// Whether a connection that has been idle for `assumed` is of any use.
  [[nodiscard]] bool MayExceed(Duration assumed, env::MonotonicTime now) const {
    return CeilingAt(now) > assumed;
  }

  /// Whether an idle connection may keep the receiver from serving anybody else.
  [[nodiscard]] bool may_be_serial() const { return is_simple_server_ && !is_concurrent_; }

  /// A response had this Server header.
  void Identified(std::string_view server);
  /// A response has arrived while another connection was open.
  void ServedConcurrently() { is_concurrent_ = true; }
  /// A response had this value in its header Keep-Alive.
  void Announced(std::string_view keep_alive);
  void StayedOpen(Duration idle);
  void Closed(Duration idle, env::MonotonicTime now);
  /// A request got no response on a connection that had been idle for so long.
  void Failed(Duration idle, env::MonotonicTime now);

 private:
  struct Ceiling {
    [[nodiscard]] Duration At(env::MonotonicTime now) const {
      return now < until ? idle : absl::InfiniteDuration();
    }
    void Lower(const Ceiling& to, env::MonotonicTime now) {
      if (to.idle <= At(now)) *this = to;
    }

    Duration idle;
    env::MonotonicTime until = env::MonotonicTime::min();
  };

  [[nodiscard]] Duration CeilingAt(env::MonotonicTime now) const;

  Duration open_for_;                              // the longest that was seen or announced
  Duration announced_ = absl::InfiniteDuration();  // by the latest response
  Ceiling after_close_;
  Ceiling after_failure_;
  bool is_simple_server_ = false;
  bool is_concurrent_ = false;
};

}  // namespace sluice::dispatch
