// SPDX-License-Identifier: Apache-2.0
#pragma once

// The metrics of a work queue, in Prometheus' text format. Names, labels and buckets are those of
// the Go queue (docs/reference/workqueue.md).
//
// Threading: any thread; one lock. Failure: a name that is not in the table ends the process.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sluice/env/mutex.h"
#include "sluice/time.h"

namespace sluice::workqueue {

class Metrics {
 public:
  using Labels = std::vector<std::pair<std::string_view, std::string>>;

  /// `common` are labels of all series: service_name, revision_name, queue_name.
  explicit Metrics(const Labels& common);

  void Add(std::string_view counter, const Labels& labels = {});
  void Set(std::string_view gauge, double value, const Labels& labels = {});
  void Observe(std::string_view histogram, double value, const Labels& labels = {});
  void Observe(std::string_view histogram, Duration value, const Labels& labels = {}) {
    Observe(histogram, absl::ToDoubleSeconds(value), labels);
  }
  /// Removes all series of a gauge, so that those without a new value vanish.
  void Clear(std::string_view gauge);
  /// Of a gauge with the one label `label`: replaces the series whose label value begins with
  /// `prefix` by `values`, in one step.
  void Replace(std::string_view gauge, std::string_view label, std::string_view prefix,
               const std::map<std::string, double>& values);

  /// The value of a series; of a histogram the number of observations. 0 if it does not exist.
  [[nodiscard]] double Value(std::string_view name, const Labels& labels = {}) const;
  [[nodiscard]] std::string Text() const;

 private:
  using OwnedLabels = std::vector<std::pair<std::string, std::string>>;
  struct Series {
    double value = 0;  // of a histogram: the sum
    std::uint64_t count = 0;
    std::vector<std::uint64_t> buckets;  // not cumulative; one more than the bounds
  };
  Series& Find(std::string_view name, const Labels& labels) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  OwnedLabels common_;
  mutable env::Mutex mutex_;
  std::map<std::string_view, std::map<OwnedLabels, Series>> families_ ABSL_GUARDED_BY(mutex_);
};

/// The label priority_class: hundreds of the priority, such as "10xx" for 1000 to 1099.
[[nodiscard]] std::string PriorityClass(std::int64_t priority);

}  // namespace sluice::workqueue
