// SPDX-License-Identifier: Apache-2.0
#pragma once

// A simulated disk in memory that keeps track of what is durable, for tests and the simulator. One
// seed determines all random choices.
//
// The fault model, on which the log relies:
//   - A sector (512 bytes) is written completely or not at all. After a power failure, each sector
//   has
//     any prefix of its unsynced writes.
//   - An unsynced file size may be any size that the file had since its last sync.
//   - Any subset of the unsynced changes of names survives. A rename is one change, which is
//     unsynced until both its folders are synced. A file whose name is lost is lost, synced or not.
//   - After a failed sync, some sectors are on disk. The others will not be written unless the
//   caller
//     writes them again, although reads return them.
//   - A killed process (`Kill`) loses no writes.
//
// Threading: any thread; one lock. Handles from before a crash fail with UNAVAILABLE, since the
// process that had them no longer exists.

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <random>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "env/file_system.h"
#include "env/sim/inode.h"
#include "sluice/env/mutex.h"

namespace sluice::env {

inline constexpr std::uint64_t kSimSectorBytes = 512;

/// The operations that change the disk, which FailAfter and StopAfter count.
enum class SimOperation : std::uint8_t {
  kCreate,
  kWrite,
  kZero,
  kTruncate,
  kSyncData,
  kCreateDirectory,
  kRemove,
  kRename,
  kLink,
  kSyncDirectory,
};

class SimFileSystem : public FileSystem {
 public:
  explicit SimFileSystem(std::uint64_t seed);
  ~SimFileSystem() override;

  StatusOr<std::unique_ptr<File>> Open(const std::string& path, OpenMode mode) override;
  StatusOr<FileStat> Stat(const std::string& path) const override;
  StatusOr<std::vector<std::string>> List(const std::string& dir) const override;
  Status CreateDirectory(const std::string& dir) override;
  Status Remove(const std::string& path) override;
  Status Rename(const std::string& from, const std::string& to) override;
  Status Link(const std::string& from, const std::string& to) override;
  Status SyncDirectory(const std::string& dir) override;
  StatusOr<std::unique_ptr<FileLock>> Lock(const std::string& path) override;
  StatusOr<std::uint64_t> FreeBytes(const std::string& dir) const override;

  /// A power failure: unsynced changes are lost, kept or torn, chosen by the seed. Ends a stop and
  /// removes pending faults.
  void Crash();
  /// The end of the process by SIGKILL: handles and locks are gone. Writes stay readable, but
  /// unsynced ones are still not durable.
  void Kill();

  /// Makes the `calls`-th operation of this kind from now on (1: the next) fail with INTERNAL. A
  /// failing write writes a part, a failing sync syncs some sectors.
  void FailAfter(SimOperation operation, std::uint64_t calls);
  /// The power fails at the `operations`-th operation from now on. The seed chooses whether that
  /// one takes effect. Every later call fails until Crash or Kill.
  void StopAfter(std::uint64_t operations);
  [[nodiscard]] bool is_stopped() const;
  /// The number of operations so far, to choose a stop in a known range.
  [[nodiscard]] std::uint64_t operations() const;
  /// Limits the total size of all files; nullopt: no limit.
  void SetCapacity(std::optional<std::uint64_t> bytes);
  [[nodiscard]] std::uint64_t used_bytes() const;
  /// Sets a function that is called before each operation, without the lock. It can advance a
  /// virtual clock to simulate a slow disk.
  void SetHook(std::function<void(SimOperation, const std::string& path)> hook);
  /// Flips one bit on disk and in unsynced writes. Requires: the byte exists.
  void FlipBit(const std::string& path, std::uint64_t offset, int bit);

 private:
  using Change = SimChange;
  using Inode = SimInode;
  class Handle;
  class LockHandle;

  /// A folder and a name in it, which stay the same when the folder is renamed. At the top, the
  /// folder is null, and the name is the whole path.
  using Entry = std::pair<std::shared_ptr<Inode>, std::string>;
  /// An unsynced change of a name. `to` is set for a rename.
  struct NameChange {
    Entry entry;
    std::shared_ptr<Inode> inode = {};  // null: the name is removed
    std::optional<Entry> to = {};
    std::set<std::shared_ptr<Inode>> unsynced_folders;
  };
  enum class Verdict : std::uint8_t { kGo, kFail, kStopBefore, kStopAfter };
  using Names = std::map<std::string, std::shared_ptr<Inode>>;

  StatusOr<Verdict> Begin(SimOperation operation) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  Status End(Verdict verdict) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  Status CheckAlive(std::uint64_t generation) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  Status CheckParent(const std::string& path) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  Inode* Find(const std::string& path) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void ChangeName(const std::string& path, std::shared_ptr<Inode> inode)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  Entry EntryOf(const std::string& path) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  bool HasContent(const std::string& dir) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void MakeDurable(const NameChange& change) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void RecoverNames(const std::shared_ptr<Inode>& folder, const std::string& prefix)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  static void Apply(const Change& change, std::string* content);
  Status Record(Inode& inode, Change change, Verdict verdict) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void SyncSome(Inode& inode) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Settle(Inode& inode) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void SettleNames() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void EndProcess() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  std::uint64_t Random(std::uint64_t below) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  std::uint64_t UsedBytes() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  void RunHook(SimOperation operation, const std::string& path);

  mutable Mutex mutex_;
  std::mt19937_64 random_ ABSL_GUARDED_BY(mutex_);
  Names names_ ABSL_GUARDED_BY(mutex_);
  std::map<Entry, std::shared_ptr<Inode>> names_durable_ ABSL_GUARDED_BY(mutex_);
  std::vector<NameChange> name_changes_ ABSL_GUARDED_BY(mutex_);
  std::set<std::string> locks_ ABSL_GUARDED_BY(mutex_);
  std::uint64_t generation_ ABSL_GUARDED_BY(mutex_) = 1;  // the number of the current process
  std::uint64_t operations_ ABSL_GUARDED_BY(mutex_) = 0;
  std::optional<std::uint64_t> stop_at_ ABSL_GUARDED_BY(mutex_);
  bool is_stopped_ ABSL_GUARDED_BY(mutex_) = false;
  std::map<SimOperation, std::uint64_t> failures_ ABSL_GUARDED_BY(mutex_);
  std::optional<std::uint64_t> capacity_ ABSL_GUARDED_BY(mutex_);
  std::function<void(SimOperation, const std::string&)> hook_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace sluice::env
