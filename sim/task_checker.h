// SPDX-License-Identifier: Apache-2.0
#pragma once

// Checks the guarantees of the task service from outside. The checker sees the requests and replies
// of clients and the attempts that reach the target, and tracks for each task whether it may have
// ended. It does not depend on the implementation.
//
// A command whose reply was lost in a crash may have taken effect or not; both are accepted.

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/tasks/effects.h"
#include "core/tasks/machine.h"
#include "engine/commands.h"

namespace sluice::sim {

class TaskChecker {
 public:
  /// Receives a description of each violation.
  using Fail = std::function<void(std::string)>;
  /// The limits for the dead letters of a queue.
  struct DeadLetterLimits {
    std::size_t count_max = 0;
    Duration ttl;
  };

  TaskChecker(Fail fail, DeadLetterLimits limits)
      : fail_(std::move(fail)), dead_letter_limits_(limits) {}

  // --- Client calls: `...Issued` when sent, the others when the reply arrives. ---
  void QueueConfigured(const std::string& queue, const core::QueueConfig& config);
  void CreateAcknowledged(const std::string& queue, const core::Task& task, bool is_named,
                          Time issued, Time now);
  /// ALREADY_EXISTS: the name must have been used before, and not have been freed by a purge or
  /// by the deletion of its dead letter.
  void CreateRefusedAsDuplicate(const std::string& queue, const std::string& task_id, Time issued);
  void CreateIssued(const std::string& queue, const std::string& task_id);
  /// The reply has told whether the task was created.
  void CreateResolved(const std::string& queue, const std::string& task_id);
  void DeleteIssued(const std::string& queue, const std::string& task_id, Time now);
  /// `is_done`: the reply was OK.
  void DeleteFinished(const std::string& queue, const std::string& task_id, Time issued,
                      bool is_done, Time now);
  void RunIssued(const std::string& queue, const std::string& task_id);
  /// Purge or DeleteQueue.
  void PurgeIssued(const std::string& queue, Time now);
  void PurgeFinished(const std::string& queue, Time issued, bool is_done, Time now);
  /// A new queue of this name starts with a full token bucket and no attempts in flight.
  void QueueDeleted(const std::string& queue);
  void PauseAcknowledged(const std::string& queue);
  void ResumeIssued(const std::string& queue);
  /// GetTask returned NOT_FOUND.
  void NotFound(const std::string& queue, const std::string& task_id, Time issued, Time now);
  void Listed(const std::string& queue, const std::set<core::Sequence>& sequences, Time issued,
              Time now);

  // --- Dead letters. ---
  /// A complete list of the dead letters of a queue.
  void DeadLettersListed(const std::string& queue, const std::set<core::Sequence>& sequences,
                         Time issued, Time now);
  /// Some are about to be redriven or deleted; the reply says which.
  void DeadLetterRemovalIssued(const std::string& queue);
  void DeadLettersRemoved(const std::string& queue, bool is_redrive,
                          const core::DeadLetterStep& step, Time issued, Time now);

  // --- The target. ---
  void AttemptSent(const core::StartAttempt& attempt, Time now);
  /// The outcome reached the server process that started the attempt.
  void OutcomeArrived(const core::StartAttempt& attempt, const core::AttemptOutcome& outcome,
                      bool is_success, Time now);

  // --- The server. ---
  /// The server reported the end of a task.
  void Ended(const core::TaskEnded& ended);
  void ServerCrashed();

  /// After draining: each acknowledged task must have had a reason to end.
  void Drained(Time now);

  [[nodiscard]] std::uint64_t attempts() const { return attempts_; }
  [[nodiscard]] std::uint64_t acknowledged() const { return acknowledged_; }

 private:
  static constexpr std::int32_t kNever = 1'000'000;

  struct TaskRecord {
    std::string queue;
    std::string task_id;
    bool is_named = false;
    bool is_acknowledged = false;
    Time created;  // as reported by the server
    Time acknowledged;
    Time schedule_time;
    std::optional<core::RetryConfig> retry;
    std::int32_t attempts = 0;         // sent; a crash may hide recorded ones
    std::int32_t crashes = 0;          // crashes of the server since the create
    std::optional<Time> end_earliest;  // the earliest time at which it may have ended
    std::optional<Time> delete_acknowledged;
    bool may_be_finished = false;         // by a success or a delete, which reserve its name
    std::optional<Time> purged;           // when a purge that must have removed it was acknowledged
    std::optional<Time> failure_arrived;  // in this server process
    Duration retry_after;                 // in the response of that failure
    bool is_dead_letter = false;          // it was listed as a dead letter
    bool may_be_removed = false;
    std::optional<Time> removed;      // when the removal was acknowledged
    bool was_letter_deleted = false;  // that removal was not a redrive
  };
  /// A dead letter that was redriven and has had no attempt since.
  struct Redriven {
    std::string queue;
    std::string task_id;
    core::Sequence old_sequence = 0;
    Time issued;
    Time acknowledged;
  };
  /// It may have taken effect at any time between the two.
  struct Delete {
    Time issued;
    Time finished = absl::InfiniteFuture();
  };
  struct QueueRecord {
    double rate_max = 0;
    double burst_max = 0;
    std::int32_t concurrency_max = 0;
    std::int32_t attempts_max = 0;              // over all configurations; -1: unlimited
    std::int32_t exhausted_after_min = kNever;  // the fewest attempts of any configuration
    Duration backoff_min = absl::InfiniteDuration();
    Duration task_ttl_min = absl::InfiniteDuration();
    Duration tombstone_min = absl::InfiniteDuration();
    std::int64_t run_credit_rate = 0;  // attempts by RunTask, which need no token
    std::int64_t run_credit_concurrency = 0;
    double tokens = 0;
    Time tokens_at = absl::InfinitePast();
    std::set<core::AttemptId> in_flight;
    bool is_paused = false;  // a pause was acknowledged, no resume issued since
    int pending_removals = 0;
    bool has_lost_removal = false;  // so any dead letter may have been redriven
    /// When the deletion of a dead letter was last acknowledged whose task we have never seen.
    Time unknown_letter_deleted = absl::InfinitePast();
    std::vector<Delete> purges;
  };

  void NotePossibleEnd(TaskRecord& task, Time when);
  [[nodiscard]] bool MayHaveEnded(const TaskRecord& task, Time now);
  [[nodiscard]] bool MayBeExhausted(const TaskRecord& task);
  [[nodiscard]] bool MayBePurgedSince(const std::string& queue, Time since);
  /// Whether the deletion of a dead letter may have freed the name, which `latest` had last as far
  /// as we have seen.
  [[nodiscard]] bool MayNameBeFreed(const TaskRecord& latest, Time now);
  /// The number of attempts after which a task may become a dead letter.
  static std::int32_t ExhaustedAfter(const core::RetryConfig& retry);
  QueueRecord& Queue(const std::string& name) { return queues_[name]; }
  TaskRecord* FindLatest(const std::string& queue, const std::string& task_id);
  /// The dead letter may have been evicted by a newer one, or expired.
  [[nodiscard]] bool MayBeEvicted(const TaskRecord& task, Time now) const;
  /// Checks the rate and the concurrency limit of the queue.
  void CheckRate(QueueRecord& q, const core::StartAttempt& attempt, const std::string& what);
  void FindRedriven(const std::string& queue, const core::TaskBody& body, TaskRecord* task);
  void CheckRedriven(Time now);

  const Fail fail_;
  const DeadLetterLimits dead_letter_limits_;
  std::map<std::string, QueueRecord> queues_;
  std::map<core::Sequence, TaskRecord> tasks_;
  std::map<std::pair<std::string, std::string>, std::vector<core::Sequence>> by_name_;
  /// For each name that was used, the number of tasks that may have it without a TaskRecord.
  std::map<std::pair<std::string, std::string>, int> unresolved_creates_;
  std::map<std::pair<std::string, std::string>, std::int64_t> runs_issued_;
  std::map<std::pair<std::string, std::string>, std::vector<Delete>> deletes_;
  std::set<std::pair<core::Incarnation, core::Sequence>> ended_in_process_;
  std::vector<Redriven> redriven_;
  std::uint64_t attempts_ = 0;
  std::uint64_t acknowledged_ = 0;
};

}  // namespace sluice::sim
