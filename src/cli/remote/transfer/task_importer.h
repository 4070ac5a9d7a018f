// SPDX-License-Identifier: Apache-2.0
#pragma once

// Creates the tasks of an import, many at a time, and finds out what became of each.
//
// 1. Every task has a name, so creating it again is harmless.
// 2. ALREADY_EXISTS proves nothing. A task counts as waiting only if the queue returns it with the
//    same request.
// 3. The tasks of an order group (queue_rules.h) are created one after the other. If one of them is
//    not imported, neither are the later ones, so that the next run can still keep their order.
//
// Threading: Add, Flush and Finish belong to one thread; `counts` to any. Ownership: the service
// must outlive the importer, and Finish must have returned before the importer is destroyed.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <string>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "cli/remote/transfer/queue_rules.h"
#include "cli/remote/transfer/task_service.h"
#include "sluice/env/mutex.h"
#include "sluice/status.h"

namespace sluice::cli {

/// Each task is in one of these counts.
struct ImportCounts {
  std::uint64_t created = 0;
  std::uint64_t renamed = 0;
  std::uint64_t already_waiting = 0;
  // The remaining tasks were left out.
  std::uint64_t name_reserved = 0;  // by a task that has ended
  std::uint64_t name_taken = 0;     // by a different task that is waiting
  std::uint64_t held_back = 0;      // by rule 3

  [[nodiscard]] std::uint64_t left_out() const { return name_reserved + name_taken + held_back; }
};

class TaskImporter {
 public:
  /// The limit of `rename_suffix`, which leaves room for most of the id.
  static constexpr std::size_t kRenameSuffixBytesMax = 64;

  /// Unless `rename_suffix` is empty, a task whose name is not available gets the id `ID-SUFFIX`.
  TaskImporter(TaskService* service, std::string queue, QueueRules rules,
               std::string rename_suffix);

  /// Begins to import the task of an input line, and blocks while too many are unfinished. Returns
  /// false, without taking the task, once an earlier one has failed.
  [[nodiscard]] bool Add(std::size_t line, TaskService::Task task);
  /// Sends what Add has collected. Call it before you wait for more input.
  void Flush();
  /// Waits for all tasks. Returns the error of the earliest line that has failed, with its number.
  Status Finish();

  [[nodiscard]] ImportCounts counts() const;

 private:
  struct Job;
  using JobPtr = std::shared_ptr<Job>;
  using Outcome = std::uint64_t ImportCounts::*;

  // The steps of a job. Each leads to exactly one other, or to End.
  void Start(const JobPtr& job);
  void Create(const JobPtr& job);
  void OnNameUnavailable(const JobPtr& job, bool is_taken);
  /// Ends the job if its task is waiting under `name`. Otherwise, tells `next` whether another is.
  void UnlessWaiting(const JobPtr& job, const std::string& name,
                     std::function<void(bool is_taken)> next);
  void End(const JobPtr& job, const StatusOr<Outcome>& outcome);

  void Count(const Job& job, Outcome outcome) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  /// Returns the job that may start now that `job` has ended, or null.
  JobPtr NextInGroup(const Job& job, bool has_failed) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Release(const Job& job) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  [[nodiscard]] bool IsHeldBack(const Job& job) const;
  void WaitForRoom();

  TaskService& service_;
  const std::string queue_;
  const QueueRules rules_;
  const std::string rename_suffix_;

  mutable env::Mutex mutex_;
  env::CondVar job_ended_;
  std::size_t open_jobs_ ABSL_GUARDED_BY(mutex_) = 0;
  std::size_t open_bytes_ ABSL_GUARDED_BY(mutex_) = 0;
  /// For each order group with a running job, the jobs that wait behind it.
  absl::flat_hash_map<std::string, std::list<JobPtr>> groups_ ABSL_GUARDED_BY(mutex_);
  /// The groups of which a task was left out. Hashes keep this small for millions of keys.
  absl::flat_hash_set<std::size_t> blocked_groups_ ABSL_GUARDED_BY(mutex_);
  ImportCounts counts_ ABSL_GUARDED_BY(mutex_);
  Status error_ ABSL_GUARDED_BY(mutex_);
  std::size_t error_line_ ABSL_GUARDED_BY(mutex_) = 0;
};

}  // namespace sluice::cli
