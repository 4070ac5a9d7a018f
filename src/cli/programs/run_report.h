// SPDX-License-Identifier: Apache-2.0
#pragma once

// What `consume`, `work run` and `work dispatch` say about themselves on standard error: a first
// line, a status line on a terminal, and a summary.
//
// Threading: any thread; Finish after the last run has ended.

#include <array>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <deque>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>

#include "cli/common/status_line.h"
#include "sluice/time.h"

namespace sluice::cli {

/// Announces that running commands have `grace` to finish.
void PrintShutdown(Duration grace);

class RunReport {
 public:
  /// A last attempt counts as both kFailed and kDeadLetter.
  enum Event : std::uint8_t { kDone, kFailed, kPostponed, kDeadLetter, kEvents };

  /// Exists while a run is in progress.
  class Running {
   public:
    explicit Running(RunReport* report) : report_(*report) { ++report_.running_; }
    ~Running() { --report_.running_; }
    Running(const Running&) = delete;
    Running& operator=(const Running&) = delete;

   private:
    RunReport& report_;
  };

  /// Prints the line and starts the status line. Later calls only wait for the first.
  void Begin(std::string_view first_line);
  void Count(Event event) { ++counts_.at(event); }
  [[nodiscard]] std::uint64_t count(Event event) const { return counts_.at(event); }
  [[nodiscard]] std::uint64_t running() const { return running_; }
  /// Prints the summary, followed by `remark`, unless the run never began. `ending`: as in
  /// PrintSummary.
  void Finish(std::string_view ending, std::string_view remark);

 private:
  using Clock = std::chrono::steady_clock;
  struct Sample {
    Clock::time_point time;
    std::uint64_t done = 0;
  };

  [[nodiscard]] std::string CountsText() const;
  std::string StatusText();

  std::array<std::atomic<std::uint64_t>, kEvents> counts_{};
  std::atomic<std::uint64_t> running_ = 0;
  std::once_flag has_begun_;
  Clock::time_point began_;
  std::deque<Sample> samples_;  // for the rate; only on the thread of `line_`
  std::optional<StatusLine> line_;
};

}  // namespace sluice::cli
