// SPDX-License-Identifier: Apache-2.0
#include "base/metrics_text.h"

#include <cmath>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "fmt/format.h"

namespace sluice {
namespace {

std::string MetricNumber(double value) {
  if (std::isnan(value)) return "NaN";
  if (std::isinf(value)) return value > 0 ? "+Inf" : "-Inf";
  return fmt::format("{}", value);
}

std::string_view MetricTypeName(MetricType type) {
  switch (type) {
    case MetricType::kCounter:
      return "counter";
    case MetricType::kGauge:
      return "gauge";
    case MetricType::kHistogram:
      return "histogram";
  }
  return "untyped";
}

}  // namespace

void AppendMetricHeader(std::string* out, std::string_view name, MetricType type,
                        std::string_view help) {
  *out += fmt::format("# HELP {0} {1}\n# TYPE {0} {2}\n", name, help, MetricTypeName(type));
}

void AppendMetricSample(std::string* out, std::string_view name, const MetricLabels& labels,
                        double value) {
  *out += name;
  char separator = '{';
  for (const auto& [label, text] : labels) {
    *out += fmt::format("{}{}=\"{}\"", std::exchange(separator, ','), label,
                        absl::StrReplaceAll(text, {{"\\", "\\\\"}, {"\"", "\\\""}, {"\n", "\\n"}}));
  }
  absl::StrAppend(out, labels.empty() ? " " : "} ", MetricNumber(value), "\n");
}

void AppendMetricHistogram(std::string* out, std::string_view name, const MetricLabels& labels,
                           std::span<const double> upper_bounds,
                           std::span<const std::uint64_t> counts, double sum) {
  const std::string bucket_name = fmt::format("{}_bucket", name);
  MetricLabels bucket_labels = labels;
  std::string& bound = bucket_labels.emplace_back("le", "").second;
  std::uint64_t cumulative = 0;
  for (std::size_t i = 0; i < counts.size(); ++i) {
    cumulative += counts[i];
    bound = i < upper_bounds.size() ? MetricNumber(upper_bounds[i]) : "+Inf";
    AppendMetricSample(out, bucket_name, bucket_labels, static_cast<double>(cumulative));
  }
  AppendMetricSample(out, fmt::format("{}_sum", name), labels, sum);
  AppendMetricSample(out, fmt::format("{}_count", name), labels, static_cast<double>(cumulative));
}

}  // namespace sluice
