// SPDX-License-Identifier: Apache-2.0
#pragma once

// Writes a backup into `backup.to` at each interval, and then removes its own oldest ones. A
// single server writes one more to its bucket when it stops.
//
// The time of the newest backup comes from the target, so a restart or a failover neither repeats
// nor postpones a backup, and one that has vanished is replaced.
//
// Threading: it has a thread of its own, so that no call waits for a bucket.
// Failure: a failed backup is logged and retried. It never stops the server.

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "server/backup/empty_start.h"
#include "server/backup/target.h"
#include "server/parts.h"

namespace sluice::server {

void WarnNotRestorable(telemetry::Logger& log, std::string_view reason);

/// Warns if `to`, the value of backup.to, is a folder that cannot be created or is probably
/// mistyped. That is not an error, because its volume may be mounted later.
void WarnOfBackupFolder(const std::string& to, const env::FileSystem& files,
                        telemetry::Logger& log);

class BackupSchedule {
 public:
  BackupSchedule(const Context& context, std::function<void()> on_written)
      : context_(context), on_written_(std::move(on_written)) {}

  /// Requires: the engine is open. In a cluster that is so on the owner only.
  void Start();
  /// Abandons a running backup. Requires: the engine still exists.
  void Stop();
  /// From now on, a backup that the stopping engine aborts is not a failure. Does not block.
  void BeginStop() { is_stopping_ = true; }

  /// Writes the last backup to a bucket, or logs what is not backed up. Does nothing for a folder,
  /// or if the schedule was never started. Requires: the engine and this schedule have stopped.
  void WriteLast();

  /// Writes a backup now, and returns where it is. Any thread; blocks.
  StatusOr<std::string> WriteNow();

  /// Whether the last attempt has failed, or the current one is stuck. Any thread.
  [[nodiscard]] bool has_failed() const;
  /// Whether the last round has left old backups that it should have removed. Any thread.
  [[nodiscard]] bool has_removal_failed() const { return has_removal_failed_; }
  /// Whether the server began empty beside other backups, within the last day. Any thread.
  [[nodiscard]] bool has_started_empty() const {
    return empty_start_.IsReported(context_.clock->Now());
  }
  /// Any thread. Requires: the server is a node of a cluster.
  [[nodiscard]] responses::ClusterBackups Describe() const;

 private:
  void Poll();
  /// Returns where the backup is, or an empty string if none was due.
  StatusOr<std::string> RunRound(bool is_requested);
  /// Errors: those of reading backup.to.
  Status LookForOtherData();
  [[nodiscard]] ClusterMark CurrentMark() const;
  /// Returns as RunRound does, and sets `due_` if it succeeds.
  StatusOr<std::string> WriteIfDue(Time now, bool is_requested);
  /// Returns where the backup is. Requires: the target has looked at what is there.
  StatusOr<std::string> Write(const ClusterMark& mark, Time now);
  void RemoveOld();
  Status TryLast();
  [[nodiscard]] Status CheckRunning() const;
  void OnProgress();
  [[nodiscard]] std::string WhatIsNotBackedUp() const;

  const Context& context_;
  const std::function<void()> on_written_;
  const config::BackupOptions& options_ = context_.options.backup;
  std::atomic<bool> is_stopping_ = false;
  std::atomic<bool> is_started_ = false;
  std::string series_;
  std::unique_ptr<BackupTarget> target_;
  Duration interval_;
  bool was_restorable_ = true;
  std::atomic<std::int64_t> newest_us_ = 0;  // the time of the newest usable backup, or 0
  std::optional<Time> backed_up_until_;      // the same, but an outage does not reset it
  Time due_ = absl::InfinitePast();
  std::atomic<bool> has_failed_ = false;
  std::atomic<bool> has_removal_failed_ = false;
  std::atomic<env::MonotonicTime> stuck_at_ = env::MonotonicTime::max();
  EmptyStart empty_start_{*context_.host.files, context_.options.data_dir};
  bool has_looked_for_other_data_ = false;

  struct LastBackup {
    Duration limit;
    env::MonotonicTime give_up_at;
    env::MonotonicTime warn_at;
  };
  std::optional<LastBackup> last_;  // set only after the thread has ended
  env::ThreadPool thread_{{.name = "backups"}};
};

}  // namespace sluice::server
