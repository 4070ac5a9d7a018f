// SPDX-License-Identifier: Apache-2.0
#pragma once

// GET /admin/v1/history: the server's activity in the last hours, for charts. Keeps a sample of
// the engine's counters every ten seconds in a ring of 150 kB.
//
// Threading: any thread. A timer's thread takes the samples; reading the counters does not involve
// the lane. Ownership: engine and clock outlive this. Failure: none.

#include <array>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "engine/engine.h"
#include "env/thread_pool.h"
#include "responses/server.h"
#include "sluice/env/mutex.h"
#include "sluice/time.h"

namespace sluice::env {
class Clock;
}  // namespace sluice::env

namespace sluice::telemetry {

inline constexpr Duration kHistoryInterval = absl::Seconds(10);
inline constexpr std::size_t kHistorySamplesMax = 2160;  // six hours
/// Points of a response; each is the sum of several samples when there are more.
inline constexpr std::size_t kHistoryPointsMax = 360;

class History {
 public:
  History(const engine::Engine& engine, const env::Clock& clock) : engine_(engine), clock_(clock) {}
  History(const History&) = delete;
  History& operator=(const History&) = delete;

  /// Takes the first sample, and another one after each interval.
  void Start();
  void Sample();
  [[nodiscard]] responses::ServerHistory Read() const;

 private:
  static constexpr std::size_t kSeriesCount = 7;
  struct Entry {
    Time time;
    std::array<std::uint64_t, kSeriesCount> counts;  // since the start of the process
  };
  struct Series;
  static const std::array<Series, kSeriesCount>& AllSeries();

  const engine::Engine& engine_;
  const env::Clock& clock_;
  mutable env::Mutex mutex_;
  std::vector<Entry> ring_ ABSL_GUARDED_BY(mutex_);
  std::size_t oldest_ ABSL_GUARDED_BY(mutex_) = 0;  // an index, once the ring is full
  env::ThreadPool timer_{env::ThreadPool::Options{.name = "timer"}};  // last, so it stops first
};

}  // namespace sluice::telemetry
