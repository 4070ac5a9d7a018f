// SPDX-License-Identifier: Apache-2.0
#pragma once

// The counters and gauges of a sink, and the registry from which a host reads them. The names are
// exact and dotted (docs/reference). Counters never decrease and are never removed: a second
// request for a name returns the same counter.
//
// Threading: any thread. Gauge functions run on the thread that samples them.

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
  /// Returns the current value. It must own or outlive what it reads, since gauges stay registered
  /// after their writer is destroyed.
  using Gauge = absl::AnyInvocable<std::int64_t()>;

  virtual ~MetricGroup() = default;
  /// Returns the counter `name`, created on first use. Valid as long as the registry.
  [[nodiscard]] virtual Counter& GetCounter(std::string_view name) = 0;
  /// Replaces an earlier gauge of the same name.
  virtual void SetGauge(std::string_view name, Gauge gauge) = 0;
  /// Returns a group that prefixes its names with `name` and a dot.
  [[nodiscard]] virtual std::shared_ptr<MetricGroup> Group(std::string_view name) = 0;
};

/// Keeps all metrics in memory under their full names. Groups must not outlive it.
class MetricRegistry : public MetricGroup {
 public:
  [[nodiscard]] Counter& GetCounter(std::string_view name) override;
  void SetGauge(std::string_view name, Gauge gauge) override;
  [[nodiscard]] std::shared_ptr<MetricGroup> Group(std::string_view name) override;

  /// The value of a counter or gauge, if one of that name is registered.
  [[nodiscard]] std::optional<std::int64_t> Sample(std::string_view name);
  /// All metrics, sorted by name.
  [[nodiscard]] std::vector<std::pair<std::string, std::int64_t>> SampleAll();

 private:
  // Recursive, unlike env::Mutex: gauges run under it, and a user's gauge may read other metrics.
  std::recursive_mutex mutex_;  // tidy: allow(plain-mutex) recursive
  std::map<std::string, std::unique_ptr<Counter>, std::less<>> counters_;
  std::map<std::string, Gauge, std::less<>> gauges_;
};

}  // namespace sluice::sink
