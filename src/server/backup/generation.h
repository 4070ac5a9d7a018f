// SPDX-License-Identifier: Apache-2.0
#pragma once

// Tracks the bucket folder to which a server outside a cluster writes its backups. Such a folder is
// called a generation, and only one server writes to it at a time (docs/format/bucket.md).
//
// The generation's name is kept in the data directory but not in backups, so a restored server
// begins a new generation, and cannot overwrite or remove the backups of the original server. A
// server also begins a new generation if it runs on a copy of the directory, or if it finds another
// server's backup in its generation. The exception is a server that restores itself after a clean
// stop of its predecessor: nobody else writes to that generation any more, so it is continued.
//
// Threading: use it from one thread. Calls block.

#include <optional>
#include <string>
#include <vector>

#include "env/file_system.h"
#include "server/backup/manifest.h"

namespace sluice::server {

/// Identifies the server that wrote a series of backups. The fields are parsed from the name that
/// those backups share (StoredBackup::series).
struct BackupWriter {
  static BackupWriter Of(const std::string& series);

  std::string data;        // "sluice-ID" for a generation; otherwise the whole name
  std::string shard = {};  // empty unless a shard has written this generation
  bool is_cluster = false;
};

struct Generation {
  /// Returns the generation that is stored in `dir`. Begins a new generation instead if none is
  /// stored, if it was not begun under the name `series`, or if `dir` is a copy. `series`
  /// identifies the server's data, and begins the name of each of its generations.
  static Generation Load(env::FileSystem& files, const std::string& dir, const std::string& series,
                         Time now);
  /// Returns the stored generation even if `dir` is a copy of another data directory. A server on
  /// such a copy must not write to that generation.
  static std::optional<Generation> ReadStored(env::FileSystem& files, const std::string& dir);
  static Generation Begin(const std::string& series, Time now);
  /// Removes the stored generation, for a `dir` that gets other data.
  static Status Forget(env::FileSystem& files, const std::string& dir);
  /// Makes the server in `dir` begin a new generation. It still knows its last backup, so the
  /// backups that it leaves do not make it seem outdated.
  static Status Leave(env::FileSystem& files, const std::string& dir, Time now);
  Status Save(env::FileSystem& files, const std::string& dir) const;

  /// Whether another server has written a backup to this generation. `found` lists the generation's
  /// manifests. Each backup has one manifest, which lists its files (manifest.h).
  [[nodiscard]] bool IsShared(const std::vector<ManifestName>& found) const;

  std::string name;
  /// The name of this server's latest manifest. It is saved before the manifest is uploaded, so
  /// that after a crash the server does not mistake its own manifest for another server's.
  std::optional<ManifestName> last = {};
};

}  // namespace sluice::server
