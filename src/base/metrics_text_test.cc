// SPDX-License-Identifier: Apache-2.0
#include "base/metrics_text.h"

#include <array>
#include <cstdint>
#include <limits>
#include <string>

#include "gtest/gtest.h"

namespace sluice {
namespace {

TEST(MetricsText, LabelValuesAreEscaped) {
  std::string text;
  AppendMetricHeader(&text, "m", MetricType::kGauge, "Help.");
  AppendMetricSample(&text, "m", {{"a", "x\"\\\n"}, {"b", ""}}, 1'000'000'000'000);
  AppendMetricSample(&text, "m", {}, -std::numeric_limits<double>::infinity());
  EXPECT_EQ(text, R"(# HELP m Help.
# TYPE m gauge
m{a="x\"\\\n",b=""} 1000000000000
m -Inf
)");
}

TEST(MetricsText, HistogramBucketsAreCumulative) {
  std::string text;
  AppendMetricHistogram(&text, "h", {{"q", "a"}}, std::array{0.1, 2.0},
                        std::array<std::uint64_t, 3>{1, 0, 4}, 12.5);
  EXPECT_EQ(text, R"(h_bucket{q="a",le="0.1"} 1
h_bucket{q="a",le="2"} 1
h_bucket{q="a",le="+Inf"} 5
h_sum{q="a"} 12.5
h_count{q="a"} 5
)");
}

}  // namespace
}  // namespace sluice
