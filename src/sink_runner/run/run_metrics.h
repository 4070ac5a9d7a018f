// SPDX-License-Identifier: Apache-2.0
#pragma once

// The metrics of a run for Prometheus, and whether the run is stalled: it has work, but no record
// becomes a task or goes to `on-failure`. A table that cannot be read counts as work.
//
// Threading: any thread. Ownership: stats and metrics must outlive it.

#include <atomic>
#include <chrono>
#include <cstdint>
#include <string>
#include <utility>

#include "sink_runner/run/run_loop.h"
#include "sluice/sink/metrics.h"

namespace sluice::sink_runner {

/// The health check fails after a stall of this length.
inline constexpr std::chrono::seconds kUnhealthyStall{60};
/// Fewer held records are probably just bad ones in a quiet source, and do not count as work.
inline constexpr std::int64_t kStalledHeldRecords = 10;

class RunMetrics {
 public:
  RunMetrics(std::string queue, sink::MetricRegistry* metrics, const RunStats* stats)
      : queue_(std::move(queue)), metrics_(metrics), stats_(stats) {}

  /// Measures the stall. Call it about once a second, from one thread.
  void Observe(SteadyTime now);

  /// In Prometheus' text format.
  [[nodiscard]] std::string Text() const;
  /// Why the run is not healthy, or empty.
  [[nodiscard]] std::string Problem() const;

 private:
  const std::string queue_;
  sink::MetricRegistry* const metrics_;
  const RunStats* const stats_;
  std::int64_t finished_ = -1;  // records, at the last observation
  SteadyTime stalled_since_;
  std::atomic<std::int64_t> stalled_seconds_{0};
};

}  // namespace sluice::sink_runner
