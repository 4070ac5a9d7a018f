// SPDX-License-Identifier: Apache-2.0
#pragma once

// Reads the backups in a bucket or a folder, for a restore and for a node that needs a copy.
//
// Threading: one thread; calls block. Ownership: it outlives the sources that it opens.

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "front/cluster/copy_source.h"
#include "server/backup/bucket.h"
#include "server/backup/manifest.h"

namespace sluice::server {

struct StoredBackup {
  std::string series;  // the generation, or in a folder the id of the data
  Time time;
  std::string place;     // its path or URL
  std::string manifest;  // its name in the bucket; empty for a plain folder
  Time written_at = {};  // when the bucket got the manifest, by its clock; the epoch if unknown
};

struct OpenedBackup {
  /// Any number of threads may read it. Each piece from a bucket is checked against its digest.
  std::unique_ptr<front::cluster::CopySource> source;
  ClusterMark mark;
};

/// Receives damage that would otherwise be an error. Called on any thread.
using AcceptDamage = std::function<void(const Status&)>;

/// The name of the generation that all owners of a cluster write ends with this.
[[nodiscard]] std::string GenerationSuffixOf(std::uint64_t cluster_id);

/// The manifests of a generation, oldest first.
StatusOr<std::vector<ManifestName>> ListManifests(Bucket& bucket, const std::string& generation);
/// Errors: also those of Manifest::Decode.
StatusOr<Manifest> ReadManifest(Bucket& bucket, const std::string& path);

class BackupArchive {
 public:
  /// `source` is the URL of a bucket, a folder of backups, one backup, or a copy of a bucket.
  static StatusOr<BackupArchive> Open(env::FileSystem& files, std::string source,
                                      BucketOptions options = {});

  /// By series, and the oldest of each first. If `cluster_id` is not zero, only of that cluster.
  [[nodiscard]] StatusOr<std::vector<StoredBackup>> List(std::uint64_t cluster_id = 0) const;
  [[nodiscard]] StatusOr<OpenedBackup> Read(const StoredBackup& backup,
                                            AcceptDamage accept = nullptr) const;
  /// The time with its fraction of a second, which the name lacks. Empty if it cannot be read.
  [[nodiscard]] std::optional<Time> ExactTimeOf(const StoredBackup& backup) const;
  /// The place of a backup that a cluster of this name has written; empty if there is none.
  [[nodiscard]] StatusOr<std::string> FindCluster(const std::string& name) const;

 private:
  BackupArchive(env::FileSystem& files, std::string source, std::unique_ptr<Bucket> bucket)
      : files_(files), source_(std::move(source)), bucket_(std::move(bucket)) {}

  [[nodiscard]] std::optional<StoredBackup> InFolder(const std::string& path) const;
  [[nodiscard]] StatusOr<std::string> ClusterNameOf(const StoredBackup& backup) const;

  env::FileSystem& files_;
  std::string source_;
  std::unique_ptr<Bucket> bucket_;
};

/// Reads all files of `source` on so many threads, and writes them durably into `dir`, unless that
/// is empty. `progress` is called by one thread at a time with the bytes so far; an error ends it.
Status CopyFiles(front::cluster::CopySource& source, env::FileSystem& files, const std::string& dir,
                 std::size_t threads, const std::function<Status(std::uint64_t)>& progress);
[[nodiscard]] std::uint64_t BytesOf(const front::cluster::CopySource& source);

}  // namespace sluice::server
