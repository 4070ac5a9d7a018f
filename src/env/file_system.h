// SPDX-License-Identifier: Apache-2.0
#pragma once

// Files for the log, backups and the lock of the data directory: few operations, each with a
// defined durability. Nothing is buffered here, and nothing is durable before the call that makes
// it so:
//   - bytes and size of a file: `File::SyncData`;
//   - the creation or removal of a name: `FileSystem::SyncDirectory`.
// PosixFileSystem is the real one, MemoryFileSystem keeps files in memory, and SimFileSystem
// simulates a disk for tests; all pass testing/file_system_contract.h. RocksDB has its own.
//
// Threading: any thread may use a file system. A file has one writer at a time, and readers beside
// it. Ownership: files and locks must not outlive their file system. Failure: RESOURCE_EXHAUSTED
// for a full disk; PERMISSION_DENIED if the system refuses the operation, also on a read-only file
// system; INTERNAL for an error of the disk. After a failed write or sync the state of the affected
// bytes is unknown, and a later successful sync proves nothing, since Linux marks the pages clean.

#include <atomic>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "sluice/status.h"

namespace sluice::env {

enum class OpenMode : std::uint8_t {
  kRead,       // must exist
  kReadWrite,  // must exist
  kCreateNew,  // must not exist; readable and writable
  kCreate,     // created if it does not exist
};

/// The unit of WriteOverZeros.
inline constexpr std::uint64_t kBlockBytes = 4096;

class File {
 public:
  virtual ~File() = default;

  /// Writes `data` at `offset` and extends the file if necessary; a gap reads as zeros. Not
  /// durable. After an error, a part may be written.
  virtual Status WriteAt(std::uint64_t offset, std::string_view data) = 0;

  /// As WriteAt, for bytes that ZeroAt wrote or that are after the end. Writes whole blocks: the
  /// bytes before `offset` in the first block again, and zeros after `data` in the last, which may
  /// extend the file. This allows direct I/O, which saves a copy into the page cache; later reads
  /// may be slower.
  virtual Status WriteOverZeros(std::uint64_t offset, std::string_view data) = 0;

  /// Writes zeros, not a hole, and extends the file if necessary. A later write to them needs no
  /// new blocks and, on file systems that overwrite in place, cannot fail because the disk is full.
  /// Not durable.
  virtual Status ZeroAt(std::uint64_t offset, std::uint64_t bytes) = 0;

  /// Reads up to `bytes` into `out`; fewer only at the end of the file. A pipe ignores `offset`.
  virtual StatusOr<std::uint64_t> ReadAt(std::uint64_t offset, std::uint64_t bytes,
                                         char* out) const = 0;

  /// Makes bytes and size durable, but not the file's name.
  virtual Status SyncData() = 0;

  virtual Status Truncate(std::uint64_t bytes) = 0;
  [[nodiscard]] virtual StatusOr<std::uint64_t> Size() const = 0;
};

/// An exclusive lock on a file until its destruction or the end of the process.
class FileLock {
 public:
  virtual ~FileLock() = default;

  /// Whether another process can take over while this one is frozen (owned_file_system.h).
  [[nodiscard]] virtual bool can_be_lost() const { return false; }
  /// Code that bypasses the lock's file system must call this before each change, if the lock can
  /// be lost. Errors: ABORTED if it is lost.
  virtual Status Confirm() { return {}; }
};

/// Which processes a lock is sure to keep out.
struct LockReach {
  /// All of them, as on a local disk.
  bool is_complete = true;
  /// Otherwise, those that get the same text here, which identifies a mount in a running kernel.
  /// It is empty if the lock may keep out nobody.
  std::string mount = {};
};

struct FileStat {
  std::uint64_t bytes = 0;
  bool is_directory = false;
};

class SpaceReserve;

class FileSystem {
 public:
  virtual ~FileSystem() = default;

  /// The reserve from which WriteFileAtomically takes its space on a full disk. It may be null.
  [[nodiscard]] SpaceReserve* space_reserve() const { return space_reserve_; }

  /// Errors: NOT_FOUND, also for a missing folder, and ALREADY_EXISTS, depending on the mode.
  virtual StatusOr<std::unique_ptr<File>> Open(const std::string& path, OpenMode mode) = 0;

  /// Errors: NOT_FOUND.
  virtual StatusOr<FileStat> Stat(const std::string& path) const = 0;

  /// The names in a folder, sorted, without "." and "..". Errors: NOT_FOUND.
  virtual StatusOr<std::vector<std::string>> List(const std::string& dir) const = 0;

  /// Succeeds if the folder exists. Parents must exist.
  virtual Status CreateDirectory(const std::string& dir) = 0;

  /// Removes a file or an empty folder. Open handles keep working.
  /// Errors: NOT_FOUND; FAILED_PRECONDITION for a folder that is not empty.
  virtual Status Remove(const std::string& path) = 0;

  /// Atomic; replaces `to`. Durable after SyncDirectory of both folders.
  virtual Status Rename(const std::string& from, const std::string& to) = 0;

  /// Creates a hard link. Errors: NOT_FOUND, ALREADY_EXISTS;
  /// UNIMPLEMENTED across devices or where hard links do not exist.
  virtual Status Link(const std::string& from, const std::string& to) = 0;

  /// Makes changes of the names in `dir` durable: created, renamed, linked and removed files.
  virtual Status SyncDirectory(const std::string& dir) = 0;

  /// Locks `path` without waiting, and creates the file if necessary.
  /// Errors: FAILED_PRECONDITION when it is locked, also by this process.
  virtual StatusOr<std::unique_ptr<FileLock>> Lock(const std::string& path) = 0;
  /// Requires: this process has locked `path`.
  [[nodiscard]] virtual LockReach ReachOfLock(const std::string& /*path*/) const { return {}; }

  /// Bytes an unprivileged writer can still allocate on the device of `dir`.
  virtual StatusOr<std::uint64_t> FreeBytes(const std::string& dir) const = 0;

 private:
  friend class SpaceReserveUse;
  std::atomic<SpaceReserve*> space_reserve_ = nullptr;
};

/// Gives `files` a reserve for as long as this object lives.
class SpaceReserveUse {
 public:
  SpaceReserveUse(FileSystem& files, SpaceReserve* reserve) : files_(files) {
    files_.space_reserve_ = reserve;
  }
  SpaceReserveUse(const SpaceReserveUse&) = delete;
  SpaceReserveUse& operator=(const SpaceReserveUse&) = delete;
  ~SpaceReserveUse() { files_.space_reserve_ = nullptr; }

 private:
  FileSystem& files_;
};

/// `dir` and `name` with one separator between them.
[[nodiscard]] std::string JoinPath(std::string_view dir, std::string_view name);
/// The folder that holds `path`: "a/b" gives "a", "b" gives ".".
[[nodiscard]] std::string ParentPath(std::string_view path);

/// The content of a file, or of a pipe up to its end. Errors: NOT_FOUND; RESOURCE_EXHAUSTED when it
/// is larger than `bytes_max`.
StatusOr<std::string> ReadFile(FileSystem& fs, const std::string& path, std::uint64_t bytes_max);

/// Removes a file, a symbolic link, or a folder with its content. Errors: NOT_FOUND; after others a
/// part may be left.
Status RemoveTree(FileSystem& fs, const std::string& path);

/// Replaces the content of `path`, durably on return. After a crash, the file has either the old or
/// the new content. Uses `path` + ".new" as a temporary file.
Status WriteFileAtomically(FileSystem& fs, const std::string& path, std::string_view content);
/// The same for content in several parts.
Status WriteFileAtomically(FileSystem& fs, const std::string& path,
                           std::span<const std::string_view> parts);

/// The two steps of WriteFileAtomically: WriteDraft writes the new content durably to `path` +
/// ".new", and PublishDraft replaces `path` by it.
Status WriteDraft(FileSystem& fs, const std::string& path, std::span<const std::string_view> parts);
Status PublishDraft(FileSystem& fs, const std::string& path);

}  // namespace sluice::env
