// SPDX-License-Identifier: Apache-2.0
#include "server/copy_fetcher.h"

#include <chrono>
#include <utility>

#include "base/codec.h"
#include "base/hmac.h"
#include "engine/records/cluster_records.h"
#include "engine/recovery/backup.h"
#include "engine/recovery/recovery.h"
#include "engine/recovery/verification.h"
#include "journal/inspection.h"
#include "server/data_replacement.h"
#include "sluice/status.h"
#include "store/rocksdb_store.h"

namespace sluice::server {
namespace {

constexpr Duration kFetcherPollInterval = absl::Milliseconds(200);
/// Other nodes get this long to respond to the first status record before a backup is considered.
constexpr Duration kDonorsWait = absl::Seconds(4);
constexpr std::chrono::seconds kProgressLogInterval{5};
constexpr std::uint64_t kVerificationCacheBytes = 4u << 20;

/// Whether no other source needs to be tried.
bool EndsSearch(const Status& status) { return status.ok() || absl::IsResourceExhausted(status); }

}  // namespace

CopyFetcher::CopyFetcher(Dependencies dependencies) : parts_(std::move(dependencies)) {
  thread_.Post([this] { Poll(); });
}

Status CopyFetcher::CheckStillNeeded() const {
  const bool is_needed =
      !is_stopping_ && parts_.node.view().replica_state == journal::ReplicaState::kNeedsCopy;
  return is_needed ? Status() : Unavailable("the node no longer needs the copy");
}

void CopyFetcher::Poll() {
  const env::MonotonicTime now = std::chrono::steady_clock::now();
  if (!CheckStillNeeded().ok()) {
    try_at_ = {};
  } else if (try_at_ == env::MonotonicTime()) {
    try_at_ = env::After(now, kDonorsWait);
    parts_.log.Warn("copy_needed", {{"reason", parts_.node.repair_state().own.activity}});
  } else if (now >= try_at_ || parts_.node.repair_state().Donors() != donors_) {
    const Status status = TrySources();
    IgnoreError(AbandonReplacement(parts_.files, parts_.options.data_dir),
                "the next try removes it");
    if (is_stopping_) return;
    if (!status.ok() && parts_.on_no_copy && now >= try_at_) {
      parts_.log.Warn("copy_unavailable", {{"reason", Message(status)}});
      return parts_.on_no_copy();
    }
    if (status.ok() || (EndsSearch(status) && !parts_.on_no_copy)) return parts_.on_done(status);
    parts_.node.Announce(std::string(Message(status)), "");
    parts_.log.Warn("copy_unavailable", {{"reason", Message(status)}});
    try_at_ = env::After(std::chrono::steady_clock::now(), backoff_.Next(random_));
  }
  thread_.PostAfter(kFetcherPollInterval, [this] { Poll(); });
}

Status CopyFetcher::TrySources() {
  const journal::RepairState state = parts_.node.repair_state();
  donors_ = state.Donors();
  std::string of_peers =
      "no running node has data that is recent enough to catch up from the journal";
  for (const std::string& donor : donors_) {
    Status status = TryPeer(donor);
    if (EndsSearch(status)) return status;
    parts_.log.Warn("copy_failed", {{"from", donor}, {"reason", Message(status)}});
    of_peers = fmt::format("the copy from {} failed: {}", donor, Message(status));
  }
  Status of_backups = TryBackups(state.cluster_id);
  if (EndsSearch(of_backups)) return of_backups;
  if (Status status = TryWholeJournal(); EndsSearch(status)) return status;
  return Unavailable("waiting for a copy: {}; {}", of_peers, Message(of_backups));
}

Status CopyFetcher::TryBackups(std::uint64_t cluster_id) {
  const std::string& place = parts_.options.backup.to;
  if (place.empty()) return Unavailable("backup.to is not set");
  const auto archive = BackupArchive::Open(
      parts_.files, place, {.is_cancelled = [this] { return is_stopping_.load(); }});
  const auto backups = archive.ok() ? archive->List(cluster_id) : archive.status();
  if (!backups.ok()) return Unavailable("{} cannot be read: {}", place, Message(backups.status()));
  Status of_newest = Unavailable("{} has no backup of this cluster", place);
  for (auto backup = backups->rbegin(); backup != backups->rend(); ++backup) {
    Status status = TryBackup(*archive, *backup);
    if (EndsSearch(status)) return status;
    if (backup == backups->rbegin())
      of_newest = Unavailable("the backup {} is unusable: {}", backup->place, Message(status));
  }
  return of_newest;
}

Status CopyFetcher::TryPeer(const std::string& donor) {
  std::string token;
  while (token.size() < Hmac::kBytes) ByteWriter(&token).U64(random_.Bits());
  parts_.node.Announce("requesting a copy from " + donor, front::cluster::GrantOf(token, donor));
  SLUICE_ASSIGN_OR_RETURN(
      auto source, front::cluster::OpenPeerCopy(donor, parts_.security, token, is_stopping_));
  return Fetch(std::move(source), donor);
}

Status CopyFetcher::TryBackup(const BackupArchive& archive, const StoredBackup& backup) {
  const std::string& path = backup.place;
  if (const auto found = rejected_backups_.find(path); found != rejected_backups_.end())
    return found->second;
  StatusOr<OpenedBackup> opened = archive.Read(backup);
  Status status = opened.ok() ? Fetch(std::move(opened->source), path) : opened.status();
  if (!status.ok()) parts_.log.Warn("copy_failed", {{"from", path}, {"reason", Message(status)}});
  if (absl::IsDataLoss(status) || absl::IsFailedPrecondition(status))
    rejected_backups_[path] = status;
  return status;
}

// The copy is empty, and the node then reads the journal from its first record.
Status CopyFetcher::TryWholeJournal() {
  const journal::RepairState state = parts_.node.repair_state();
  if (parts_.node.data().is_empty || state.own.recoveries.floor >= 0) {
    return FailedPrecondition("this node cannot rebuild its data from the journal alone");
  }
  SLUICE_ASSIGN_OR_RETURN(const auto journal, parts_.open_journal());
  SLUICE_ASSIGN_OR_RETURN(const bool is_whole,
                          journal::HasWholeHistory(*journal, state.cluster_id));
  if (!is_whole) return FailedPrecondition("the journal no longer has its oldest records");
  SLUICE_RETURN_IF_ERROR(BeginReplacement(parts_.files, parts_.options.data_dir).status());
  return Commit(journal::kFromJournal);
}

Status CopyFetcher::Fetch(std::unique_ptr<Source> source, const std::string& origin) {
  SLUICE_ASSIGN_OR_RETURN(const std::string dir,
                          BeginReplacement(parts_.files, parts_.options.data_dir));
  SLUICE_RETURN_IF_ERROR(Download(*source, origin, dir));
  source.reset();
  parts_.node.Announce("verifying the copy from " + origin, "");
  SLUICE_ASSIGN_OR_RETURN(const journal::Position position, Verify(dir));
  SLUICE_ASSIGN_OR_RETURN(const auto journal, parts_.open_journal());
  SLUICE_ASSIGN_OR_RETURN(const bool is_in_journal, journal::Contains(*journal, position.link));
  SLUICE_RETURN_IF_ERROR(
      parts_.node.repair_state().CheckCopy(position, journal->bounds().first, is_in_journal));
  return Commit(origin);
}

Status CopyFetcher::Download(Source& source, const std::string& origin, const std::string& dir) {
  env::FileSystem& files = parts_.files;
  const std::uint64_t total = BytesOf(source);
  SLUICE_ASSIGN_OR_RETURN(const std::uint64_t free, files.FreeBytes(dir));
  if (const std::uint64_t needed = total + parts_.engine.free_bytes_reserve; free < needed) {
    return ResourceExhausted(
        "the disk of {} has {} MiB free, but the copy from {} needs {} MiB. The node deletes no "
        "data by itself: add space, or remove what you no longer need from the data directory",
        parts_.options.data_dir, free >> 20, origin, needed >> 20);
  }
  env::MonotonicTime log_at;
  return CopyFiles(source, files, dir, /*threads=*/1, [&](std::uint64_t done) {
    parts_.node.Announce(
        fmt::format("copying from {}: {} of {} MiB", origin, done >> 20, total >> 20), "");
    if (const env::MonotonicTime now = std::chrono::steady_clock::now(); now >= log_at) {
      log_at = now + kProgressLogInterval;
      parts_.log.Info("copy_progress", {{"from", origin}, {"bytes", done}, {"total", total}});
    }
    return CheckStillNeeded();
  });
}

StatusOr<journal::Position> CopyFetcher::Verify(const std::string& dir) {
  SLUICE_ASSIGN_OR_RETURN(const auto store,
                          store::OpenRocksDb({.path = env::JoinPath(dir, engine::kStoreDirName),
                                              .block_cache_bytes = kVerificationCacheBytes,
                                              .create_if_missing = false,
                                              .flush_on_close = true}));
  log::Options options = parts_.engine.log;
  options.has_all_applied = true;
  SLUICE_ASSIGN_OR_RETURN(const engine::Recovered recovered,
                          engine::Recover(parts_.files, env::JoinPath(dir, engine::kLogDirName),
                                          options, *store, /*fresh_id_key=*/0));
  const auto check = [this](std::uint64_t) { return CheckStillNeeded(); };
  const auto every_file = [&](const std::string&, std::uint64_t) -> StatusOr<bool> {
    SLUICE_RETURN_IF_ERROR(check(0));
    return true;
  };
  SLUICE_RETURN_IF_ERROR(store->VerifyFiles(every_file));
  SLUICE_RETURN_IF_ERROR(engine::VerifyMessages(*store, parts_.files,
                                                env::JoinPath(dir, engine::kLogDirName), 0, check));
  SLUICE_ASSIGN_OR_RETURN(const journal::LocalData data, engine::ReadLocalData(*store));
  return data.position;
}

Status CopyFetcher::Commit(std::string_view origin) {
  SLUICE_RETURN_IF_ERROR(CheckStillNeeded());
  const std::string& dir = parts_.options.data_dir;
  const std::string aside = parts_.node.data().is_empty
                                ? ""
                                : absl::FormatTime("replaced-%E4Y%m%dT%H%M%E3SZ",
                                                   parts_.clock.Now(), absl::UTCTimeZone());
  SLUICE_RETURN_IF_ERROR(CommitReplacement(parts_.files, dir, aside));
  parts_.log.Info("copy_verified", {{"from", origin}});
  if (!aside.empty()) {
    parts_.log.Warn("data_set_aside", {{"dir", env::JoinPath(dir, aside)},
                                       {"advice", "delete it when you no longer need it"}});
  }
  return {};
}

}  // namespace sluice::server
