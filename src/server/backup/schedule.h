// SPDX-License-Identifier: Apache-2.0
#pragma once

// Writes a backup to `backup.to` at each interval, and then removes this server's oldest backups. A
// server outside a cluster also writes a final backup when it stops, if `backup.to` is a bucket.
//
// The schedule reads the time of the newest backup from the folder or bucket itself. A crash or a
// failover therefore neither repeats nor postpones a backup, and a backup that has vanished is
// replaced. The final backup of a stop is followed by another one at the next start, which shows
// that the server runs again.
//
// Threading: the schedule runs on its own thread, so that no API call waits for a bucket.
// Failure: a failed backup is logged and retried. It never stops the server.

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "server/backup/empty_start.h"
#include "server/backup/takeover.h"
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
  BackupSchedule(const Context& context, std::function<void()> on_written);

  /// Null without backup.restore_if_empty. Once the schedule has started, only it may change this.
  [[nodiscard]] Takeover* takeover() const { return takeover_.get(); }

  /// Requires: the engine is open. In a cluster, only the owner has an open engine.
  void Start();
  /// Records the takeover of a held server, and starts the schedule if that succeeds. Blocks.
  Status TakeOverAndStart();
  /// Abandons a running backup. Requires: the engine still exists.
  void Stop();
  /// Announces that the server is stopping, so that it does not count as a failure if the engine
  /// aborts a backup. Does not block.
  void BeginStop() { is_stopping_ = true; }

  /// Writes the final backup of a stopping server to the bucket. If that fails, logs which work is
  /// not backed up. Writes nothing if backup.to is a folder, or if the schedule was never started.
  /// With backup.restore_if_empty, it waits for the bucket without a time limit, and returns an
  /// error if the backup fails. Without that setting the disk remains, so it always returns OK.
  /// Requires: the engine and this schedule have stopped.
  Status WriteLast();

  /// Writes a backup now, and returns its location. Any thread may call it. Blocks.
  StatusOr<std::string> WriteNow();

  /// Whether the last attempt to write a backup has failed, or the current attempt is taking too
  /// long. Any thread.
  [[nodiscard]] bool has_failed() const;
  /// Whether the last attempt to remove old backups has left some that it should have removed. Any
  /// thread.
  [[nodiscard]] bool has_removal_failed() const { return has_removal_failed_; }
  /// Whether the server may have lost its disk: within the last day, it started with an empty data
  /// directory although backups of another data directory existed (empty_start.h). Any thread.
  [[nodiscard]] bool has_started_empty() const {
    return empty_start_.IsReported(context_.clock->Now());
  }
  /// Returns the age of the newest backup, and whether the journal still has all changes since that
  /// backup. A node needs those changes to catch up after restoring the backup. Any thread.
  /// Requires: the server is a node of a cluster.
  [[nodiscard]] responses::ClusterBackups Describe() const;

 private:
  void Poll();
  /// Writes a backup if one is due or requested. Returns its location, or an empty string if no
  /// backup was written.
  StatusOr<std::string> RunRound(bool is_requested);
  /// Warns if backup.to has backups which suggest that this server runs on outdated or wrong data.
  /// Fails if backup.to cannot be read.
  Status LookForOtherData();
  [[nodiscard]] ClusterMark CurrentMark() const;
  /// Writes a backup if one is due or requested, and returns its location or an empty string. On
  /// success, sets `due_` to the time at which RunRound must run next.
  StatusOr<std::string> WriteIfDue(Time now, bool is_requested);
  /// Writes a backup and returns its location.
  /// Requires: BackupTarget::FindNewest has just been called.
  StatusOr<std::string> Write(const ClusterMark& mark, Time now);
  void RemoveOld();
  Status TryLast();
  /// The threads of an upload call this and WarnOfSlowLast, while the schedule waits for them.
  Status CheckRunning();
  [[nodiscard]] BucketOptions RequestOptions();
  void WarnOfSlowLast(std::string_view reason);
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
  /// The time of the newest usable backup seen. Unlike `newest_us_`, it keeps its value while the
  /// folder or bucket cannot be read.
  std::optional<Time> backed_up_until_;
  Time due_ = absl::InfinitePast();
  std::atomic<bool> has_failed_ = false;
  std::atomic<bool> has_removal_failed_ = false;
  std::atomic<env::MonotonicTime> stuck_at_ = env::MonotonicTime::max();
  EmptyStart empty_start_{*context_.host.files, context_.options.data_dir};
  bool has_looked_for_other_data_ = false;
  const std::unique_ptr<Takeover> takeover_;

  std::optional<env::MonotonicTime> last_began_;  // set only after the thread has ended
  Duration last_limit_ = absl::InfiniteDuration();
  std::atomic<bool> has_warned_of_slow_last_ = false;
  env::ThreadPool thread_{{.name = "backups"}};
};

}  // namespace sluice::server
