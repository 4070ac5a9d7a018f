// SPDX-License-Identifier: Apache-2.0
#include "stats.h"

#include <algorithm>

namespace sluice::consumer {
namespace {

constexpr std::array<std::string_view, HandlerStats::kSettledKinds> kSettledNames = {
    "acknowledged", "returned", "delayed", "dropped", "dead_lettered"};
constexpr std::array<std::string_view, HandlerStats::kProblems> kProblemNames = {
    "exception",          "error",         "undecodable",       "timeout",      "reply_failed",
    "dead_letter_failed", "delay_refused", "settlement_failed", "lease_expired"};

template <std::size_t N>
void AppendCounters(std::string* out, std::string_view name, std::string_view help,
                    std::string_view label, const std::array<std::string_view, N>& values,
                    const std::vector<NamedStats>& handlers,
                    std::array<HandlerStats::Counter, N> HandlerStats::* counters) {
  AppendMetricHeader(out, name, MetricType::kCounter, help);
  for (const NamedStats& each : handlers) {
    for (std::size_t i = 0; i < N; ++i) {
      AppendMetricSample(out, name,
                         {{"subscription", each.subscription}, {label, std::string(values[i])}},
                         static_cast<double>((each.stats->*counters)[i].load()));
    }
  }
}

void AppendGauge(std::string* out, std::string_view name, std::string_view help,
                 const std::vector<NamedStats>& handlers,
                 std::atomic<std::int64_t> HandlerStats::* gauge) {
  AppendMetricHeader(out, name, MetricType::kGauge, help);
  for (const NamedStats& each : handlers) {
    AppendMetricSample(out, name, {{"subscription", each.subscription}},
                       static_cast<double>((each.stats->*gauge).load()));
  }
}

}  // namespace

void Histogram::Add(Duration duration) {
  const double seconds = absl::ToDoubleSeconds(duration);
  const auto bucket = std::lower_bound(kBounds.begin(), kBounds.end(), seconds) - kBounds.begin();
  counts_[bucket].fetch_add(1, std::memory_order_relaxed);
  nanoseconds_.fetch_add(absl::ToInt64Nanoseconds(duration), std::memory_order_relaxed);
}

void Histogram::AppendTo(std::string* out, std::string_view name,
                         const MetricLabels& labels) const {
  const std::vector<std::uint64_t> counts(counts_.begin(), counts_.end());
  AppendMetricHistogram(out, name, labels, kBounds, counts,
                        absl::ToDoubleSeconds(absl::Nanoseconds(nanoseconds_.load())));
}

std::string MetricsText(const std::vector<NamedStats>& handlers) {
  std::string out;
  AppendCounters(&out, "sluice_consumer_messages_total", "Settled messages, by outcome", "outcome",
                 kSettledNames, handlers, &HandlerStats::settled);
  AppendCounters(&out, "sluice_consumer_problems_total", "Problems with messages, by kind",
                 "problem", kProblemNames, handlers, &HandlerStats::problems);
  AppendGauge(&out, "sluice_consumer_running", "Handler calls in progress", handlers,
              &HandlerStats::running);
  AppendGauge(&out, "sluice_consumer_waiting", "Messages waiting for a worker", handlers,
              &HandlerStats::waiting);
  constexpr std::string_view kDuration = "sluice_consumer_handler_seconds";
  AppendMetricHeader(&out, kDuration, MetricType::kHistogram, "Duration of handler calls");
  for (const NamedStats& each : handlers) {
    each.stats->duration.AppendTo(&out, kDuration, {{"subscription", each.subscription}});
  }
  return out;
}

}  // namespace sluice::consumer
