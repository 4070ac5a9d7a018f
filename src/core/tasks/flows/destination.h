// SPDX-License-Identifier: Apache-2.0
#pragma once

// Tracks the health of a destination, which is a host that a queue sends tasks to. Tasks with
// different Sluice-Key headers can go to the same host. If a key has no recent success of its own,
// the health of its destination decides when the key may send (host_line.h). This relieves an
// overloaded host however many keys lead to it. This state is not stored.
//
// Threading: one thread. Failure: none.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "core/responsiveness.h"
#include "core/tasks/attempts/throttle.h"
#include "core/tasks/model.h"

namespace sluice::core {

struct Destination {
  /// How the host has responded lately, to any request. Only probes count as its requests in
  /// flight. A probe tests a key that is not known to respond (core/sharing.h).
  Responsiveness probes;
  /// The same throttle as a key has. Customers often share a host, and one of them must not be able
  /// to stop it, so the throttle ignores Retry-After and always allows an attempt a second.
  Throttle throttle;
  Time failed_at = absl::InfinitePast();  // the last failure that the throttle has counted
  Time sent_at = absl::InfinitePast();    // the last attempt that was subject to the throttle
  /// The last first success of a key that the host had not refused.
  Time accepted_at = absl::InfinitePast();
  int rate_limit_score = 0;  // see is_rate_limited
  /// The last value of QueueTurns::backoff_generation that the destination has seen.
  std::uint64_t backoff_generation = 0;
  /// The last time at which a throttled key of this host had its rate raised by the full 5% (see
  /// Throttle::Succeeded). Only one key gets that much each second. Otherwise many keys could
  /// recover together and overload the host again.
  Time key_raised_at = absl::InfinitePast();
  /// The number of the host's line, or zero if no key waits for the host.
  std::uint64_t line_number = 0;
  /// Whether the destination has been looked up since the last sweep.
  bool is_used = true;

  /// Ends the throttle after a minute without failures, or if the queue has ended all backoffs and
  /// so has a new `generation`.
  void ExpireThrottle(std::uint64_t generation, Time now);
  /// Returns false once the host has failed for ten seconds without any success.
  [[nodiscard]] bool works() const;
  /// Counts the success of a key that had no recent success. `was_refused` says whether the key had
  /// got a 429 or 503 before.
  void CountFirstSuccess(bool was_refused, Time now);
  /// Returns whether the host refuses requests because of its load, and not because of their keys.
  /// The sign is that more than about a ninth of its first successes follow a refusal.
  [[nodiscard]] bool is_rate_limited() const;
  [[nodiscard]] double ThrottledRate(double queue_rate) const;
  /// Returns when the throttle allows the next attempt. It is never before the previous attempt.
  [[nodiscard]] Time NextSendTime(double queue_rate) const;
};

/// The destinations of all queues. A periodic sweep forgets a destination if nothing refers to it
/// and it has not been used since the previous sweep (second-chance eviction).
class Destinations {
 public:
  std::shared_ptr<Destination> Find(Incarnation queue, std::string name);

 private:
  static constexpr std::size_t kSweepInterval = 8192;

  absl::flat_hash_map<std::pair<Incarnation, std::string>, std::shared_ptr<Destination>> all_;
  std::size_t sweep_size_ = kSweepInterval;
};

}  // namespace sluice::core
