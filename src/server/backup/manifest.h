// SPDX-License-Identifier: Apache-2.0
#pragma once

// Defines the layout of backups in a bucket (docs/format/bucket.md). Each file of a backup is split
// into pieces, which are stored as objects named by their SHA-256. A manifest lists the files and
// pieces of one backup.
//
// Threading: these are pure functions, which any thread may call.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/cluster_mark.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::server {

inline constexpr int kBucketFormat = 1;
/// Every piece has this size, except for the last one of a file.
inline constexpr std::uint64_t kPieceBytes = 4u << 20;
inline constexpr char kBackupTimeFormat[] = "%E4Y%m%dT%H%M%SZ";
/// The file in which a backup in a folder keeps the name of its cluster.
inline constexpr char kClusterNameFile[] = "cluster-name";
/// The file in which such a backup keeps the name of its shard, if the cluster is one.
inline constexpr char kShardNameFile[] = "shard-name";
/// The subfolders of a generation, which is the folder that holds one server's backups
/// (generation.h).
inline constexpr char kManifestsFolder[] = "/backups/";
inline constexpr char kPiecesFolder[] = "/pieces/";

struct Manifest {
  struct File {
    std::string name;
    std::uint64_t bytes = 0;
    std::vector<std::string> pieces = {};  // the SHA-256 of each piece

    [[nodiscard]] std::uint64_t BytesOfPiece(std::size_t index) const;
  };

  /// Errors: DATA_LOSS if the manifest is invalid, which includes a file path that leads outside
  /// the backup. FAILED_PRECONDITION if the manifest has a later format.
  static StatusOr<Manifest> Decode(std::string_view text);
  [[nodiscard]] std::string Encode() const;

  Time time;
  ClusterMark mark;
  std::vector<File> files;
  std::string cluster_name = {};
  /// Whether this is the last backup of a stop, which has all the work of its server. Unset in the
  /// backups of a cluster and of earlier releases.
  std::optional<bool> is_last = {};
  std::string takeover = {};  // the name of its server's record (takeover.h), if it has one
  /// In a last backup, the pieces that no backup needs any more, and since when (bucket_pruner.h).
  std::map<std::string, Time> unneeded = {};
  /// Whether a held server wrote it after reporting that work may be missing. Such a server may be
  /// a rehearsal beside a production server that is still running.
  bool is_of_held_copy = false;
  /// In a backup of a held server, the time from which that server may already have lacked work.
  std::optional<Time> missing_since = {};
};

struct ManifestName {
  /// Returns nullopt if `name` is not the name of a manifest.
  static std::optional<ManifestName> Parse(std::string_view name);
  static ManifestName Of(std::uint64_t number, Time time, std::string_view content);
  [[nodiscard]] std::string ToString() const;

  std::uint64_t number = 0;  // orders the backups of a generation, even if the clock jumps
  Time time;
  std::string digest;  // the first digits of the SHA-256 of the content
  // These two fields come from the bucket's listing, and are not part of the name.
  Time written_at = {};
  bool is_archived = false;
};

}  // namespace sluice::server
