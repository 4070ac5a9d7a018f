// SPDX-License-Identifier: Apache-2.0
#pragma once

// Writes a backup into `backup.to` at each interval, and then removes its own oldest ones.
//
// The folder is the only state: each backup's name has an id of the data and its time. A restart
// or a failover therefore neither repeats nor postpones a backup.
//
// Threading: the work runs on the backup worker, which must stop before this is destroyed.
// Failure: a failed backup is logged and retried. It never stops the server.

#include <atomic>
#include <functional>
#include <string>
#include <vector>

#include "server/cluster_mark.h"
#include "server/parts.h"

namespace sluice::server {

void WarnNotRestorable(telemetry::Logger& log, std::string_view reason);

class BackupSchedule {
 public:
  BackupSchedule(const Context& context, std::function<void()> on_written)
      : context_(context), on_written_(std::move(on_written)) {}

  /// Requires: the engine is open. In a cluster that is so on the owner only.
  void Start();

  /// Whether the last attempt has failed, or the current one is stuck. Any thread.
  [[nodiscard]] bool has_failed() const;
  /// Any thread. Requires: the server is a node of a cluster.
  [[nodiscard]] responses::ClusterBackups Describe() const;

 private:
  struct Backup {
    Time time;
    std::string path;
    bool is_partial = false;
  };

  void Poll();
  [[nodiscard]] ClusterMark CurrentMark() const;
  /// Writes a backup if one is due, and returns the time of the next one.
  StatusOr<Time> WriteIfDue(Time now);
  /// Returns the backups of this data that no server has used, oldest first.
  [[nodiscard]] StatusOr<std::vector<Backup>> ListOwn() const;
  Status Remove(const Backup& backup) const;

  const Context& context_;
  const std::function<void()> on_written_;
  const config::BackupOptions& options_ = context_.options.backup;
  env::FileSystem& files_ = *context_.host.files;
  std::string prefix_;
  Duration interval_;
  bool was_restorable_ = true;
  std::atomic<std::int64_t> newest_us_ = 0;  // the time of the newest usable backup, or 0
  Time due_ = absl::InfinitePast();
  std::atomic<bool> has_failed_ = false;
  std::atomic<env::MonotonicTime> stuck_at_ = env::MonotonicTime::max();
};

}  // namespace sluice::server
