// SPDX-License-Identifier: Apache-2.0
#pragma once

// Knows what a power cut would leave of a folder on the real disk, for tests of code that cannot
// use SimFileSystem, such as RocksDB, SQLite and PosixFileSystem itself. It takes the place of
// fsync and fdatasync in the whole program, and remembers the bytes of each synced file and the
// names in each synced folder. While a watch exists, no sync reaches the disk, so its test never
// waits for one.
//
// Threading: any thread, but only one watch may exist at a time.

#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace sluice::env {

class SyncWatch {
 public:
  /// What is in `root` now counts as synced.
  explicit SyncWatch(std::string root);
  SyncWatch(const SyncWatch&) = delete;
  SyncWatch& operator=(const SyncWatch&) = delete;
  ~SyncWatch();

  /// The paths that a power cut could lose, change or bring back. It looks at `path`, which begins
  /// with the root, and at everything below it.
  [[nodiscard]] std::vector<std::string> Unsynced(const std::string& path) const;
  /// Fills the empty folder `to` with what is left of the root if all unsynced changes are lost.
  void CopySynced(const std::string& to) const;
  /// `hook` runs before each sync, on its thread. If it returns false, the sync fails with EIO.
  void SetHook(std::function<bool()> hook);

  /// For the replacements of fsync and fdatasync.
  bool Sync(int fd);

 private:
  class State;
  const std::unique_ptr<State> state_;
};

}  // namespace sluice::env
