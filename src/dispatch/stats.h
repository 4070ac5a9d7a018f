// SPDX-License-Identifier: Apache-2.0
#pragma once

// Statistics of task attempts since the process started.
//
// Threading: the dispatcher's threads write, any thread reads. A snapshot may be inconsistent
// across its numbers.

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>

#include "core/tasks/types.h"
#include "dispatch/local_failures.h"
#include "sluice/time.h"

namespace sluice::dispatch {

/// Upper bounds of the latency buckets in microseconds; the last bucket has none.
inline constexpr std::array<std::int64_t, 16> kLatencyBoundsUs = {
    1'000,   2'500,     5'000,     10'000,    25'000,     50'000,     100'000,    250'000,
    500'000, 1'000'000, 2'500'000, 5'000'000, 10'000'000, 30'000'000, 60'000'000, 600'000'000};

inline constexpr std::size_t kOutcomeKinds = 3;

struct DispatchStats {
  struct Latency {
    std::uint64_t count = 0;
    std::uint64_t sum_us = 0;
    /// Not cumulative.
    std::array<std::uint64_t, kLatencyBoundsUs.size() + 1> buckets = {};
  };
  std::uint64_t attempts_started = 0;
  std::uint64_t attempts_open = 0;
  std::uint64_t attempts_refused = 0;    // beyond the limit of open requests
  std::uint64_t attempts_abandoned = 0;  // by Stop, without an outcome
  std::uint64_t connections_opened = 0;
  LocalFailureCounts local_failures = {};  // including those of pushes
  /// By first digit of the status; index zero is for invalid ones.
  std::array<std::uint64_t, 6> responses = {};
  /// By core::AttemptOutcome::Kind.
  std::array<Latency, kOutcomeKinds> latency = {};
};

class DispatchRecorder {
 public:
  void Count(const core::AttemptOutcome& outcome, Duration latency);
  /// Sets `responses` and `latency`.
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
