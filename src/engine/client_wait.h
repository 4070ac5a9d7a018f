// SPDX-License-Identifier: Apache-2.0
#pragma once

// Describes how a client waits for the response to a call, so that the lane can leave out new work
// that nobody waits for any more (lane/late_work.h). All times are from the steady clock, also when
// the server runs on virtual time.
//
// Threading: `since` and `deadline` must not change while the engine has a command of the call. The
// connection's thread may set `left_at` at any time.

#include <atomic>

#include "sluice/env/monotonic_clock.h"

namespace sluice::engine {

struct ClientWait {
  static constexpr env::MonotonicTime kNever = env::MonotonicTime::max();

  /// When the whole request had arrived.
  env::MonotonicTime since;
  env::MonotonicTime deadline = kNever;
  /// When the client cancelled the call, or closed its side of the connection.
  std::atomic<env::MonotonicTime> left_at = kNever;
};

}  // namespace sluice::engine
