// SPDX-License-Identifier: Apache-2.0
#include "server/backup/restore_at_start.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <string>
#include <vector>

#include "base/value_text.h"
#include "engine/recovery/backup.h"
#include "env/sleep.h"
#include "server/backup/choice.h"
#include "server/backup/empty_start.h"
#include "server/backup/generation.h"
#include "server/backup/outdated_data.h"
#include "server/backup/restore.h"
#include "server/backup/takeover.h"
#include "server/data_replacement.h"
#include "sluice/status.h"

namespace sluice::server {
namespace {

constexpr std::chrono::seconds kRestoreLogInterval{5};
constexpr Duration kBriefTryLimit = absl::Seconds(5);
constexpr Duration kClockWaitMax = absl::Seconds(10);

std::string ServerOrShard(const std::string& shard) {
  return shard.empty() ? "a server that is not a shard" : "the shard " + shard;
}

/// The newest backup if it is this server's, or nothing if there are no backups at all. `ignored`
/// gets the rehearsals whose generations would otherwise make the choice ambiguous.
StatusOr<std::optional<StoredBackup>> FindOwnNewest(const BackupArchive& archive,
                                                    const std::string& shard,
                                                    std::vector<StoredBackup>* ignored) {
  SLUICE_ASSIGN_OR_RETURN(std::vector<StoredBackup> backups, archive.List());
  if (backups.empty()) return std::nullopt;
  const auto exact_time = std::bind_front(&BackupArchive::ExactTimeOf, &archive);
  const auto is_held = std::bind_front(&BackupArchive::IsOfHeldCopy, &archive);
  if (!ChooseNewest(backups, exact_time).ok())
    *ignored = FindRehearsals(backups, exact_time, is_held);
  std::erase_if(backups, [ignored](const StoredBackup& each) {
    return std::ranges::count(*ignored, each.series, &StoredBackup::series) > 0;
  });
  SLUICE_ASSIGN_OR_RETURN(StoredBackup newest, ChooseNewest(backups, exact_time, is_held));
  const BackupWriter writer = BackupWriter::Of(newest.series);
  if (!writer.is_cluster && writer.shard == shard) return newest;
  return InvalidArgument(
      "the newest backup was written by {}, but this is {}. Give each server a prefix of its own. "
      "If the data is "
      "meant for this server, restore it with `sluice restore --from {}`",
      writer.is_cluster ? "a cluster" : ServerOrShard(writer.shard), ServerOrShard(shard),
      newest.series);
}

Status DownloadBesideData(const Context& context, const BackupArchive& archive,
                          const StoredBackup& backup) {
  env::FileSystem& files = *context.host.files;
  SLUICE_ASSIGN_OR_RETURN(const std::string copy, BeginReplacement(files, context.data->path()));
  env::MonotonicTime log_at;
  const auto log_progress = [&](std::uint64_t done, std::uint64_t total) {
    const env::MonotonicTime now = std::chrono::steady_clock::now();
    if (now < log_at) return;
    log_at = now + kRestoreLogInterval;
    context.host.log->Info("restore_progress",
                           {{"from", backup.place}, {"bytes", done}, {"total", total}});
  };
  SLUICE_RETURN_IF_ERROR(Restore(archive, backup, files, copy, log_progress, nullptr));
  // After a crash during the installation, this file would make the data directory look like a
  // folder of backups.
  return files.Remove(env::JoinPath(copy, engine::kBackupManifestName));
}

/// If the clock of the previous machine was a little ahead, the first backup of this one would seem
/// to overlap its generation, and the next restore would ask for a choice.
void WaitForClockToPass(const Context& context, Time backup_time) {
  const Duration ahead = backup_time - context.host.clock->Now();
  if (ahead > absl::ZeroDuration() && ahead <= kClockWaitMax)
    env::SleepFor(ahead, context.host.stop);
}

/// The files that describe the data come first, so that no crash leaves the data without them.
Status InstallDownload(const Context& context, const StoredBackup& backup,
                       const Manifest& manifest) {
  env::FileSystem& files = *context.host.files;
  const std::string& dir = context.data->path();
  // The takeover leaves this generation again if another server has got there first.
  const Generation continued{backup.series, backup.manifest_name()};
  SLUICE_RETURN_IF_ERROR(manifest.is_last.value_or(false) ? continued.Save(files, dir)
                                                          : Generation::Forget(files, dir));
  SLUICE_RETURN_IF_ERROR(EmptyStart::Forget(files, dir));
  SLUICE_RETURN_IF_ERROR(RecordRestore(files, dir, backup, manifest, {}));
  SLUICE_RETURN_IF_ERROR(CommitReplacement(files, dir, /*aside=*/""));
  return context.data->InstallCopy(files);
}

Failure DownloadFailure(const StoredBackup& backup, const Status& status) {
  return {
      DataFailure(status).kind,
      absl::IsDataLoss(status)
          ? fmt::format(
                "the newest backup, {}, is damaged: {}. Run `sluice restore` with --time to use an "
                "earlier backup, or with --accept-damage to use what is left of this one",
                backup.place, Message(status))
          : fmt::format("{}: {}", backup.place, Message(status))};
}

/// The restored data lacks whatever an ignored copy has accepted. So this changes `manifest` into
/// that of an incomplete backup, for which the takeover reports that work may be missing.
void ReportHeldCopies(telemetry::Logger& log, const BackupArchive& archive,
                      const StoredBackup& restored, const std::vector<StoredBackup>& ignored,
                      Manifest* manifest) {
  if (manifest->is_of_held_copy) {
    log.Warn("held_copy_restored",
             {{"generation", restored.series},
              {"reason", "a server with hold_deliveries wrote the newest backup"},
              {"advice",
               "if that was a rehearsal, stop this server, and restore the generation before it "
               "with `sluice restore --from`. In either case, send the work again that "
               "work_may_be_missing names"}});
  }
  for (const StoredBackup& each : ignored) {
    log.Warn("held_copy_ignored",
             {{"generation", each.series},
              {"reason", "a server with hold_deliveries wrote it while another server was running"},
              {"effect", "its changes are not restored, but its backups stay in the bucket"}});
    manifest->is_last = false;
    const auto start = TakeoverName::Parse(archive.ManifestOf(each).value_or(Manifest()).takeover);
    manifest->time = std::min(manifest->time, start ? start->time : each.time);
  }
}

std::optional<Failure> RestoreNewest(const Context& context, const BackupArchive& archive) {
  telemetry::Logger& log = *context.host.log;
  std::string downloaded;
  while (true) {
    std::vector<StoredBackup> ignored;
    const auto newest = FindOwnNewest(archive, context.options.shard.name, &ignored);
    if (!newest.ok()) return SettingsFailure(newest.status());
    if (!newest->has_value()) {
      log.Warn("no_backup_to_restore",
               {{"dir", context.options.backup.to}, {"effect", "the server starts empty"}});
      const Status status = Takeover::NoteOrigin(*context.host.files, context.data->path(), {});
      return status.ok() ? std::nullopt : std::optional(DataFailure(status));
    }
    const StoredBackup& backup = **newest;
    if (backup.place == downloaded) {
      StatusOr<Manifest> manifest = archive.ManifestOf(backup);
      if (!manifest.ok()) return DownloadFailure(backup, manifest.status());
      WaitForClockToPass(context, manifest->time);
      ReportHeldCopies(log, archive, backup, ignored, &*manifest);
      if (const Status status = InstallDownload(context, backup, *manifest); !status.ok())
        return DataFailure(status);
      log.Info("backup_restored",
               {{"from", backup.place}, {"time_of_backup", TimeText(backup.time)}});
      return std::nullopt;
    }
    // The previous server may have written its last backup during the download.
    if (!downloaded.empty()) {
      log.Warn("restore_repeated",
               {{"reason", "another server has written a newer backup meanwhile"},
                {"advice", "stop the previous server before you start the next one"}});
    }
    if (const Status status = DownloadBesideData(context, archive, backup); !status.ok())
      return DownloadFailure(backup, status);
    downloaded = backup.place;
  }
}

/// For a server that has no data without the bucket.
BucketOptions WaitForBucket(const Context& context) {
  const auto log_wait = [&context](const Status& error) {
    context.host.log->Warn("restore_waiting",
                           {{"dir", context.options.backup.to}, {"reason", Message(error)}});
  };
  return {.is_cancelled = [&context] { return context.host.stop.stop_requested(); },
          .on_retry = log_wait,
          .keeps_trying = [](Duration) { return true; },
          .open = context.host.open_bucket};
}

/// For a server that has its data, and must be able to start while the bucket is down.
BucketOptions TryBucketBriefly(const Context& context) {
  const env::MonotonicTime end = env::After(std::chrono::steady_clock::now(), kBriefTryLimit);
  const auto is_cancelled = [&context, end] {
    return context.host.stop.stop_requested() || std::chrono::steady_clock::now() >= end;
  };
  return {.is_cancelled = is_cancelled, .open = context.host.open_bucket};
}

Failure StoppedBeforeReady() { return {Failure::Kind::kStopped, "stopped before it was ready"}; }

}  // namespace

std::optional<Failure> RestoreAtStart(const Context& context) {
  const std::string& url = context.options.backup.to;
  const StatusOr<BackupArchive> archive =
      BackupArchive::Open(*context.host.files, url, WaitForBucket(context));
  std::optional<Failure> failure =
      archive.ok() ? RestoreNewest(context, *archive) : SettingsFailure(archive.status());
  IgnoreError(AbandonReplacement(*context.host.files, context.data->path()),
              "the next start removes it");
  if (context.host.stop.stop_requested()) return StoppedBeforeReady();
  if (failure) failure->message = fmt::format("cannot restore from {}: {}", url, failure->message);
  return failure;
}

std::optional<Failure> TakeOverAtStart(const Context& context, Takeover& takeover) {
  const Status status =
      takeover.Record(context.has_restored ? WaitForBucket(context) : TryBucketBriefly(context));
  if (status.ok()) return std::nullopt;
  if (context.host.stop.stop_requested()) return StoppedBeforeReady();
  if (context.has_restored) return SettingsFailure(status);
  context.host.log->Warn(
      "takeover_not_recorded",
      {{"reason", Message(status)},
       {"effect",
        "until the first backup, new work exists only on this disk, and a replacement would not "
        "know that it is missing"}});
  return std::nullopt;
}

std::optional<Failure> RefuseOutdatedData(const Context& context) {
  const config::ServerOptions& options = context.options;
  env::FileSystem& files = *context.host.files;
  const auto archive = BackupArchive::Open(files, options.backup.to, TryBucketBriefly(context));
  if (!archive.ok()) return std::nullopt;
  const auto newer = FindNewerBackup(files, options.data_dir,
                                     archive->List().value_or(std::vector<StoredBackup>()));
  if (!newer) return std::nullopt;
  return SettingsFailure(InvalidArgument(
      "the data in {0} is outdated, because another copy of this server has since "
      "written the backup {1}. To use that backup, move {0} aside and start again. "
      "To keep using {0} instead, start once without backup.restore_if_empty{2}",
      options.data_dir, newer->place,
      archive->IsOfHeldCopy(*newer)
          ? ". That copy ran with hold_deliveries, so keep this data if it was a rehearsal"
          : ""));
}

}  // namespace sluice::server
