// SPDX-License-Identifier: Apache-2.0
#include "engine/recovery/backup.h"

#include <algorithm>
#include <memory>
#include <span>

#include "base/disk_reserve.h"
#include "base/text.h"
#include "env/file_system.h"
#include "env/space_reserve.h"
#include "env/sync_name.h"

namespace sluice::engine {
namespace {

constexpr std::uint64_t kCopyChunkBytes = 1u << 20;
constexpr std::uint64_t kOtherFileBytesMax = 16u << 20;
// In a staged backup, the file `NAME.bytes` has the length of a linked file that is still written.
constexpr char kLengthSuffix[] = ".bytes";

struct FileCopy {
  std::string from;
  std::string to;
  std::uint64_t bytes = 0;
  bool is_complete = false;
};

/// A staged backup is on the data directory's disk, so it may use the reserve file.
env::SpaceReserve& SpaceReserveOf(const BackupSource& source) {
  env::SpaceReserve* const reserve = source.is_staged ? source.files.space_reserve() : nullptr;
  return reserve == nullptr ? env::SpaceReserve::None() : *reserve;
}

/// Whether the backup may go on to write another `bytes_left` to `dir`.
Status CheckRoom(const BackupSource& source, const std::string& dir, std::uint64_t bytes_left) {
  if (source.is_stopping) return Unavailable("the server is stopping");
  SLUICE_ASSIGN_OR_RETURN(const std::uint64_t free, source.files.FreeBytes(dir));
  SLUICE_ASSIGN_OR_RETURN(const std::uint64_t free_for_log, source.files.FreeBytes(source.log_dir));
  // Mounts, subvolumes and datasets hide that they share a disk, but report the same free space.
  const auto [least, most] = std::minmax(free, free_for_log);
  const bool is_shared = most - least <= source.free_bytes_reserve / 8;
  const std::uint64_t reserve = source.is_staged ? FreeBytesLeftByMoves(source.free_bytes_reserve)
                                                 : (is_shared ? 2 : 1) * source.free_bytes_reserve;
  if (free + SpaceReserveOf(source).bytes() >= reserve + bytes_left) return absl::OkStatus();
  return ResourceExhausted(
      "the disk of {} has {} bytes free; the backup needs {} more, and leaves {} to the server",
      dir, free, bytes_left, reserve);
}

/// `bytes_left`: of the whole backup, including this file.
Status CopyPrefix(const BackupSource& source, const FileCopy& file, std::uint64_t bytes_left) {
  const auto& [from, to, bytes, is_complete] = file;
  if (absl::IsNotFound(source.files.Stat(from).status())) return DataLoss("{} is missing", from);
  SLUICE_ASSIGN_OR_RETURN(const std::unique_ptr<env::File> in,
                          source.files.Open(from, env::OpenMode::kRead));
  SLUICE_ASSIGN_OR_RETURN(const std::unique_ptr<env::File> out,
                          source.files.Open(to, env::OpenMode::kCreateNew));
  std::string chunk(kCopyChunkBytes, '\0');
  for (std::uint64_t offset = 0; offset < bytes;) {
    SLUICE_RETURN_IF_ERROR(CheckRoom(source, env::ParentPath(to), bytes_left - offset));
    SLUICE_ASSIGN_OR_RETURN(
        const std::uint64_t got,
        in->ReadAt(offset, std::min<std::uint64_t>(kCopyChunkBytes, bytes - offset), chunk.data()));
    if (got == 0) return DataLoss("{} ends at byte {}, before byte {}", from, offset, bytes);
    const auto write = [&] { return out->WriteAt(offset, std::string_view(chunk).substr(0, got)); };
    SLUICE_RETURN_IF_ERROR(SpaceReserveOf(source).Spend(got, write));
    offset += got;
  }
  return out->SyncData();
}

/// Links come first, so that the size of the copies is known before the first one begins.
Status LinkOrCopy(const BackupSource& source, std::vector<FileCopy> files) {
  // Only complete files may be hard links: the server still writes to the others.
  std::erase_if(files, [&source](const FileCopy& file) {
    return file.is_complete && source.files.Link(file.from, file.to).ok();
  });
  std::uint64_t bytes_left = 0;
  for (const FileCopy& file : files) bytes_left += file.bytes;
  for (const FileCopy& file : files) {
    SLUICE_RETURN_IF_ERROR(CopyPrefix(source, file, bytes_left));
    bytes_left -= file.bytes;
  }
  return absl::OkStatus();
}

Status CopyStoreAndLog(const BackupSource& source, const std::string& dir,
                       std::span<const store::CheckpointFile> checkpoint) {
  const std::string store_copy = env::JoinPath(dir, kStoreDirName);
  const std::string log_copy = env::JoinPath(dir, kLogDirName);
  SLUICE_RETURN_IF_ERROR(source.files.CreateDirectory(store_copy));
  SLUICE_RETURN_IF_ERROR(source.files.CreateDirectory(log_copy));
  std::vector<FileCopy> files;
  for (const store::CheckpointFile& file : checkpoint) {
    const std::string to = env::JoinPath(store_copy, file.name);
    if (file.content.empty()) {
      files.push_back({file.path, to, file.bytes, file.is_complete});
    } else {
      SLUICE_RETURN_IF_ERROR(env::WriteFileAtomically(source.files, to, file.content));
    }
  }
  // Only the synced part of the log is copied, and the checkpoint may be ahead of it.
  source.sync_log();
  // Pinned again, because the checkpoint may have frames of segments that were begun since.
  const std::unique_ptr<log::Log::Pin> after = source.log.PinSegments();
  for (const log::Log::PinnedFile& file : after->files()) {
    const std::string to = env::JoinPath(log_copy, file.name);
    files.push_back({env::JoinPath(source.log_dir, file.name), to, file.synced_bytes,
                     file.is_complete || source.is_staged});
    if (source.is_staged && !file.is_complete) {
      SLUICE_RETURN_IF_ERROR(env::WriteFileAtomically(source.files, to + kLengthSuffix,
                                                      std::to_string(file.synced_bytes)));
    }
  }
  SLUICE_RETURN_IF_ERROR(LinkOrCopy(source, std::move(files)));
  SLUICE_RETURN_IF_ERROR(source.files.SyncDirectory(store_copy));
  return source.files.SyncDirectory(log_copy);
}

Status WriteMarker(env::FileSystem& files, const std::string& path, std::string_view content) {
  return env::WriteFileAtomically(files, path, content);
}

/// Requires: `dir` exists and is empty.
Status WriteCopy(const BackupSource& source, const std::string& dir) {
  env::FileSystem& files = source.files;
  SLUICE_RETURN_IF_ERROR(env::SyncNameIfPossible(files, dir));
  // Pinned first, so that the segments with everything that the checkpoint lacks are kept.
  const std::unique_ptr<log::Log::Pin> before = source.log.PinSegments();
  SLUICE_RETURN_IF_ERROR(WriteMarker(files, env::JoinPath(dir, kBackupStartedName), "1\n"));
  SLUICE_RETURN_IF_ERROR(source.store.Checkpoint(
      [&](auto checkpoint) { return CopyStoreAndLog(source, dir, checkpoint); }));
  for (const std::string& from : source.others) {
    const StatusOr<std::string> content = env::ReadFile(files, from, kOtherFileBytesMax);
    if (absl::IsNotFound(content.status())) continue;
    SLUICE_RETURN_IF_ERROR(content.status());
    const std::string to = env::JoinPath(dir, from.substr(from.rfind('/') + 1));
    SLUICE_RETURN_IF_ERROR(env::WriteFileAtomically(files, to, *content));
  }
  if (source.is_staged) return {};
  SLUICE_RETURN_IF_ERROR(files.SyncDirectory(dir));
  SLUICE_RETURN_IF_ERROR(WriteMarker(files, env::JoinPath(dir, kBackupManifestName), "1\n"));
  SLUICE_RETURN_IF_ERROR(files.Remove(env::JoinPath(dir, kBackupStartedName)));
  return files.SyncDirectory(dir);
}

/// The marker of an incomplete backup is removed last, in case of a crash on the way.
void RemoveCopy(env::FileSystem& files, const std::string& dir) {
  for (const char* const name : {kBackupManifestName, kLogDirName, kStoreDirName}) {
    IgnoreError(env::RemoveTree(files, env::JoinPath(dir, name)), "it may not have come so far");
  }
  IgnoreError(files.SyncDirectory(dir), "why there is no backup matters more");
  IgnoreError(env::RemoveTree(files, dir), "why there is no backup matters more");
}

}  // namespace

Status WriteBackup(const BackupSource& source, const std::string& dir) {
  if (source.files.Stat(dir).ok()) {
    return AlreadyExists("backup folder {} exists; name a new one", dir);
  }
  SLUICE_RETURN_IF_ERROR(source.files.CreateDirectory(dir));
  Status written = WriteCopy(source, dir);
  if (!written.ok()) RemoveCopy(source.files, dir);
  return written;
}

StatusOr<std::vector<BackupFile>> ListBackupFiles(env::FileSystem& files, const std::string& dir) {
  std::vector<BackupFile> list;
  for (const char* const folder : {kLogDirName, kStoreDirName}) {
    SLUICE_ASSIGN_OR_RETURN(const auto names, files.List(env::JoinPath(dir, folder)));
    for (const std::string& each : names) {
      const std::string name = env::JoinPath(folder, each);
      const std::string path = env::JoinPath(dir, name);
      SLUICE_ASSIGN_OR_RETURN(env::FileStat stat, files.Stat(path));
      if (stat.is_directory || each.ends_with(kLengthSuffix)) continue;
      if (std::ranges::binary_search(names, each + kLengthSuffix)) {
        SLUICE_ASSIGN_OR_RETURN(const std::string text,
                                env::ReadFile(files, path + kLengthSuffix, kOtherFileBytesMax));
        stat.bytes = ParseNumber<std::uint64_t>(text).value_or(0);
      }
      list.push_back({name, stat.bytes});
    }
  }
  if (const auto keys = files.Stat(env::JoinPath(dir, kSigningKeysName)); keys.ok())
    list.push_back({kSigningKeysName, keys->bytes});
  return list;
}

Status CheckBackupComplete(env::FileSystem& files, const std::string& dir) {
  const bool is_started = files.Stat(env::JoinPath(dir, kBackupStartedName)).ok();
  const bool is_complete = files.Stat(env::JoinPath(dir, kBackupManifestName)).ok();
  if (!is_started || is_complete) return absl::OkStatus();
  return FailedPrecondition(
      "{} is a backup that was cut short ({} is missing); take another backup or use an older one",
      dir, kBackupManifestName);
}

}  // namespace sluice::engine
