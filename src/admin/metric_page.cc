// SPDX-License-Identifier: Apache-2.0
#include "admin/metric_page.h"

#include <cmath>
#include <iterator>

#include "admin/metric_table.h"
#include "sluice/status.h"

namespace sluice::admin {
namespace {

constexpr double kMicrosPerSecond = 1e6;

std::string_view TypeName(MetricDescription::Type type) {
  switch (type) {
    case MetricDescription::Type::kCounter:
      return "counter";
    case MetricDescription::Type::kGauge:
      return "gauge";
    case MetricDescription::Type::kHistogram:
      return "histogram";
  }
  return "untyped";
}

std::string NumberText(double value) {
  if (std::isnan(value)) return "NaN";
  if (std::isinf(value)) return value > 0 ? "+Inf" : "-Inf";
  return fmt::format("{}", value);
}

std::string Escaped(std::string_view value) {
  std::string out;
  for (const char c : value) {
    if (c == '\n') {
      out += "\\n";
      continue;
    }
    if (c == '\\' || c == '"') out += '\\';
    out += c;
  }
  return out;
}

}  // namespace

MetricPage::MetricPage() {
  for (const MetricDescription& metric : MetricTable()) samples_.emplace(metric.name, "");
}

void MetricPage::Add(std::string_view name, std::string_view suffix, const MetricLabels& labels,
                     double value) {
  const auto family = samples_.find(name);
  SLUICE_CHECK(family != samples_.end(), name);
  std::string& text = family->second;
  text.append(name).append(suffix);
  char separator = '{';
  for (const auto& [label, of] : labels) {
    fmt::format_to(std::back_inserter(text), "{}{}=\"{}\"", separator, label, Escaped(of));
    separator = ',';
  }
  if (!labels.empty()) text += '}';
  fmt::format_to(std::back_inserter(text), " {}\n", NumberText(value));
}

void MetricPage::SetHistogram(std::string_view name, std::span<const std::int64_t> bounds_us,
                              std::span<const std::uint64_t> buckets, std::uint64_t sum_us,
                              const MetricLabels& labels) {
  std::uint64_t cumulative = 0;
  MetricLabels with_bound = labels;
  with_bound.emplace_back("le", "");
  for (std::size_t i = 0; i < buckets.size(); ++i) {
    cumulative += buckets[i];
    with_bound.back().second =
        i < bounds_us.size() ? NumberText(static_cast<double>(bounds_us[i]) / kMicrosPerSecond)
                             : "+Inf";
    Add(name, "_bucket", with_bound, static_cast<double>(cumulative));
  }
  Add(name, "_sum", labels, static_cast<double>(sum_us) / kMicrosPerSecond);
  Add(name, "_count", labels, static_cast<double>(cumulative));
}

std::string MetricPage::Text() const {
  std::string text;
  for (const MetricDescription& metric : MetricTable()) {
    const std::string& samples = samples_.at(metric.name);
    if (samples.empty()) continue;
    fmt::format_to(std::back_inserter(text), "# HELP {0} {1}\n# TYPE {0} {2}\n", metric.name,
                   metric.help, TypeName(metric.type));
    text += samples;
  }
  return text;
}

}  // namespace sluice::admin
