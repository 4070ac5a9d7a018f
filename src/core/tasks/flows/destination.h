// SPDX-License-Identifier: Apache-2.0
#pragma once

// The health of a host that the tasks of a queue reach under a Sluice-Key. It decides for keys that
// have no recent success of their own, so that a host is relieved however many keys lead to it.
// Customers often share a host, so it is throttled only while several keys fail and none succeeds.
// Nothing of this is stored.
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
#include "core/tasks/model.h"

namespace sluice::core {

struct Flow;

/// Flows in the order of their turns.
using TurnQueue = absl::btree_map<ScheduleKey, Flow*>;

class DestinationThrottle {
 public:
  /// From the failure of a third key on, an overload response or a sample of other failures halves
  /// the rate. It does so at most once a second, down to one attempt a second.
  void Failed(std::string_view key, bool is_overloaded, double queue_rate, Time now);
  /// Forgets failures that are older than a sample may be.
  void Expire(Time now);
  void Sent(Time now) { next_send_ = now + gap_; }

  [[nodiscard]] bool is_active() const { return gap_ > absl::ZeroDuration(); }
  [[nodiscard]] Time next_send() const { return next_send_; }

 private:
  std::vector<std::string> failed_keys_;
  std::int32_t failures_ = 0;  // since the last halving
  Time failed_at_ = absl::InfinitePast();
  Duration gap_;
  Time halved_at_ = absl::InfinitePast();
  Time next_send_ = absl::InfinitePast();
};

struct Destination {
  Responsiveness probes;  // counts only the probes of its keys, but observes all responses
  DestinationThrottle throttle;
  std::uint64_t backoff_generation = 0;       // as in StoredBackoff
  Time key_raised_at = absl::InfinitePast();  // when a throttled key last got a full increase

  // The flows that wait for it. Those that have failed are sorted by their failures in a row.
  TurnQueue untried;
  TurnQueue failed;
  ScheduleKey release;  // its place in QueueTurns::releases, if it is there
  std::uint32_t releases = 0;
  bool has_deferred = false;  // flows for which those lines had no room
  bool is_used = true;        // since the last sweep

  [[nodiscard]] std::size_t waiting() const { return untried.size() + failed.size(); }
};

/// The destinations of all queues. One is forgotten when nothing else refers to it, and thousands
/// of others have been added since its last use.
class Destinations {
 public:
  std::shared_ptr<Destination> Find(Incarnation queue, std::string name);

 private:
  static constexpr std::size_t kSweepInterval = 8192;

  absl::flat_hash_map<std::pair<Incarnation, std::string>, std::shared_ptr<Destination>> all_;
  std::size_t sweep_size_ = kSweepInterval;
};

}  // namespace sluice::core
