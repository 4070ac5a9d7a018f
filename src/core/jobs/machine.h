// SPDX-License-Identifier: Apache-2.0
#pragma once

// The state machine of recurring jobs (README.md). All jobs are in memory. It has no clock and does
// no I/O: the time is an argument, and everything else goes through its host.
//
// Threading: one thread. Ownership: the host outlives it.
// Failure: commands return NOT_FOUND for a missing job, and change nothing after an error.

#include <absl/container/flat_hash_map.h>

#include <array>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "core/jobs/job.h"
#include "core/tasks/effects.h"
#include "core/tasks/types.h"

namespace sluice::core {

/// The attempts of jobs have ids from here on, and those of tasks below it.
inline constexpr AttemptId kFirstJobAttempt = AttemptId{1} << 63;

/// Jobs may use a fifth of the server's slots.
[[nodiscard]] constexpr std::int32_t JobAttemptsMax(std::int32_t in_flight_max) {
  return (in_flight_max + 4) / 5;
}

/// What one call of the machine passes to its host becomes durable together.
class JobHost {
 public:
  virtual void PutSettings(const Job& job) = 0;
  virtual void PutProgress(const Job& job) = 0;
  virtual void Delete(const std::string& name) = 0;
  /// The request leaves once what was put before it is durable.
  /// Result: JobMachine::AttemptFinished.
  virtual void Send(StartAttempt attempt) = 0;
  virtual Status Publish(const JobMessage& message) = 0;
  virtual void OnRunFailed(const Job& job) = 0;
  virtual void OnSkipped(const Job& job, const JobSkip& skip) = 0;

 protected:
  ~JobHost() = default;
};

class JobMachine {
 public:
  /// What may start now.
  struct Room {
    std::int32_t requests = 0;
    std::size_t message_bytes = 0;
  };

  struct Limits {
    std::size_t jobs_max = 10'000;
    Duration default_deadline = absl::Minutes(10);  // of App Engine jobs that have none
  };

  JobMachine(const Limits& limits, JobHost& host) : limits_(limits), host_(host) {}

  void Restore(Job job, JobTime now);
  /// The system clock has been set back by so much.
  void ClockSetBack(Duration by, JobTime now);

  /// The limit on the size of all jobs does not refuse a declared one, because that would stop a
  /// server whose jobs were accepted when fewer fields counted.
  /// Errors: ALREADY_EXISTS; RESOURCE_EXHAUSTED.
  StatusOr<Job> Create(const std::string& name, JobDefinitionPtr definition, bool is_paused,
                       JobTime now, bool is_declared = false);
  /// Errors: ABORTED unless the job still has the definition `expected`; RESOURCE_EXHAUSTED.
  StatusOr<Job> Update(const std::string& name, const JobDefinitionPtr& expected,
                       JobDefinitionPtr definition, JobTime now, bool is_declared = false);
  StatusOr<Job> Get(const std::string& name);
  /// A run that the job has missed passes to the job `successor`, or is reported as skipped.
  StatusOr<Job> Delete(const std::string& name, JobTime now, const std::string& successor = "");
  StatusOr<Job> SetPaused(const std::string& name, bool is_paused, JobTime now);
  /// Errors: FAILED_PRECONDITION for a paused job, unless `ignores_pause`; RESOURCE_EXHAUSTED.
  StatusOr<Job> Run(const std::string& name, JobTime now, bool ignores_pause = false);
  /// `names` are all jobs that the configuration file declares.
  void SetDeclared(const std::set<std::string>& names);
  [[nodiscard]] const std::map<std::string, Job>& jobs() const { return jobs_; }

  /// Starts a bounded number of the attempts that are due.
  void Step(JobTime now, Room room);
  /// How long until Step has work; negative if that is overdue.
  [[nodiscard]] Duration UntilDue(JobTime now, Room room) const;
  void AttemptFinished(AttemptId id, const AttemptOutcome& outcome, JobTime now);
  [[nodiscard]] std::int32_t in_flight() const { return static_cast<std::int32_t>(open_.size()); }

  /// Checks the invariants of all jobs, for tests and the simulator. Errors: INTERNAL, with the
  /// first one that does not hold.
  [[nodiscard]] Status Verify() const;

 private:
  using DueSet = std::set<std::pair<Time, std::string_view>>;  // views of the jobs' names

  struct Due {
    Duration in = absl::InfiniteDuration();
    std::string_view job;
  };

  StatusOr<Job*> Find(const std::string& name);
  Status CheckRoomFor(std::size_t bytes_added, std::size_t bytes_removed) const;
  [[nodiscard]] Due FirstDue(JobTime now, Room room) const;
  void Index(const Job& job);
  void Unindex(const Job& job);
  /// Runs `change`, stores the progress, and keeps the job's place among the due ones right.
  template <typename Function>
  void Change(Job& job, Function change);
  void Skip(Job& job, const JobSkip& skip);
  /// Reports the occurrences that have passed, and schedules the job from now.
  void SkipPassed(Job& job, SkipReason reason, Time now);
  /// Begins one run for the occurrences that have passed, and skips the others.
  void RunPassed(Job& job, JobTime now);
  /// Drops the runs that predate a pause, unless their receiver may still be working.
  void CancelRuns(Job& job, JobTime now);
  /// Returns the request to send, if there is one.
  std::optional<StartAttempt> StartDueAttempt(Job& job, JobTime now);
  void EndAttempt(Job& job, JobRun& run, AttemptStatus status, const AttemptOutcome& outcome,
                  JobTime now);

  const Limits limits_;
  JobHost& host_;
  std::map<std::string, Job> jobs_;
  std::size_t bytes_ = 0;
  JobTime restored_at_;
  /// By target, so that neither hanging receivers nor a full disk hold up the other kind, and by
  /// time scale; see DueSetOf in machine.cc.
  std::array<DueSet, 4> due_;
  absl::flat_hash_map<AttemptId, std::string> open_;
  AttemptId next_attempt_ = kFirstJobAttempt;
};

}  // namespace sluice::core
