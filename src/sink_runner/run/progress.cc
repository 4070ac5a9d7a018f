// SPDX-License-Identifier: Apache-2.0
#include "sink_runner/run/progress.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <map>
#include <string_view>
#include <utility>
#include <vector>

#include "base/counted.h"
#include "base/printable.h"
#include "sink_runner/run/create_results.h"

namespace sluice::sink_runner {
namespace {

constexpr std::string_view kDestination = ".destination.";
constexpr auto kProgressInterval = std::chrono::seconds(10);
constexpr auto kIdleProgressInterval = std::chrono::minutes(10);

double Seconds(SteadyTime::duration span) { return std::chrono::duration<double>(span).count(); }

/// Two digits for slow runs, whole numbers for others.
std::string RateText(double rate) {
  return rate < 10 ? fmt::format("{:.2g}", rate) : fmt::format("{:.0f}", rate);
}

std::string TimeLeftText(double seconds) {
  if (seconds < 100) return fmt::format("{:.0f} s left", std::max(seconds, 1.0));
  if (seconds < 6000) return fmt::format("{:.0f} min left", seconds / 60);
  return fmt::format("{:.1f} h left", seconds / 3600);
}

/// One part of a progress line.
struct Figure {
  /// From the least to the most important.
  enum class Rank : unsigned char { kDetail, kInput, kRate, kEstimate, kResult, kProblem };

  Rank rank = Rank::kDetail;
  std::string text;
};

std::vector<Figure> FiguresOf(const ProgressStats& stats) {
  using enum Figure::Rank;
  std::vector<Figure> figures;
  if (stats.percent_done) {
    figures.push_back({kEstimate, fmt::format("{}% done", *stats.percent_done)});
  }
  if (stats.seconds_left) figures.push_back({kEstimate, TimeLeftText(*stats.seconds_left)});
  figures.push_back({kInput, Counted(stats.records, "record")});
  const auto add = [&figures](Figure::Rank rank, auto count, std::string_view what) {
    if (count > 0) figures.push_back({rank, fmt::format("{} {}", count, what)});
  };
  add(kInput, stats.blank_lines, stats.blank_lines == 1 ? "blank line" : "blank lines");
  add(kInput, stats.tombstones, stats.tombstones == 1 ? "tombstone" : "tombstones");
  add(kInput, stats.duplicates, stats.duplicates == 1 ? "duplicate message" : "duplicate messages");
  add(kProblem, stats.expired_dropped, "expired and dropped");
  add(kProblem, stats.expired_assumed, "expired and assumed committed");
  add(kProblem, stats.expired_created, "expired and created anyway");
  add(kProblem, stats.failed, "failed permanently");
  add(kProblem, stats.held, "held");
  add(kResult, stats.existing,
      stats.existing == 1 ? "task already existed" : "tasks already existed");
  figures.push_back({kResult, Counted(stats.tasks, "task") + " created"});
  figures.push_back({kRate, RateText(stats.records_per_second) + " records/s"});
  figures.push_back({stats.failed_attempts > 0 ? kProblem : kDetail,
                     Counted(stats.failed_attempts, "failed attempt")});
  if (stats.checkpoint_age_seconds) {
    figures.push_back(
        {kDetail, fmt::format("checkpoint {:.1f} s old", *stats.checkpoint_age_seconds)});
  }
  return figures;
}

std::string Joined(const std::vector<Figure>& figures) {
  std::string text;
  for (const Figure& figure : figures) text.append(text.empty() ? "" : ", ").append(figure.text);
  return text;
}

}  // namespace

ProgressStats ReadProgress(const RunStats& stats, sink::MetricRegistry& metrics) {
  ProgressStats shown;
  shown.records = stats.records;
  shown.blank_lines = stats.blank_lines;
  shown.tombstones = stats.tombstones;
  shown.duplicates = stats.duplicates;
  const auto sample = [&metrics](std::string_view name) {
    return metrics.Sample(name).value_or(0);
  };
  shown.expired_dropped = sample("committer.expiredEnvelopesDropped");
  shown.expired_assumed = sample("committer.expiredEnvelopesAssumedCommitted");
  shown.expired_created = sample("committer.expiredEnvelopeCreatesAuthorized");
  shown.failed =
      sample("writer.numRecordsSendErrors") + static_cast<std::int64_t>(stats.bad_records);
  shown.held = sample(kRecordsHeld);
  shown.existing = sample("committer.tasksDeduplicated") + sample("writer.tasksDeduplicated");
  shown.tasks = sample(kTasksCreated);
  for (const auto& [name, value] : metrics.SampleAll()) {
    if (name.find("errorClass.") != std::string::npos) shown.failed_attempts += value;
  }
  shown.creating = std::max(sample(kRecordsCreating),
                            sample("writer.inFlightTasks") + sample("writer.parkedTasks"));
  shown.is_source_down = sample(kSourceDown) != 0;
  return shown;
}

std::string ProgressText(const ProgressStats& stats) { return Joined(FiguresOf(stats)); }

std::string ProgressText(const ProgressStats& stats, std::size_t columns) {
  std::vector<Figure> figures = FiguresOf(stats);
  while (figures.size() > 1 && Joined(figures).size() > columns) {
    // Searches backwards, so that of equally important figures the last one goes first.
    const auto least =
        std::ranges::min_element(figures.rbegin(), figures.rend(), {}, &Figure::rank);
    figures.erase(std::next(least).base());
  }
  return Joined(figures);
}

std::string QueuesText(sink::MetricRegistry& metrics) {
  struct Counts {
    std::int64_t sends = 0;
    std::int64_t errors = 0;
  };
  // Of the writer or of the committer, whichever creates the tasks.
  std::map<std::string, Counts> queues;
  for (const auto& [name, value] : metrics.SampleAll()) {
    const std::size_t begin = name.find(kDestination);
    const std::size_t end = name.rfind('.');
    if (begin == std::string::npos) continue;
    const std::size_t path = begin + kDestination.size();
    Counts& counts = queues[name.substr(path, end - path)];
    (name.ends_with(".sendErrors") ? counts.errors : counts.sends) += value;
  }
  std::string text;
  for (const auto& [queue, counts] : queues) {
    text += fmt::format("{}: {} sent, {} failed permanently\n", Printable(queue),
                        Counted(counts.sends, "task"), counts.errors);
  }
  return text;
}

std::string Progress::Line(const RunStats& stats, SteadyTime now, bool is_last) {
  return ProgressText(Measure(stats, now, is_last));
}

std::string Progress::LiveLine(const RunStats& stats, SteadyTime now, std::size_t columns) {
  ProgressStats shown = Measure(stats, now, /*is_last=*/false);
  const auto finished = static_cast<std::uint64_t>(shown.tasks + shown.existing + shown.failed);
  if (shown.records == 0) resumed_ = {now, finished};
  const auto total = static_cast<double>(stats.total_bytes);
  const auto resumed = static_cast<double>(stats.resumed_bytes);
  const auto read = static_cast<double>(stats.read_bytes);
  // The total of a file that has grown is unknown too.
  if (shown.records == 0 || total == 0 || read > total) return ProgressText(shown, columns);

  // With exactly-once delivery, reading is far ahead of the tasks, so only finished records count.
  const Sample start = resumed_.value_or(*began_);
  const double done = (read - resumed) *
                      static_cast<double>(std::min(finished - start.records, shown.records)) /
                      static_cast<double>(shown.records);
  const double seconds = Seconds(now - start.time);
  shown.percent_done = static_cast<int>(100 * (resumed + done) / total);
  if (done > 0 && seconds >= 1) shown.seconds_left = seconds * (total - resumed - done) / done;
  return ProgressText(shown, columns);
}

ProgressStats Progress::Measure(const RunStats& stats, SteadyTime now, bool is_last) {
  if (!began_) began_ = last_ = {now, 0};
  ProgressStats shown = ReadProgress(stats, *metrics_);
  const SteadyTime last_checkpoint = stats.last_checkpoint;
  if (last_checkpoint != SteadyTime())
    shown.checkpoint_age_seconds = Seconds(now - last_checkpoint);
  // The last line covers the whole run, which may have been too short for any other line.
  const Sample& since = is_last ? *began_ : last_;
  const double seconds = Seconds(now - since.time);
  if (seconds > 0) {
    shown.records_per_second = static_cast<double>(shown.records - since.records) / seconds;
  }
  last_ = {now, shown.records};
  return shown;
}

void Progress::Show(const RunStats& stats, SteadyTime now, bool is_last) {
  if (!began_) began_ = last_ = {now, 0};
  if (!is_last && now - last_.time < kProgressInterval) return;
  ProgressStats shown = Measure(stats, now, is_last);
  std::string text = ProgressText(shown) + "\n";
  // An idle run may last for months. The age of the checkpoint does not count as a change.
  shown.checkpoint_age_seconds.reset();
  const std::string counts = ProgressText(shown);
  const bool is_repeated = std::exchange(last_counts_, counts) == counts;
  if (!is_last && is_repeated && now - printed_at_ < kIdleProgressInterval) return;
  printed_at_ = now;
  if (is_last) text += QueuesText(*metrics_);
  // Write errors are ignored: the run continues when nobody reads the progress.
  std::fputs(text.c_str(), out_);
  std::fflush(out_);
}

}  // namespace sluice::sink_runner
