// SPDX-License-Identifier: Apache-2.0
#pragma once

// The generation in a bucket to which a single server writes (docs/format/bucket.md). It is kept in
// the data directory, but not in backups, so a restored server begins a new one. So does a copy of
// the directory, and a server that finds a backup there which it has not written.
//
// Threading: one thread; calls block.

#include <optional>
#include <string>
#include <vector>

#include "env/file_system.h"
#include "server/backup/manifest.h"

namespace sluice::server {

/// The server that has written a series of backups, as far as the name of the series tells.
struct BackupWriter {
  static BackupWriter Of(const std::string& series);

  std::string data;        // "sluice-ID" for a generation; otherwise the whole name
  std::string shard = {};  // empty unless a shard has written this generation
  bool is_cluster = false;
};

struct Generation {
  /// Returns the stored generation of `series` in `dir`, or a new one.
  static Generation Load(env::FileSystem& files, const std::string& dir, const std::string& series,
                         Time now);
  /// Returns the stored generation even if `dir` is a copy, which may not continue it.
  static std::optional<Generation> ReadStored(env::FileSystem& files, const std::string& dir);
  static Generation Begin(const std::string& series, Time now);
  /// Makes the server in `dir` begin a new generation.
  static Status Forget(env::FileSystem& files, const std::string& dir);
  Status Save(env::FileSystem& files, const std::string& dir) const;

  /// Whether another server has written one of these manifests.
  [[nodiscard]] bool IsShared(const std::vector<ManifestName>& found) const;

  std::string name;
  std::optional<ManifestName> last = {};  // saved before it is uploaded
};

}  // namespace sluice::server
