// SPDX-License-Identifier: Apache-2.0
#pragma once

// Stops the reuse of a destination's connections for a while if its responses leave them unusable.
// For example, a receiver may send a body with the status 204, and the next request on that
// connection then reads the body as its response, or finds the connection closed.
//
// A handshake for every request is expensive, so the guard acts only after two incidents. An
// incident is a connection that breaks on its first reuse. The second connection counts only if it
// was opened after the first had broken, because one event, such as a restart of the receiver, can
// break many connections at once.
//
// The class does no I/O and reads no clock; callers pass the time.

#include "sluice/env/monotonic_clock.h"

namespace sluice::dispatch {

class ReuseGuard {
 public:
  [[nodiscard]] bool IsAllowed(env::MonotonicTime now) const { return now >= allowed_from_; }

  /// Records that a connection served one request, and broke before the response to its second.
  void BrokeOnFirstReuse(env::MonotonicTime opened_at, env::MonotonicTime now);
  /// Records that a connection broke before its first response. This resets the guard, because it
  /// shows that reuse is not what makes requests fail.
  void BrokeWhenNew() { *this = {}; }

 private:
  /// The number of recent incidents.
  int incidents_ = 0;
  env::MonotonicTime last_incident_ = env::MonotonicTime::min();
  env::MonotonicTime allowed_from_ = env::MonotonicTime::min();
};

}  // namespace sluice::dispatch
