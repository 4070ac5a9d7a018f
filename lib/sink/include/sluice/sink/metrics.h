// SPDX-License-Identifier: Apache-2.0
#pragma once

// The counters and gauges of a sink, and the registry from which the host (the program that runs
// the sink) reads them. A metric is identified by its exact name, whose parts are separated by dots
// (see docs/clients/flink.md). Counters never decrease and are never removed, so a second request
// for a name returns the same counter.
//
// Threading: any thread may use these classes. A gauge function runs on the thread that samples it.

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"

namespace sluice::sink {

/// A monotonically increasing count.
class Counter {
 public:
  void Add(std::int64_t amount = 1) { value_.fetch_add(amount, std::memory_order_relaxed); }
  [[nodiscard]] std::int64_t value() const { return value_.load(std::memory_order_relaxed); }

 private:
  std::atomic<std::int64_t> value_{0};
};

/// Registers metrics under a common prefix. Implement this to export them to the metrics of a host.
class MetricGroup {
 public:
  /// A function that returns the current value of a gauge. Gauges stay registered after their
  /// writer is destroyed, so the function must own the data that it reads, or that data must
  /// outlive the function.
  using Gauge = absl::AnyInvocable<std::int64_t()>;

  virtual ~MetricGroup() = default;
  /// Returns the counter `name`, and creates it on first use. The reference stays valid as long as
  /// the registry exists.
  [[nodiscard]] virtual Counter& GetCounter(std::string_view name) = 0;
  /// Registers a gauge, replacing any earlier gauge of the same name.
  virtual void SetGauge(std::string_view name, Gauge gauge) = 0;
  /// Returns a group that prefixes its names with `name` and a dot.
  [[nodiscard]] virtual std::shared_ptr<MetricGroup> Group(std::string_view name) = 0;
};

/// A ready-made MetricGroup that keeps all metrics in memory under their full names. The groups
/// that it returns must not outlive it.
class MetricRegistry : public MetricGroup {
 public:
  [[nodiscard]] Counter& GetCounter(std::string_view name) override;
  void SetGauge(std::string_view name, Gauge gauge) override;
  [[nodiscard]] std::shared_ptr<MetricGroup> Group(std::string_view name) override;

  /// Returns the value of the counter or gauge `name`, or nullopt if none is registered.
  [[nodiscard]] std::optional<std::int64_t> Sample(std::string_view name);
  /// Returns the name and value of every metric, sorted by name.
  [[nodiscard]] std::vector<std::pair<std::string, std::int64_t>> SampleAll();

 private:
  // This mutex is recursive, unlike env::Mutex, because gauges run while it is held and a user's
  // gauge may read other metrics.
  std::recursive_mutex mutex_;  // tidy: allow(plain-mutex) recursive
  std::map<std::string, std::unique_ptr<Counter>, std::less<>> counters_;
  std::map<std::string, Gauge, std::less<>> gauges_;
};

}  // namespace sluice::sink
