// SPDX-License-Identifier: Apache-2.0
#pragma once

// Groups the samples of a scrape by family, in the order of MetricTable.
//
// Threading: one thread. Failure: a name that is not in the table ends the process.

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>

#include "base/metrics_text.h"

namespace sluice::telemetry {

/// Collects values for the names in MetricTable.
class MetricPage {
 public:
  MetricPage();

  template <class Number>
  void Set(std::string_view name, Number value, const MetricLabels& labels = {}) {
    AppendMetricSample(Samples(name), name, labels, static_cast<double>(value));
  }
  /// `buckets` has one more than `bounds_us`; they are not cumulative.
  void SetHistogram(std::string_view name, std::span<const std::int64_t> bounds_us,
                    std::span<const std::uint64_t> buckets, std::uint64_t sum_us,
                    const MetricLabels& labels);

  /// Families without a value are left out.
  [[nodiscard]] std::string Text() const;

 private:
  std::string* Samples(std::string_view name);

  std::map<std::string_view, std::string> samples_;  // by family
};

}  // namespace sluice::telemetry
