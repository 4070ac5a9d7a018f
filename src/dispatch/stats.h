// SPDX-License-Identifier: Apache-2.0
#pragma once

// Statistics of task attempts since the process started.
//
// Threading: the dispatcher's threads write the statistics, and any thread may read them. The
// numbers in a snapshot are read one by one, so they may be inconsistent with each other.

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>

#include "core/tasks/types.h"
#include "dispatch/local_failures.h"
#include "sluice/time.h"

namespace sluice::dispatch {

/// The upper bounds of the latency buckets, in microseconds. One more bucket holds all larger
/// values.
inline constexpr std::array<std::int64_t, 16> kLatencyBoundsUs = {
    1'000,   2'500,     5'000,     10'000,    25'000,     50'000,     100'000,    250'000,
    500'000, 1'000'000, 2'500'000, 5'000'000, 10'000'000, 30'000'000, 60'000'000, 600'000'000};

inline constexpr std::size_t kOutcomeKinds = 3;

struct DispatchStats {
  struct Latency {
    std::uint64_t count = 0;
    std::uint64_t sum_us = 0;
    /// The number of attempts in each bucket. The counts are not cumulative.
    std::array<std::uint64_t, kLatencyBoundsUs.size() + 1> buckets = {};
  };
  std::uint64_t attempts_started = 0;
  std::uint64_t attempts_open = 0;
  /// The attempts that were not sent because the limit on open requests was reached.
  std::uint64_t attempts_refused = 0;
  /// The attempts that got no outcome because the dispatcher was stopped.
  std::uint64_t attempts_abandoned = 0;
  std::uint64_t connections_opened = 0;
  /// The number of failures that were this server's own fault, for each cause (local_failures.h).
  /// Unlike the other fields, this one includes pushes.
  LocalFailureCounts local_failures = {};
  /// The number of responses, indexed by the first digit of the status. Index zero counts statuses
  /// outside the range from 100 to 599.
  std::array<std::uint64_t, 6> responses = {};
  /// The latencies, indexed by core::AttemptOutcome::Kind.
  std::array<Latency, kOutcomeKinds> latency = {};
};

class DispatchRecorder {
 public:
  void Count(const core::AttemptOutcome& outcome, Duration latency);
  /// Sets `stats->responses` and `stats->latency`, and leaves the other fields unchanged.
  void Read(DispatchStats* stats) const;

 private:
  struct Latency {
    std::atomic<std::uint64_t> count = 0;
    std::atomic<std::uint64_t> sum_us = 0;
    std::array<std::atomic<std::uint64_t>, kLatencyBoundsUs.size() + 1> buckets = {};
  };
  std::array<std::atomic<std::uint64_t>, 6> responses_ = {};
  std::array<Latency, kOutcomeKinds> latency_;
};

}  // namespace sluice::dispatch
