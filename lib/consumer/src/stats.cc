// SPDX-License-Identifier: Apache-2.0
#include "stats.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>

namespace sluice::consumer {
namespace {

constexpr std::array<std::string_view, HandlerStats::kSettledKinds> kSettledNames = {
    "acknowledged", "returned", "delayed", "dropped", "dead_lettered"};
constexpr std::array<std::string_view, HandlerStats::kProblems> kProblemNames = {
    "exception",          "error",         "undecodable",       "timeout",      "reply_failed",
    "dead_letter_failed", "delay_refused", "settlement_failed", "lease_expired"};

void Head(std::string* out, std::string_view name, std::string_view type, std::string_view help) {
  fmt::format_to(std::back_inserter(*out), "# HELP {0} {2}\n# TYPE {0} {1}\n", name, type, help);
}

template <std::size_t N>
void Family(std::string* out, std::string_view name, std::string_view label,
            const std::array<std::string_view, N>& values, const std::vector<NamedStats>& handlers,
            std::array<HandlerStats::Counter, N> HandlerStats::* counters) {
  for (const NamedStats& each : handlers) {
    for (std::size_t i = 0; i < N; ++i) {
      fmt::format_to(std::back_inserter(*out), "{}{{subscription=\"{}\",{}=\"{}\"}} {}\n", name,
                     each.subscription, label, values[i], (each.stats->*counters)[i].load());
    }
  }
}

void Gauge(std::string* out, std::string_view name, std::string_view help,
           const std::vector<NamedStats>& handlers,
           std::atomic<std::int64_t> HandlerStats::* gauge) {
  Head(out, name, "gauge", help);
  for (const NamedStats& each : handlers) {
    fmt::format_to(std::back_inserter(*out), "{}{{subscription=\"{}\"}} {}\n", name,
                   each.subscription, (each.stats->*gauge).load());
  }
}

void Durations(std::string* out, const std::vector<NamedStats>& handlers) {
  constexpr std::string_view kName = "sluice_consumer_handler_seconds";
  Head(out, kName, "histogram", "Duration of the calls of a handler");
  const auto at = std::back_inserter(*out);
  for (const NamedStats& each : handlers) {
    const Histogram& histogram = each.stats->duration;
    std::uint64_t count = 0;
    for (std::size_t i = 0; i < Histogram::kBounds.size(); ++i) {
      count += histogram.count(i);
      fmt::format_to(at, "{}_bucket{{subscription=\"{}\",le=\"{}\"}} {}\n", kName,
                     each.subscription, Histogram::kBounds[i], count);
    }
    count += histogram.count(Histogram::kBounds.size());
    fmt::format_to(at,
                   "{0}_bucket{{subscription=\"{1}\",le=\"+Inf\"}} {2}\n"
                   "{0}_sum{{subscription=\"{1}\"}} {3}\n{0}_count{{subscription=\"{1}\"}} {2}\n",
                   kName, each.subscription, count, histogram.sum());
  }
}

}  // namespace

void Histogram::Add(Duration duration) {
  const double seconds = absl::ToDoubleSeconds(duration);
  const auto bucket = std::lower_bound(kBounds.begin(), kBounds.end(), seconds) - kBounds.begin();
  counts_[bucket].fetch_add(1, std::memory_order_relaxed);
  nanoseconds_.fetch_add(absl::ToInt64Nanoseconds(duration), std::memory_order_relaxed);
}

std::string MetricsText(const std::vector<NamedStats>& handlers) {
  std::string out;
  Head(&out, "sluice_consumer_messages_total", "counter", "Messages, by how they were settled");
  Family(&out, "sluice_consumer_messages_total", "outcome", kSettledNames, handlers,
         &HandlerStats::settled);
  Head(&out, "sluice_consumer_problems_total", "counter", "What went wrong with messages");
  Family(&out, "sluice_consumer_problems_total", "problem", kProblemNames, handlers,
         &HandlerStats::problems);
  Gauge(&out, "sluice_consumer_running", "Calls of the handler under way", handlers,
        &HandlerStats::running);
  Gauge(&out, "sluice_consumer_waiting", "Messages that wait for a worker", handlers,
        &HandlerStats::waiting);
  Durations(&out, handlers);
  return out;
}

}  // namespace sluice::consumer
