// SPDX-License-Identifier: Apache-2.0
#pragma once

// Writes Prometheus' text exposition format. Numbers have the shortest form that parses as the same
// value, as in Prometheus' own clients: `le="0.1"`.
//
// Pure functions; any thread.

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace sluice {

enum class MetricType : std::uint8_t { kCounter, kGauge, kHistogram };

using MetricLabels = std::vector<std::pair<std::string_view, std::string>>;

/// The HELP and TYPE lines of a family.
void AppendMetricHeader(std::string* out, std::string_view name, MetricType type,
                        std::string_view help);

/// Escapes the values of the labels.
void AppendMetricSample(std::string* out, std::string_view name, const MetricLabels& labels,
                        double value);

/// `counts` is not cumulative, and has one more element than `upper_bounds`, for `+Inf`.
void AppendMetricHistogram(std::string* out, std::string_view name, const MetricLabels& labels,
                           std::span<const double> upper_bounds,
                           std::span<const std::uint64_t> counts, double sum);

}  // namespace sluice
