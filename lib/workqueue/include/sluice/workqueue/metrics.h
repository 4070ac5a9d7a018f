// SPDX-License-Identifier: Apache-2.0
#pragma once

// Collects the metrics of a work queue and writes them in Prometheus' text format. The names,
// labels and buckets are the same as in Chainguard's Go work queue, and docs/clients/workqueue.md
// lists the metrics.
//
// Threading: any thread may use the metrics. One lock protects them all.
// Failure: passing a name that is not one of the work queue's metrics ends the process.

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

  /// `common` has the labels that every series gets, normally service_name, revision_name and
  /// queue_name.
  explicit Metrics(const Labels& common);

  void Add(std::string_view counter, const Labels& labels = {});
  void Set(std::string_view gauge, double value, const Labels& labels = {});
  void Observe(std::string_view histogram, double value, const Labels& labels = {});
  void Observe(std::string_view histogram, Duration value, const Labels& labels = {}) {
    Observe(histogram, absl::ToDoubleSeconds(value), labels);
  }
  /// Removes all series of a gauge, so that a series disappears unless it is set again.
  void Clear(std::string_view gauge);
  /// Atomically replaces some series of a gauge whose only label is `label`. It removes every
  /// series whose label value begins with `prefix`, and then sets one series for each entry of
  /// `values`.
  void Replace(std::string_view gauge, std::string_view label, std::string_view prefix,
               const std::map<std::string, double>& values);

  /// Returns the value of a series, or 0 if the series does not exist. For a histogram, it returns
  /// the number of observations.
  [[nodiscard]] double Value(std::string_view name, const Labels& labels = {}) const;
  [[nodiscard]] std::string Text() const;

 private:
  using OwnedLabels = std::vector<std::pair<std::string, std::string>>;
  struct Series {
    double value = 0;  // for a histogram, the sum of the observations
    std::uint64_t count = 0;
    std::vector<std::uint64_t> buckets;  // not cumulative; there is one more bucket than bounds
  };
  Series& Find(std::string_view name, const Labels& labels) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  OwnedLabels common_;
  mutable env::Mutex mutex_;
  std::map<std::string_view, std::map<OwnedLabels, Series>> families_ ABSL_GUARDED_BY(mutex_);
};

/// Returns the value of the label priority_class, which groups priorities by hundreds. For example,
/// priorities 1000 to 1099 give "10xx".
[[nodiscard]] std::string PriorityClass(std::int64_t priority);

}  // namespace sluice::workqueue
