// SPDX-License-Identifier: Apache-2.0

// Scheduled backups in a folder. Each is a data directory whose name has the id of the data and
// its time.

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "server/backup/manifest.h"
#include "server/backup/target.h"
#include "server/backup/verify.h"

namespace sluice::server {
namespace {

class FolderTarget final : public BackupTarget {
 public:
  explicit FolderTarget(Dependencies parts) : parts_(std::move(parts)) {}

  [[nodiscard]] Duration check_interval() const override { return absl::Seconds(30); }

  StatusOr<std::optional<Time>> FindNewest(const ClusterMark& mark, Time now) override {
    if (!files_.Stat(folder_).ok()) {
      // Parents are not created, because a missing one is usually a volume that is not mounted.
      SLUICE_RETURN_IF_ERROR(files_.CreateDirectory(folder_));
      SLUICE_RETURN_IF_ERROR(files_.SyncDirectory(env::JoinPath(folder_, "..")));
    }
    SLUICE_ASSIGN_OR_RETURN(backups_, ListOwn());
    removed_ = {};
    for (const Backup& backup : backups_) {
      if (backup.is_partial) removed_.Update(Remove(backup));
    }
    std::erase_if(backups_, [](const Backup& backup) { return backup.is_partial; });
    // Backups that a wrong clock has dated in the future count as the oldest.
    std::ranges::stable_partition(backups_, [now](const Backup& each) { return each.time > now; });
    // The journal does not continue a backup from before the cluster's adoption or recovery.
    if (backups_.empty() || backups_.back().time > now ||
        ReadClusterMark(files_, backups_.back().path) != mark || !IsWhole(backups_.back().path)) {
      return std::nullopt;
    }
    return backups_.back().time;
  }

  StatusOr<std::string> Write(const ClusterMark& mark, Time now) override {
    std::string path = env::JoinPath(
        folder_, prefix_ + absl::FormatTime(kBackupTimeFormat, now, absl::UTCTimeZone()));
    const std::string partial = path + kPartialSuffix;
    SLUICE_RETURN_IF_ERROR(parts_.context.engine->Backup(partial));
    Status verified =
        VerifyBackup(files_, partial, [this](std::uint64_t) { return parts_.check_running(); });
    if (!verified.ok()) {
      IgnoreError(env::RemoveTree(files_, partial), "the next attempt removes it");
      return verified;
    }
    SLUICE_RETURN_IF_ERROR(WriteClusterMark(files_, partial, mark));
    if (mark.cluster_id != 0) SLUICE_RETURN_IF_ERROR(WriteNames(partial));
    if (!backups_.empty() && backups_.back().path == path) {  // it is unusable, and of this second
      SLUICE_RETURN_IF_ERROR(env::RemoveTree(files_, path));
      backups_.pop_back();
    }
    SLUICE_RETURN_IF_ERROR(files_.Rename(partial, path));
    SLUICE_RETURN_IF_ERROR(files_.SyncDirectory(folder_));
    backups_.push_back({now, path});
    damaged_.erase(path);
    whole_ = {path, BytesIn(path)};
    return path;
  }

  Status Prune() override {
    std::ranges::stable_partition(
        backups_, [this](const Backup& each) { return damaged_.contains(each.path); });
    for (std::size_t i = 0; i + parts_.context.options.backup.keep < backups_.size(); ++i)
      removed_.Update(Remove(backups_[i]));
    return removed_;
  }

 private:
  struct Backup {
    Time time;
    std::string path;
    bool is_partial = false;
  };

  /// Records whose backup this is, so that a node of that cluster can refuse an empty journal.
  Status WriteNames(const std::string& path) const {
    const config::ServerOptions& options = parts_.context.options;
    SLUICE_RETURN_IF_ERROR(env::WriteFileAtomically(files_, env::JoinPath(path, kClusterNameFile),
                                                    options.cluster.name));
    if (options.shard.name.empty()) return {};
    return env::WriteFileAtomically(files_, env::JoinPath(path, kShardNameFile),
                                    options.shard.name);
  }

  [[nodiscard]] std::uint64_t BytesIn(const std::string& path) const {
    std::uint64_t bytes = 0;
    for (const auto& file :
         engine::ListBackupFiles(files_, path).value_or(std::vector<engine::BackupFile>()))
      bytes += file.bytes;
    return bytes;
  }

  /// Verifies a backup that this process has not written, or whose size has changed.
  bool IsWhole(const std::string& path) {
    const std::pair found(path, BytesIn(path));
    if (found == whole_) return true;
    const Status verified =
        VerifyBackup(files_, path, [this](std::uint64_t) { return parts_.check_running(); });
    if (absl::IsDataLoss(verified) && damaged_.insert(path).second) {
      parts_.context.host.log->Warn("backup_damaged",
                                    {{"dir", path}, {"reason", Message(verified)}});
    }
    if (!verified.ok()) return false;
    damaged_.erase(path);
    whole_ = found;
    return true;
  }

  /// Returns the backups of this data that no server has used, oldest first.
  [[nodiscard]] StatusOr<std::vector<Backup>> ListOwn() const {
    SLUICE_ASSIGN_OR_RETURN(const std::vector<std::string> names, files_.List(folder_));
    std::vector<Backup> backups;
    for (const std::string& name : names) {
      if (!name.starts_with(prefix_)) continue;
      Backup backup{.path = env::JoinPath(folder_, name),
                    .is_partial = name.ends_with(kPartialSuffix)};
      const std::string format =
          prefix_ + kBackupTimeFormat + (backup.is_partial ? kPartialSuffix : "");
      if (!absl::ParseTime(format, name, &backup.time, nullptr)) continue;
      // Somebody has restored this backup in place, so it is now a data directory.
      if (DataDirectory::WasOpened(files_, backup.path)) continue;
      backups.push_back(std::move(backup));
    }
    return backups;
  }

  Status Remove(const Backup& backup) const {
    if (backup.is_partial) return env::RemoveTree(files_, backup.path);
    SLUICE_RETURN_IF_ERROR(files_.Rename(backup.path, backup.path + kPartialSuffix));
    SLUICE_RETURN_IF_ERROR(files_.SyncDirectory(folder_));
    parts_.context.host.log->Info("backup_removed", {{"dir", backup.path}});
    return env::RemoveTree(files_, backup.path + kPartialSuffix);
  }

  const Dependencies parts_;
  env::FileSystem& files_ = *parts_.context.host.files;
  const std::string folder_ = parts_.context.options.backup.to;
  const std::string prefix_ = parts_.series + "-";
  std::vector<Backup> backups_;
  std::set<std::string> damaged_;  // paths, which are removed before any intact backup
  std::pair<std::string, std::uint64_t> whole_;  // the last verified backup, with its size
  Status removed_;  // a folder that cannot be removed must not prevent new backups
};

}  // namespace

std::unique_ptr<BackupTarget> MakeFolderTarget(BackupTarget::Dependencies parts) {
  return std::make_unique<FolderTarget>(std::move(parts));
}

}  // namespace sluice::server
