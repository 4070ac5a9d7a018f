// SPDX-License-Identifier: Apache-2.0
#include "telemetry/history.h"

#include <algorithm>
#include <string_view>

#include "base/value_text.h"
#include "sluice/env/clock.h"

namespace sluice::telemetry {

struct History::Series {
  std::string_view name;
  std::uint64_t (*count)(const engine::EngineMetrics&);
};

const std::array<History::Series, History::kSeriesCount>& History::AllSeries() {
  using M = engine::EngineMetrics;
  static constexpr std::array<Series, kSeriesCount> kAll = {{
      {"tasks_created", [](const M& m) { return m.tasks_created; }},
      {"attempts_succeeded", [](const M& m) { return m.attempts_succeeded; }},
      {"attempts_failed", [](const M& m) { return m.attempts_failed; }},
      {"tasks_gave_up",
       [](const M& m) {
         return m.tasks_ended[static_cast<std::size_t>(core::TaskEnd::kExhausted)];
       }},
      {"messages_published", [](const M& m) { return m.messages.published; }},
      {"messages_delivered", [](const M& m) { return m.messages.delivered; }},
      {"commands_refused", [](const M& m) { return m.load.commands_refused; }},
  }};
  return kAll;
}

void History::Start() {
  Sample();
  timer_.PostAfter(kHistoryInterval, [this] { Start(); });
}

void History::Sample() {
  const engine::EngineMetrics metrics = engine_.Metrics();
  Entry entry{clock_.Now(), {}};
  std::transform(AllSeries().begin(), AllSeries().end(), entry.counts.begin(),
                 [&metrics](const Series& series) { return series.count(metrics); });
  const env::MutexLock lock(mutex_);
  if (ring_.size() < kHistorySamplesMax) return ring_.push_back(entry);
  ring_[oldest_] = entry;
  oldest_ = (oldest_ + 1) % ring_.size();
}

responses::ServerHistory History::Read() const {
  const env::MutexLock lock(mutex_);
  const std::size_t intervals = ring_.empty() ? 0 : ring_.size() - 1;
  const std::size_t step = std::max<std::size_t>(
      1, (intervals + kHistoryPointsMax - 1) / kHistoryPointsMax);  // samples in a point
  const auto at = [this](std::size_t i) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    return &ring_[(oldest_ + i) % ring_.size()];
  };
  responses::ServerHistory history;
  history.step_seconds = absl::ToInt64Seconds(kHistoryInterval * step);
  if (!ring_.empty()) history.end_time = TimeText(at(intervals)->time);
  for (std::size_t s = 0; s < kSeriesCount; ++s) {
    auto& points = history.series[std::string(AllSeries()[s].name)];
    // Whole points only, which end with the newest sample.
    for (std::size_t i = intervals % step; i + step <= intervals; i += step) {
      points.push_back(at(i + step)->counts[s] - at(i)->counts[s]);
    }
  }
  return history;
}

}  // namespace sluice::telemetry
