// SPDX-License-Identifier: Apache-2.0
#pragma once

// The reasons why a task is not being sent.
//
// Plain values; any thread.

#include <cstdint>
#include <optional>

#include "sluice/time.h"

namespace sluice::core {

/// What a task is waiting for. It may be several things at once.
struct Wait {
  enum class Reason : std::uint8_t {
    kScheduled,  // for its schedule time; `until`
    kBackoff,    // for its next attempt after a failure; `until`
    kQueuePaused,
    kQueueDisabled,
    kRate,             // for a token; `until` is when the next one accrues
    kThrottled,        // the target is overloaded (throttle.h); `until`
    kConcurrency,      // max_concurrent_dispatches is reached
    kServerCapacity,   // in_flight_max or in_flight_bytes_max is reached
    kInFlight,         // an attempt is in flight
    kBehind,           // earlier tasks of the queue are sent first
    kLoading,          // its record is being read from disk
    kKeyRate,          // for a token of its key; `until`
    kKeyThrottled,     // the receiver of its key is overloaded; `until`
    kKeyConcurrency,   // its key has reached its limit of open attempts
    kKeyUnresponsive,  // its key may not use the reserve of slots (core/sharing.h)
    kKeyOrder,         // an earlier task of its ordered key has not ended
    kTurn,             // for the turn of its key
    kKeyPaused,
    kHeld,  // the server sends nothing, or leaves the task to the next owner
  };
  Reason reason;
  std::optional<Time> until;
};

}  // namespace sluice::core
