// SPDX-License-Identifier: Apache-2.0

// `sluice restore SOURCE DIR`: makes a data directory from a backup, without a server.

#include <sys/stat.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <chrono>
#include <filesystem>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_replace.h"
#include "base/value_text.h"
#include "cli/common/exit_code.h"
#include "cli/common/flags.h"
#include "cli/common/terminal.h"
#include "cli/serve/commands.h"
#include "engine/recovery/backup.h"
#include "env/posix/file_system.h"
#include "server/backup/choice.h"
#include "server/backup/outdated_data.h"
#include "server/backup/restore.h"
#include "server/data_directory.h"
#include "sluice/env/system.h"
#include "sluice/status.h"

namespace sluice::cli {
namespace {

using server::StoredBackup;

constexpr std::chrono::seconds kRestoreProgressInterval{2};
/// For each request. A restore that gives up has to download everything again.
constexpr int kRestoreRetryMinutes = 5;

/// A source without backups may name a generation or a manifest. `archive` then becomes its prefix.
/// `listed` gets all backups of `archive`.
StatusOr<std::vector<StoredBackup>> ListSource(env::FileSystem& files, const std::string& source,
                                               std::optional<server::BackupArchive>* archive,
                                               std::vector<StoredBackup>* listed) {
  const server::BucketOptions options{
      .on_retry =
          [](const Status& error) {
            // Other errors get only a few attempts.
            if (!absl::IsUnavailable(error)) return PrintError("{}; retrying", Message(error));
            PrintError("{}; retrying for up to {} minutes", Message(error), kRestoreRetryMinutes);
          },
      .keeps_trying = [](Duration spent) { return spent < absl::Minutes(kRestoreRetryMinutes); }};
  SLUICE_ASSIGN_OR_RETURN(auto whole, server::BackupArchive::Open(files, source, options));
  SLUICE_ASSIGN_OR_RETURN(*listed, archive->emplace(std::move(whole)).List());
  const std::size_t slash = source.rfind("/sluice-");
  if (!listed->empty() || slash == std::string::npos || slash == 0 || source[slash - 1] == '/')
    return *listed;
  SLUICE_ASSIGN_OR_RETURN(auto prefix,
                          server::BackupArchive::Open(files, source.substr(0, slash), options));
  SLUICE_ASSIGN_OR_RETURN(*listed, archive->emplace(std::move(prefix)).List());
  std::vector<StoredBackup> backups = *listed;
  std::erase_if(backups, [folder = env::JoinPath(source, "")](const StoredBackup& each) {
    return !(each.place + '/').starts_with(folder);
  });
  return backups;
}

void ReportOpenedFolders(const env::FileSystem& files, const std::string& source) {
  std::vector<std::string> paths{source};
  for (const std::string& name : files.List(source).value_or(std::vector<std::string>()))
    paths.push_back(env::JoinPath(source, name));
  for (const std::string& path : paths) {
    if (files.List(path).ok() && server::DataDirectory::WasOpened(files, path))
      PrintError(
          "the backup {} is left out because a server has run on it and may have changed it; to "
          "use it anyway, copy the folder",
          path);
  }
}

void SuggestEarlierBackup(const std::vector<StoredBackup>& backups, const StoredBackup& damaged) {
  Time earlier = absl::InfinitePast();
  for (const StoredBackup& each : backups) {
    if (each.time < damaged.time) earlier = std::max(earlier, each.time);
  }
  if (earlier != absl::InfinitePast())
    PrintError("to use an earlier backup, pass --time {}", TimeText(earlier));
}

/// The series with the latest backup comes last, so that a server's generations are in order.
void PrintBackups(std::vector<StoredBackup> backups, bool is_json) {
  std::map<std::string, Time> ends;
  for (const StoredBackup& each : backups) ends[each.series] = each.time;
  std::ranges::stable_sort(backups, {},
                           [&ends](const StoredBackup& each) { return ends.at(each.series); });
  if (!is_json) PrintLine("{:<22} {}", "TIME", "FROM");
  for (const StoredBackup& each : backups) {
    if (is_json) {
      PrintJson(nlohmann::json{
          {"time", TimeText(each.time)}, {"from", each.series}, {"place", each.place}});
    } else {
      PrintLine("{:<22} {}", TimeText(each.time), each.series);
    }
  }
}

std::string QuotedForShell(const std::string& path) {
  const auto is_plain = [](unsigned char c) {
    return absl::ascii_isalnum(c) || c == '/' || c == '.' || c == '-' || c == '_';
  };
  if (std::ranges::all_of(path, is_plain)) return path;
  return fmt::format("'{}'", absl::StrReplaceAll(path, {{"'", R"('\'')"}}));
}

/// Only the user who has restored the files can read them, but the server probably runs as the
/// owner of `dir`. The exception is root, who owns many volumes and can read any file.
void WarnIfOwnerIsLockedOut(const std::string& dir) {
  std::error_code error;
  // `chown -R` does not enter a symbolic link.
  const std::string path = std::filesystem::canonical(dir, error).string();
  struct stat folder = {};
  struct stat restored = {};
  if (error || ::stat(path.c_str(), &folder) != 0 ||
      ::stat(env::JoinPath(path, engine::kStoreDirName).c_str(), &restored) != 0) {
    return;
  }
  if (folder.st_uid == restored.st_uid || folder.st_uid == 0) return;
  PrintError(
      "warning: {} belongs to another user, whose server cannot read the restored files. Before "
      "you start that server, run this as root: chown -R {}:{} {}",
      dir, folder.st_uid, folder.st_gid, QuotedForShell(path));
}

class RestoreCommand {
 public:
  void AddTo(Registry& registry);

 private:
  CommandResult Run() const;

  std::string source_;
  std::string dir_;
  std::string series_;
  std::string time_;
  bool only_lists_ = false;
  bool only_verifies_ = false;
  bool accepts_damage_ = false;
  bool is_json_ = false;
};

void RestoreCommand::AddTo(Registry& registry) {
  CLI::App* const command = OnlyReportsItsWork(
      registry.Add("restore", "Download and verify a backup as a new data directory.", this,
                   &RestoreCommand::Run));
  command
      ->add_option("SOURCE", source_,
                   "Where the backups are: s3://BUCKET/PREFIX, gs://BUCKET/PREFIX or a folder")
      ->required()
      ->check(&CheckNotEmpty);
  CLI::Option* const dir =
      command->add_option("DIR", dir_, "A new or empty directory for the restored data");
  command
      ->add_option("--from", series_,
                   "Server whose backups to use, if several share SOURCE. --list shows their names")
      ->type_name("NAME")
      ->check(&CheckNotEmpty);
  command
      ->add_option(
          "--time", time_,
          "Use the last backup made by this time; a duration such as 2h means that long ago")
      ->type_name("TIME")
      ->check(&CheckNotEmpty);
  CLI::Option* const list =
      command->add_flag("--list", only_lists_, "Only list the backups")->excludes(dir);
  command->add_flag("--verify", only_verifies_, "Only verify the backup; nothing is written")
      ->excludes(dir, list);
  command
      ->add_flag("--accept-damage", accepts_damage_,
                 "Restore the backup even if it is damaged, with zeros in place of missing data")
      ->needs(dir);
  command->add_flag("--json", is_json_, "With --list, print one JSON object per line")->needs(list);
}

CommandResult RestoreCommand::Run() const {
  if (dir_.empty() && !only_lists_ && !only_verifies_)
    return InvalidArgument("name a directory for the data, or pass --list or --verify");
  if (BucketUrl::IsMeant(dir_))
    return InvalidArgument(
        "the bucket comes first, and then the directory: sluice restore SOURCE DIR");
  Time through = absl::InfiniteFuture();
  if (!time_.empty()) {
    SLUICE_ASSIGN_OR_RETURN(const std::string moment, ParseMoment("time", time_));
    SLUICE_ASSIGN_OR_RETURN(through, ParseTime(moment));
  }
  ::umask(S_IRWXG | S_IRWXO);  // the data has bodies and private keys
  env::PosixFileSystem files;
  if (!dir_.empty()) SLUICE_RETURN_IF_ERROR(server::CheckRestoreTarget(files, dir_));
  std::optional<server::BackupArchive> archive;
  std::vector<StoredBackup> listed;
  SLUICE_ASSIGN_OR_RETURN(auto backups, ListSource(files, source_, &archive, &listed));
  if (!BucketUrl::IsMeant(source_)) ReportOpenedFolders(files, source_);
  if (backups.empty())
    return NotFound(
        "{} has no backups; give the whole value of backup.to, the server's setting, including any "
        "prefix",
        source_);
  std::erase_if(backups, [this](const StoredBackup& each) {
    return !series_.empty() && each.series != series_ &&
           ("-" + each.series).find("-" + series_ + "-") == std::string::npos;
  });
  if (backups.empty())
    return NotFound("{} has no backups of {}; --from takes a name that --list shows", source_,
                    series_);
  const auto exact_time = std::bind_front(&server::BackupArchive::ExactTimeOf, &*archive);
  const auto is_held = std::bind_front(&server::BackupArchive::IsOfHeldCopy, &*archive);
  // The time must not make the choice between servers.
  if (!only_lists_)
    SLUICE_RETURN_IF_ERROR(server::ChooseNewest(backups, exact_time, is_held).status());
  std::erase_if(backups, [&through](const StoredBackup& each) { return each.time > through; });
  if (backups.empty())
    return NotFound("all backups in {} are later than {}; see --list", source_, time_);
  if (only_lists_) {
    PrintBackups(std::move(backups), is_json_);
    return ExitCode::kOk;
  }

  SLUICE_ASSIGN_OR_RETURN(const StoredBackup backup,
                          server::ChooseNewest(backups, exact_time, is_held));
  const std::string name =
      fmt::format("the backup of {} from {}", TimeText(backup.time), backup.series);
  if (is_held(backup)) {
    PrintError(
        "warning: a server with hold_deliveries wrote {}, so work may be missing; if that was a "
        "rehearsal, choose another backup with --list and --from",
        name);
  }
  if (const Time now = env::SystemClock().Now();
      time_.empty() && backup.time > now &&
      std::ranges::min(backups, {}, &StoredBackup::time).time <= now) {
    PrintError(
        "warning: {} is dated in the future, so it may not be the last one written; --time 0s "
        "skips it",
        name);
  }
  const auto warn = [](const Status& damage) { PrintError("warning: {}", Message(damage)); };
  auto report_at = std::chrono::steady_clock::now();
  const Status status = server::Restore(
      *archive, backup, files, dir_,
      [&](std::uint64_t done, std::uint64_t total) {
        if (std::chrono::steady_clock::now() < report_at) return;
        report_at = std::chrono::steady_clock::now() + kRestoreProgressInterval;
        PrintError("reading {}: {} of {} MiB", name, done >> 20, (total >> 20) + 1);
      },
      accepts_damage_ ? server::AcceptDamage(warn) : nullptr);
  if (absl::IsDataLoss(status)) {
    PrintError("{} is damaged: {}", name, Message(status));
    SuggestEarlierBackup(backups, backup);
    if (!accepts_damage_)
      PrintError("if every backup is damaged, you can still restore one with --accept-damage");
    return ExitCode::kDataDamaged;
  }
  SLUICE_RETURN_IF_ERROR(status);
  if (!dir_.empty() && BucketUrl::IsMeant(source_)) {
    SLUICE_ASSIGN_OR_RETURN(const server::Manifest manifest, archive->ManifestOf(backup));
    SLUICE_RETURN_IF_ERROR(server::RecordRestore(files, dir_, backup, manifest, listed));
  }
  if (only_verifies_) {
    PrintLine("verified {}", name);
  } else {
    PrintLine("restored {} to {}", name, dir_);
    WarnIfOwnerIsLockedOut(dir_);
  }
  return ExitCode::kOk;
}

}  // namespace

void AddRestoreCommand(Registry& registry) { registry.Make<RestoreCommand>()->AddTo(registry); }

}  // namespace sluice::cli
