// SPDX-License-Identifier: Apache-2.0
#pragma once

// Sets the system clock forward and back, and checks what the receivers of jobs see meanwhile: no
// occurrence runs early or twice, scheduled runs do not overlap, a paused job is silent, and every
// occurrence is run or reported as skipped.

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "core/jobs/job.h"
#include "sim/world.h"

namespace sluice::sim {

class JobChecker {
 public:
  explicit JobChecker(World& world);

  /// Moves the clock until FaultsStopped, unless this seed has a steady clock.
  void Begin();
  void FaultsStopped() { faults_stopped_at_ = world_.now(); }
  [[nodiscard]] bool has_steady_clock() const { return clock_ == Clock::kSteady; }

  /// The receiver works on the attempt for `latency`, even if the server ends meanwhile.
  void NoteAttempt(const core::StartAttempt& attempt, Duration latency);
  void NoteSkip(const std::string& job, const core::JobSkip& skip);
  /// A pause has ended a run whose attempt was interrupted, and may never have been sent.
  void NoteUnknownOutcome(const std::string& job, Time end) { jobs_[job].unknown.insert(end); }
  /// A pause was confirmed. The runs up to `last_run` were begun before it.
  void NotePause(const std::string& job, std::uint64_t last_run) { paused_.emplace(job, last_run); }
  void NoteResume(const std::string& job) { paused_.erase(job); }

  /// Whether the job, which is due every minute, has dealt with a recent minute of the clock.
  [[nodiscard]] bool IsUpToDate(const std::string& job);
  /// For a job that is due every minute, and has been running since `first` at the latest.
  void CheckEveryMinute(const std::string& job, Time first);

 private:
  enum class Clock : std::uint8_t { kSteady, kBack, kSmallCorrections, kLargeCorrections };
  struct Minutes {
    std::map<std::int64_t, std::string> runs;  // the number of the run of each
    std::set<std::int64_t> skipped;
    std::set<Time> unknown;  // when runs ended with an unknown outcome
    Time busy_until = absl::InfinitePast();
  };

  void MoveClock();
  /// The server has had the time to follow the clock, and to repeat interrupted attempts.
  [[nodiscard]] bool is_settled() const {
    return world_.now() > faults_stopped_at_ + absl::Minutes(4);
  }

  World& world_;
  const Clock clock_;
  Duration error_max_;  // so far
  bool has_moved_ahead_ = false;
  Time faults_stopped_at_ = absl::InfiniteFuture();
  std::map<std::string, Minutes> jobs_;
  std::map<std::string, std::uint64_t> paused_;
};

}  // namespace sluice::sim
