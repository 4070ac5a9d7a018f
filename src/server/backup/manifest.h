// SPDX-License-Identifier: Apache-2.0
#pragma once

// The layout of backups in a bucket (docs/format/bucket.md): the names of its objects, and the
// manifest that lists the pieces of one backup.
//
// Pure functions; any thread.

#include <cstdint>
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
/// The file with the name of the cluster, in a backup in a folder.
inline constexpr char kClusterNameFile[] = "cluster-name";
/// The folders within a generation.
inline constexpr char kManifestsFolder[] = "/backups/";
inline constexpr char kPiecesFolder[] = "/pieces/";

struct Manifest {
  struct File {
    std::string name;
    std::uint64_t bytes = 0;
    std::vector<std::string> pieces = {};  // the SHA-256 of each

    [[nodiscard]] std::uint64_t BytesOfPiece(std::size_t index) const;
  };

  /// Errors: DATA_LOSS, also for a path outside the backup; FAILED_PRECONDITION for a later format.
  static StatusOr<Manifest> Decode(std::string_view text);
  [[nodiscard]] std::string Encode() const;

  Time time;
  ClusterMark mark;
  std::vector<File> files;
  std::string cluster_name = {};
};

struct ManifestName {
  /// Returns nothing for the name of any other object.
  static std::optional<ManifestName> Parse(std::string_view name);
  static ManifestName Of(std::uint64_t number, Time time, std::string_view content);
  [[nodiscard]] std::string ToString() const;

  std::uint64_t number = 0;  // counts the backups of a generation, whatever the clock does
  Time time;
  std::string digest;  // the first digits of the SHA-256 of the content
  // These two come from a listing, and are not a part of the name.
  Time written_at = {};
  bool is_archived = false;
};

}  // namespace sluice::server
