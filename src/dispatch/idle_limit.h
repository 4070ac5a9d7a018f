// SPDX-License-Identifier: Apache-2.0
#pragma once

// Learns how long a destination keeps idle connections open, and derives from that the idle limit:
// how long a connection may be idle and still be reused. A request fails if the receiver closes the
// connection just as the request is sent, so the limit stays well below the receiver's timeout.
//
// The class does no I/O and reads no clock; callers pass the time.

#include <string_view>

#include "sluice/env/monotonic_clock.h"
#include "sluice/time.h"

namespace sluice::dispatch {

/// The longest time for which the pool keeps an idle connection. A learned idle limit is at most
/// three quarters of this time.
inline constexpr Duration kIdleWatchMax = absl::Seconds(60);

class IdleLimit {
 public:
  /// Returns how long a connection may have been idle and still be reused. The result is `assumed`,
  /// the idle time that is taken to be safe for any destination, until something is known about the
  /// destination.
  [[nodiscard]] Duration Get(Duration assumed, env::MonotonicTime now) const;
  [[nodiscard]] bool is_announced() const { return announced_ != absl::InfiniteDuration(); }
  /// Returns whether the limit may rise above `assumed`, so that a connection is worth keeping
  /// longer. A recent close or failure can rule this out.
  [[nodiscard]] bool MayExceed(Duration assumed, env::MonotonicTime now) const {
    return CeilingAt(now) > assumed;
  }

  /// Returns whether the receiver may be serving one connection at a time. An idle connection would
  /// then keep it from serving anybody else.
  [[nodiscard]] bool may_be_serial() const { return is_simple_server_ && !is_concurrent_; }

  /// Records the Server header of a response, which can reveal a server that handles one connection
  /// at a time.
  void Identified(std::string_view server);
  /// Records that a response has arrived while another connection to the receiver was open, which
  /// proves that the receiver serves several connections at a time.
  void ServedConcurrently() { is_concurrent_ = true; }
  /// Records the value of a response's Keep-Alive header, which can announce the receiver's
  /// timeout.
  void Announced(std::string_view keep_alive);
  void StayedOpen(Duration idle);
  void Closed(Duration idle, env::MonotonicTime now);
  /// Records that a request got no response on a connection that had been idle for `idle`.
  void Failed(Duration idle, env::MonotonicTime now);

 private:
  /// A temporary upper bound on the idle limit.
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

  /// The time for which the receiver is believed to keep an idle connection open, as observed or
  /// announced.
  Duration open_for_;
  /// The timeout in the latest Keep-Alive header that had one, or infinite if none was announced.
  Duration announced_ = absl::InfiniteDuration();
  Ceiling after_close_;
  Ceiling after_failure_;
  bool is_simple_server_ = false;
  bool is_concurrent_ = false;
};

}  // namespace sluice::dispatch
