// SPDX-License-Identifier: Apache-2.0
#pragma once

// POST /admin/v1/history: the activity of one queue or subscription in the last hours, for charts.
// Reads the statistics of all of them every two seconds of real time, unless the engine's counters
// show that nothing has happened.
//
// A history belongs to an incarnation, so a resource that is created again, also by a reset, begins
// a new one. Nothing is stored: a restart or a new owner of a cluster begins new ones, too.
//
// Threading: any thread; samples are recorded and responses rendered on the worker. Ownership: the
// dependencies outlive this, and this outlives the engine's last reply. Failure: if the engine
// refuses a scan, a later step has its counts.

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "admin/json_response.h"
#include "admin/resource_history_samples.h"
#include "admin/stats_scan.h"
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
    const env::Clock* engine_clock = nullptr;  // the same, or a virtual one
  };

  explicit ResourceHistory(const Dependencies& dependencies) : parts_(dependencies) {}
  ResourceHistory(const ResourceHistory&) = delete;
  ResourceHistory& operator=(const ResourceHistory&) = delete;

  /// Takes the first sample, and another one after each interval. The engine must be open.
  void Start();
  /// Does nothing if the current interval has its sample.
  void Sample();
  void Show(std::string_view body, const Respond& respond);

 private:
  /// Of the queues or of the subscriptions.
  struct Samples {
    SampleTable table;
    bool is_scanning = false;
    /// The engine's count of changes before the last scan. None: scan in any case.
    std::optional<std::uint64_t> changes = std::nullopt;
  };

  /// Nothing if the interval already has one.
  std::optional<SampleMoment> NextMoment();
  template <typename Row>
  void Scan(StatsScan<Row>& scan, Samples* samples, const SampleMoment& moment);
  ResourceChart ChartOf(const Samples& samples, core::Incarnation incarnation, Duration span);
  void ShowQueue(const QueueName& name, Duration span, const Respond& respond);
  void ShowSubscription(const SubscriptionName& name, Duration span, const Respond& respond);

  const Dependencies parts_;
  StatsScan<engine::NamedStats> queue_scan_{*parts_.engine, *parts_.worker};
  StatsScan<core::SubscriptionStats> subscription_scan_{*parts_.engine, *parts_.worker};
  env::Mutex mutex_;  // also guards the two Samples, which are passed by address
  Samples queues_{SampleTable(parts_.real_clock->Now())};
  Samples subscriptions_{SampleTable(parts_.real_clock->Now())};
  std::optional<Duration> began_ ABSL_GUARDED_BY(mutex_);  // as ClockReading::passed
  SampleTick tick_ ABSL_GUARDED_BY(mutex_) = -1;
  env::ThreadPool timer_{env::ThreadPool::Options{.name = "timer"}};  // last, so it stops first
};

}  // namespace sluice::admin
