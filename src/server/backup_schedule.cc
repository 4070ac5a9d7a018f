// SPDX-License-Identifier: Apache-2.0
#include "server/backup_schedule.h"

#include <algorithm>

#include "absl/strings/escaping.h"
#include "base/hmac.h"

namespace sluice::server {
namespace {

constexpr Duration kDefaultBackupInterval = absl::Hours(24);
constexpr Duration kBackupPollInterval = absl::Seconds(1);
constexpr Duration kBackupRetryMax = absl::Minutes(5);
constexpr Duration kBackupStuckMin = absl::Hours(1);
constexpr char kBackupTimeFormat[] = "%E4Y%m%dT%H%M%SZ";

}  // namespace

void WarnNotRestorable(telemetry::Logger& log, std::string_view reason) {
  log.Warn("cluster_not_restorable",
           {{"reason", reason}, {"effect", "losing the disks of all nodes would lose data"}});
}

ClusterMark BackupSchedule::CurrentMark() const {
  if (context_.membership == nullptr) return {};
  const journal::RepairState state = context_.membership->node().repair_state();
  return {state.cluster_id, state.own.recoveries.count};
}

responses::ClusterBackups BackupSchedule::Describe() const {
  const std::int64_t newest = newest_us_;
  if (newest == 0) return {};
  const Duration age = context_.clock->Now() - FromMicros(newest);
  return {absl::ToDoubleSeconds(age), age < context_.membership->retention()};
}

void BackupSchedule::Start() {
  // The journal must still reach back to a backup while the next one is written, or is retried.
  const Duration retention =
      context_.membership == nullptr ? absl::InfiniteDuration() : context_.membership->retention();
  interval_ = options_.interval.value_or(std::min(kDefaultBackupInterval, retention / 2));
  if (interval_ >= retention) {
    WarnNotRestorable(*context_.host.log,
                      "backup.interval is not shorter than the journal's retention");
  }
  // The key is secret, so the id is derived from it.
  const std::string id = Hmac().Of(std::to_string(context_.engine->identity_key()), {"backups"});
  prefix_ = fmt::format("sluice-{}-", absl::BytesToHexString(id.substr(0, 4)));
  context_.backup_worker->Post([this] { Poll(); });
}

bool BackupSchedule::has_failed() const {
  return has_failed_ || std::chrono::steady_clock::now() > stuck_at_.load();
}

void BackupSchedule::Poll() {
  const Time now = context_.clock->Now();
  const bool was_clock_set_back = due_ > now + interval_;
  if (now >= due_ || was_clock_set_back) {
    stuck_at_ = env::After(std::chrono::steady_clock::now(), std::max(interval_, kBackupStuckMin));
    const StatusOr<Time> next = WriteIfDue(now);
    stuck_at_ = env::MonotonicTime::max();
    due_ = next.value_or(context_.clock->Now() + std::min(interval_, kBackupRetryMax));
    if (!next.ok()) {
      context_.host.log->Error("backup_failed",
                               {{"dir", options_.to}, {"reason", Message(next.status())}});
    }
    has_failed_ = !next.ok();
  }
  const bool is_restorable = context_.membership == nullptr || Describe().restorable;
  if (std::exchange(was_restorable_, is_restorable) && !is_restorable) {
    WarnNotRestorable(*context_.host.log, "no backup is younger than the journal's retention");
  }
  context_.backup_worker->PostAfter(kBackupPollInterval, [this] { Poll(); });
}

StatusOr<std::vector<BackupSchedule::Backup>> BackupSchedule::ListOwn() const {
  SLUICE_ASSIGN_OR_RETURN(const std::vector<std::string> names, files_.List(options_.to));
  std::vector<Backup> backups;
  for (const std::string& name : names) {
    if (!name.starts_with(prefix_)) continue;
    Backup backup{.path = env::JoinPath(options_.to, name),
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

Status BackupSchedule::Remove(const Backup& backup) const {
  if (backup.is_partial) return env::RemoveTree(files_, backup.path);
  SLUICE_RETURN_IF_ERROR(files_.Rename(backup.path, backup.path + kPartialSuffix));
  SLUICE_RETURN_IF_ERROR(files_.SyncDirectory(options_.to));
  context_.host.log->Info("backup_removed", {{"dir", backup.path}});
  return env::RemoveTree(files_, backup.path + kPartialSuffix);
}

StatusOr<Time> BackupSchedule::WriteIfDue(Time now) {
  if (!files_.Stat(options_.to).ok()) {
    // Parents are not created, because a missing one is usually a volume that is not mounted.
    SLUICE_RETURN_IF_ERROR(files_.CreateDirectory(options_.to));
    SLUICE_RETURN_IF_ERROR(files_.SyncDirectory(env::JoinPath(options_.to, "..")));
  }
  SLUICE_ASSIGN_OR_RETURN(std::vector<Backup> backups, ListOwn());
  Status removed;  // a folder that cannot be removed must not prevent new backups
  for (const Backup& backup : backups) {
    if (backup.is_partial) removed.Update(Remove(backup));
  }
  std::erase_if(backups, [](const Backup& backup) { return backup.is_partial; });
  // Backups that a wrong clock has dated in the future count as the oldest.
  std::ranges::stable_partition(backups, [now](const Backup& backup) { return backup.time > now; });

  // The journal does not continue a backup from before the cluster's adoption or recovery.
  const ClusterMark mark = CurrentMark();
  const bool is_newest_usable = !backups.empty() && backups.back().time <= now &&
                                ReadClusterMark(files_, backups.back().path) == mark;
  newest_us_ = is_newest_usable ? ToMicros(backups.back().time) : 0;
  if (!is_newest_usable || backups.back().time + interval_ <= now) {
    const std::string path = env::JoinPath(
        options_.to, prefix_ + absl::FormatTime(kBackupTimeFormat, now, absl::UTCTimeZone()));
    SLUICE_RETURN_IF_ERROR(context_.engine->Backup(path + kPartialSuffix));
    SLUICE_RETURN_IF_ERROR(WriteClusterMark(files_, path + kPartialSuffix, mark));
    SLUICE_RETURN_IF_ERROR(files_.Rename(path + kPartialSuffix, path));
    SLUICE_RETURN_IF_ERROR(files_.SyncDirectory(options_.to));
    newest_us_ = ToMicros(now);
    on_written_();
    context_.host.log->Info("backup_written", {{"dir", path}});
    backups.push_back({now, path});
  }
  for (std::size_t i = 0; i + options_.keep < backups.size(); ++i) {
    removed.Update(Remove(backups[i]));
  }
  SLUICE_RETURN_IF_ERROR(removed);
  return backups.back().time + interval_;
}

}  // namespace sluice::server
