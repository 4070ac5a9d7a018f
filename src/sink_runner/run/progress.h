// SPDX-License-Identifier: Apache-2.0
#pragma once

// Progress reports of a run: a line at regular intervals, or its text for a status line.
//
// Threading: one thread at a time, which may differ from that of the loop. Ownership: stats and
// metrics must outlive it.

#include <chrono>
#include <cstddef>
#include <cstdio>
#include <optional>
#include <string>

#include "sink_runner/run/run_loop.h"
#include "sluice/sink/metrics.h"

namespace sluice::sink_runner {

/// The content of a progress line. The counts from `blank_lines` to `existing` are omitted if zero.
struct ProgressStats {
  std::uint64_t records = 0;
  std::uint64_t blank_lines = 0;
  std::uint64_t tombstones = 0;
  std::uint64_t duplicates = 0;  // redelivered messages
  // Tasks of an earlier run that expired before they were created, by the applied policy.
  std::int64_t expired_dropped = 0;
  std::int64_t expired_assumed = 0;
  std::int64_t expired_created = 0;
  std::int64_t failed = 0;    // records that `on-failure` applied to
  std::int64_t held = 0;      // failed records that stay in their source for now
  std::int64_t existing = 0;  // tasks that already existed under their names
  std::int64_t tasks = 0;     // created by the service
  std::int64_t failed_attempts = 0;
  std::int64_t creating = 0;  // records whose tasks are being created
  bool is_source_down = false;
  double records_per_second = 0;
  std::optional<double> checkpoint_age_seconds;  // of the newest checkpoint of this run
  // Only on a terminal, and if the size of the input is known.
  std::optional<int> percent_done = {};
  std::optional<double> seconds_left = {};
};
/// Everything but the rate, the age of the checkpoint and the estimates.
[[nodiscard]] ProgressStats ReadProgress(const RunStats& stats, sink::MetricRegistry& metrics);
[[nodiscard]] std::string ProgressText(const ProgressStats& stats);
/// Leaves out the least important figures until the text fits into `columns`. Failures stay
/// longest.
[[nodiscard]] std::string ProgressText(const ProgressStats& stats, std::size_t columns);

/// One line for each queue, from the counters of `sink.metrics.per-destination`; empty if that is
/// off.
[[nodiscard]] std::string QueuesText(sink::MetricRegistry& metrics);

class Progress {
 public:
  Progress(std::FILE* out, sink::MetricRegistry* metrics) : out_(out), metrics_(metrics) {}

  /// Prints a line when the interval has passed, or after a longer one if nothing has changed; the
  /// first call starts the first interval. With `is_last` always prints a line, with the average
  /// rate of the run, and adds the lines of the queues.
  void Show(const RunStats& stats, SteadyTime now, bool is_last = false);

  /// The text of such a line, for callers that print it themselves. The rate is that since the
  /// previous one.
  std::string Line(const RunStats& stats, SteadyTime now, bool is_last = false);
  /// The same for a terminal with this many columns. It begins with the share that is done and the
  /// time left, if the size of the input is known.
  std::string LiveLine(const RunStats& stats, SteadyTime now, std::size_t columns);

 private:
  /// Returns the figures of a line, and begins the next interval.
  ProgressStats Measure(const RunStats& stats, SteadyTime now, bool is_last);

  std::FILE* out_;
  sink::MetricRegistry* metrics_;
  struct Sample {
    SteadyTime time;
    std::uint64_t records = 0;
  };
  std::optional<Sample> began_;
  Sample last_;  // of the last line
  /// The last live line before the first record, with the finished records of a restored batch.
  std::optional<Sample> resumed_;
  std::string last_counts_;
  SteadyTime printed_at_;
};

}  // namespace sluice::sink_runner
