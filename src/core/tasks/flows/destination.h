// SPDX-License-Identifier: Apache-2.0
#pragma once

// Tracks the health of a destination, which is a host that a queue sends tasks to. Tasks with
// different Sluice-Key headers can go to the same host. If a key has no recent success of its own,
// the health of its destination decides whether the key may send. This relieves an overloaded host
// however many keys lead to it. Customers often share a host, so the host is throttled only while
// several keys fail and none succeeds. This state is not stored.
//
// Threading: one thread. Failure: none.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/flat_hash_map.h"
#include "core/responsiveness.h"
#include "core/tasks/flows/turn_place.h"
#include "core/tasks/model.h"

namespace sluice::core {

struct Flow;

/// Flows (the tasks of one key each), sorted by their places in line (see flow.h). This is the type
/// of both the ready queue of a priority class and the wait lists of a destination.
using TurnQueue = absl::btree_map<TurnPlace, Flow*>;

class DestinationThrottle {
 public:
  /// Records a failure. Once three keys have failed, an overload response or kSampleAttempts other
  /// failures halve the rate. The rate is halved at most once a second, and never falls below one
  /// attempt a second.
  void Failed(std::string_view key, bool is_overloaded, double queue_rate, Time now);
  /// Resets the throttle if the last failure is at least kSampleSpan old.
  void Expire(Time now);
  void Sent(Time now) { next_send_ = now + gap_; }

  [[nodiscard]] bool is_active() const { return gap_ > absl::ZeroDuration(); }
  [[nodiscard]] Time next_send() const { return next_send_; }

 private:
  std::vector<std::string> failed_keys_;
  /// The number of failures since the rate was last halved.
  std::int32_t failures_ = 0;
  Time failed_at_ = absl::InfinitePast();
  Duration gap_;
  Time halved_at_ = absl::InfinitePast();
  Time next_send_ = absl::InfinitePast();
};

struct Destination {
  /// How the host has responded lately, to any request. Only probes count as its requests in
  /// flight. A probe tests a key that is not known to respond (core/sharing.h).
  Responsiveness probes;
  DestinationThrottle throttle;
  /// The last value of QueueTurns::backoff_generation that the destination has seen. A different
  /// value means that the queue has ended all backoffs since, so the throttle is reset.
  std::uint64_t backoff_generation = 0;
  /// The last time at which a throttled key of this host had its rate raised by the full 5% (see
  /// Throttle::Succeeded). Only one key gets that much each second. Otherwise many keys could
  /// recover together and overload the host again.
  Time key_raised_at = absl::InfinitePast();

  /// The wait list for flows whose last attempt did not fail. Flows wait in the two lists until the
  /// host can take another request, and are released one at a time.
  TurnQueue untried;
  /// The wait list for flows whose last attempt failed, sorted by their number of failures in a
  /// row.
  TurnQueue failed;
  /// When the next flow leaves the wait lists, if that is scheduled. The destination is listed
  /// under this value in QueueTurns::releases.
  ScheduleKey release;
  std::uint32_t releases = 0;
  /// Whether flows were deferred, that is, given a much later turn because the wait lists were
  /// full.
  bool has_deferred = false;
  /// Whether the destination has been looked up since the last sweep.
  bool is_used = true;

  [[nodiscard]] std::size_t waiting() const { return untried.size() + failed.size(); }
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
