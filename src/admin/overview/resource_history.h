// SPDX-License-Identifier: Apache-2.0
#pragma once

// Implements POST /admin/v1/history, which returns the activity of one queue or subscription over
// the last hours, for charts. To collect this data, the class samples the statistics of all queues
// and subscriptions every two seconds of real time. It skips reading them if the engine's counters
// show that nothing has happened.
//
// A history belongs to one incarnation of a resource, that is, to its life from creation to
// deletion. A resource that is created again, including by a reset, begins a new history. Samples
// are kept only in memory, so all histories also begin again after a restart or when a cluster gets
// a new owner.
//
// Threading: any thread may call the methods. Samples are recorded and responses are rendered on
// the worker (a shared thread pool).
// Ownership: the dependencies must outlive this object, and this object must outlive the engine's
// last reply.
// Failure: if the engine refuses to return the statistics, the events since the last sample appear
// at a later point of the chart.

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "admin/overview/resource_history_samples.h"
#include "admin/overview/stats_scan.h"
#include "admin/steps.h"
#include "engine/engine.h"
#include "env/executor.h"
#include "env/thread_pool.h"
#include "sluice/env/clock.h"
#include "sluice/env/mutex.h"

namespace sluice::admin {

inline constexpr Duration kHistorySpanDefault = absl::Minutes(5);

class ResourceHistory {
 public:
  struct Dependencies {
    engine::Engine* engine = nullptr;
    env::Executor* worker = nullptr;
    const env::Clock* real_clock = nullptr;
    const env::Clock* engine_clock = nullptr;  // Either `real_clock` or a virtual clock.
  };

  explicit ResourceHistory(const Dependencies& dependencies) : parts_(dependencies) {}
  ResourceHistory(const ResourceHistory&) = delete;
  ResourceHistory& operator=(const ResourceHistory&) = delete;

  /// Takes the first sample, and schedules another after each interval. The engine must be open.
  void Start();
  /// Takes a sample, unless the current interval already has one.
  void Sample();
  AsyncResponse Show(Steps& steps, std::string_view body);

 private:
  /// The sampling state for one kind of resource: either all queues or all subscriptions.
  struct Samples {
    SampleTable table;
    bool is_scanning = false;
    /// The engine's count of changes just before the last scan. The next scan is skipped if the
    /// count is still the same. If it is unset, the next scan is never skipped.
    std::optional<std::uint64_t> changes = std::nullopt;
  };

  /// Returns the tick and the clock times for a new sample, or nullopt if the current interval
  /// already has a sample.
  std::optional<SampleMoment> NextMoment();
  template <typename Row>
  void Scan(StatsScan<Row>& scan, Samples* samples, const SampleMoment& moment);
  ResourceChart ChartOf(const Samples& samples, core::Incarnation incarnation, Duration span);

  const Dependencies parts_;
  StatsScan<engine::NamedStats> queue_scan_{*parts_.engine, *parts_.worker};
  StatsScan<core::SubscriptionStats> subscription_scan_{*parts_.engine, *parts_.worker};
  /// Besides the annotated members, this mutex guards `queues_` and `subscriptions_`. They have no
  /// annotation because they are passed by address.
  env::Mutex mutex_;
  Samples queues_{SampleTable(parts_.real_clock->Now())};
  Samples subscriptions_{SampleTable(parts_.real_clock->Now())};
  /// The time of the first sample, on the monotonic clock (env::ClockReading::passed).
  std::optional<Duration> began_ ABSL_GUARDED_BY(mutex_);
  SampleTick tick_ ABSL_GUARDED_BY(mutex_) = -1;
  /// The timer is the last member, so that it stops before the other members are destroyed.
  env::ThreadPool timer_{env::ThreadPool::Options{.name = "timer"}};
};

}  // namespace sluice::admin
