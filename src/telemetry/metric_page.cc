// SPDX-License-Identifier: Apache-2.0
#include "telemetry/metric_page.h"

#include <vector>

#include "sluice/status.h"
#include "telemetry/metric_table.h"

namespace sluice::telemetry {
MetricPage::MetricPage() {
  for (const MetricDescription& metric : MetricTable()) samples_.emplace(metric.name, "");
}

std::string* MetricPage::Samples(std::string_view name) {
  const auto family = samples_.find(name);
  SLUICE_CHECK(family != samples_.end(), name);
  return &family->second;
}

void MetricPage::SetHistogram(std::string_view name, std::span<const std::int64_t> bounds_us,
                              std::span<const std::uint64_t> buckets, std::uint64_t sum_us,
                              const MetricLabels& labels) {
  const auto seconds = [](auto micros) { return static_cast<double>(micros) / 1e6; };
  std::vector<double> bounds;
  bounds.reserve(bounds_us.size());
  for (const std::int64_t bound : bounds_us) bounds.push_back(seconds(bound));
  AppendMetricHistogram(Samples(name), name, labels, bounds, buckets, seconds(sum_us));
}

std::string MetricPage::Text() const {
  std::string text;
  for (const MetricDescription& metric : MetricTable()) {
    const std::string& samples = samples_.at(metric.name);
    if (samples.empty()) continue;
    AppendMetricHeader(&text, metric.name, metric.type, metric.help);
    text += samples;
  }
  return text;
}

}  // namespace sluice::telemetry
