// SPDX-License-Identifier: Apache-2.0
#pragma once

// Stops the reuse of a destination's connections for a while if its responses spoil them. For
// example, a receiver may send a body with the status 204, and the next request on that connection
// then reads the body as its response, or finds the connection closed.
//
// A handshake for every request is expensive, so the guard acts only when two connections, one
// opened after the other has failed, both break on their first reuse.
//
// Pure; the time is an argument.

#include "sluice/env/monotonic_clock.h"

namespace sluice::dispatch {

class ReuseGuard {
 public:
  [[nodiscard]] bool IsAllowed(env::MonotonicTime now) const { return now >= allowed_from_; }

  /// A connection has served one request, and broke before the response to its second.
  void BrokeOnFirstReuse(env::MonotonicTime opened_at, env::MonotonicTime now);
  /// A connection broke before its first response, so reuse is not what makes requests fail.
  void BrokeWhenNew() { *this = {}; }

 private:
  int incidents_ = 0;  // recent ones
  env::MonotonicTime last_incident_ = env::MonotonicTime::min();
  env::MonotonicTime allowed_from_ = env::MonotonicTime::min();
};

}  // namespace sluice::dispatch
