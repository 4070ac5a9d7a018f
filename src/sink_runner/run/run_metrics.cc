// SPDX-License-Identifier: Apache-2.0
#include "sink_runner/run/run_metrics.h"

#include <fmt/format.h>

#include <string_view>

#include "base/metrics_text.h"
#include "sink_runner/run/progress.h"

namespace sluice::sink_runner {

void RunMetrics::Observe(SteadyTime now) {
  const ProgressStats run = ReadProgress(*stats_, *metrics_);
  const std::int64_t finished = run.tasks + run.existing + run.failed;
  const bool has_work = run.creating > 0 || run.held >= kStalledHeldRecords || run.is_source_down;
  if (std::exchange(finished_, finished) != finished || !has_work) stalled_since_ = now;
  stalled_seconds_ = std::chrono::floor<std::chrono::seconds>(now - stalled_since_).count();
}

std::string RunMetrics::Text() const {
  const ProgressStats run = ReadProgress(*stats_, *metrics_);
  std::string text;
  const auto add = [&](std::string_view name, auto value, std::string_view help) {
    const bool is_counter = name.ends_with("_total");
    AppendMetricHeader(&text, name, is_counter ? MetricType::kCounter : MetricType::kGauge, help);
    AppendMetricSample(&text, name, {{"queue", queue_}}, static_cast<double>(value));
  };
  add("sluice_sink_records_total", run.records, "Records that were read.");
  add("sluice_sink_tasks_created_total", run.tasks, "Tasks that were created.");
  add("sluice_sink_tasks_existing_total", run.existing, "Tasks that already existed.");
  add("sluice_sink_records_failed_total", run.failed, "Records that went to on-failure.");
  add("sluice_sink_failed_attempts_total", run.failed_attempts, "Calls of CreateTask that failed.");
  add("sluice_sink_records_in_progress", run.creating, "Records whose tasks are being created.");
  add("sluice_sink_records_held", run.held, "Failed records that stay in their source for now.");
  add("sluice_sink_stalled_seconds", stalled_seconds_.load(),
      "For how long the sink has had work without making progress.");
  return text;
}

std::string RunMetrics::Problem() const {
  const std::int64_t seconds = stalled_seconds_;
  if (seconds < kUnhealthyStall.count()) return "";
  const ProgressStats run = ReadProgress(*stats_, *metrics_);
  std::string_view cause = "failed records are held";
  if (run.creating > 0) cause = "the service does not accept tasks";
  if (run.is_source_down) cause = "the table cannot be read";
  return fmt::format("no progress for {} s: {}; see the log", seconds, cause);
}

}  // namespace sluice::sink_runner
