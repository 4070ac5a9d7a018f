// SPDX-License-Identifier: Apache-2.0
#pragma once

// The names and descriptions of all metrics. MetricPage accepts only names from this table, and
// docs/reference/server-metrics.md is generated from it.
//
// Constant data; any thread.

#include <string_view>
#include <vector>

#include "base/metrics_text.h"

namespace sluice::telemetry {

struct MetricDescription {
  std::string_view name;
  MetricType type;
  std::string_view unit;    // "tasks", "bytes", "seconds"
  std::string_view labels;  // "queue", or "service, method"; empty: none
  std::string_view help;
};

[[nodiscard]] const std::vector<MetricDescription>& MetricTable();

}  // namespace sluice::telemetry
