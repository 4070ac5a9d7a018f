// SPDX-License-Identifier: Apache-2.0
#pragma once

// The state machine of recurring jobs (README.md). All jobs are in memory. It has no clock and does
// no I/O: the time is an argument, and everything else goes through its host.
//
// Threading: one thread. Ownership: the host outlives it.
// Failure: commands return NOT_FOUND for a missing job, and change nothing after an error.

#include <absl/container/flat_hash_map.h>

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

  JobMachine(std::size_t jobs_max, JobHost& host) : jobs_max_(jobs_max), host_(host) {}

  void Restore(Job job);

  /// Errors: ALREADY_EXISTS; RESOURCE_EXHAUSTED.
  StatusOr<Job> Create(const std::string& name, JobDefinitionPtr definition, bool is_paused,
                       Time now);
  /// Errors: ABORTED unless the job still has the definition `expected`; RESOURCE_EXHAUSTED.
  StatusOr<Job> Update(const std::string& name, const JobDefinitionPtr& expected,
                       JobDefinitionPtr definition, Time now);
  StatusOr<Job> Get(const std::string& name);
  StatusOr<Job> Delete(const std::string& name);
  StatusOr<Job> SetPaused(const std::string& name, bool is_paused, Time now);
  /// Errors: FAILED_PRECONDITION for a paused job; RESOURCE_EXHAUSTED.
  StatusOr<Job> Run(const std::string& name, Time now);
  [[nodiscard]] const std::map<std::string, Job>& jobs() const { return jobs_; }

  /// Starts a bounded number of the attempts that are due.
  void Step(Time now, Room room);
  [[nodiscard]] Time NextDeadline(Room room) const;
  void AttemptFinished(AttemptId id, const AttemptOutcome& outcome, Time now);
  [[nodiscard]] std::int32_t in_flight() const { return static_cast<std::int32_t>(open_.size()); }

  /// Checks the invariants of all jobs, for tests and the simulator. Errors: INTERNAL, with the
  /// first one that does not hold.
  [[nodiscard]] Status Verify() const;

 private:
  using DueSet = std::set<std::pair<Time, std::string_view>>;  // views of the jobs' names

  StatusOr<Job*> Find(const std::string& name);
  Status CheckRoomFor(const JobDefinition& added, std::size_t bytes_removed) const;
  DueSet& DueSetOf(const Job& job) {
    return job.definition->message() != nullptr ? due_messages_ : due_requests_;
  }
  void Index(const Job& job);
  void Unindex(const Job& job);
  /// Runs `change`, stores the progress, and keeps the job's place among the due ones right.
  template <typename Function>
  void Change(Job& job, Function change);
  /// Returns the request to send, unless the job publishes.
  std::optional<StartAttempt> StartDueAttempt(Job& job, Time now);
  void EndAttempt(Job& job, JobRun& run, JobOutcome outcome);

  const std::size_t jobs_max_;
  JobHost& host_;
  std::map<std::string, Job> jobs_;
  std::size_t bytes_ = 0;
  // Separate, so that neither hanging receivers nor a full disk hold up the other kind.
  DueSet due_requests_;
  DueSet due_messages_;
  absl::flat_hash_map<AttemptId, std::string> open_;
  AttemptId next_attempt_ = kFirstJobAttempt;
};

}  // namespace sluice::core
