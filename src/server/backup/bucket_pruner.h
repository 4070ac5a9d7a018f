// SPDX-License-Identifier: Apache-2.0
#pragma once

// Removes a server's old backups from its generation, which is its folder in a bucket
// (generation.h). A backup consists of a manifest, which lists its files, and of the pieces into
// which those files are split (manifest.h). Backups share pieces, so the pruner first deletes the
// old manifests, and then the pieces that no remaining backup needs.
//
// A bucket with a retention policy refuses to delete young objects. If a manifest cannot be
// deleted, its backup therefore counts as kept, with all its pieces, until a later call of Prune
// deletes it.
//
// Threading: use it from one thread. Calls block.
// Ownership: the context and the bucket must outlive this object.

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "server/backup/bucket.h"
#include "server/backup/manifest.h"
#include "server/parts.h"

namespace sluice::server {

class BucketPruner {
 public:
  BucketPruner(const Context& context, Bucket& bucket, std::string generation)
      : context_(context), bucket_(bucket), generation_(std::move(generation)) {}

  /// Records which pieces a backup needs, so that Prune does not have to download its manifest.
  void Note(const ManifestName& name, const Manifest& manifest);

  /// These two pass the grace periods of unneeded pieces on to the next process, through the last
  /// backup. Otherwise a server that restarts every half hour would never delete a piece.
  [[nodiscard]] std::map<std::string, Time> UnneededPieces() const;
  void ContinueGrace(const Manifest& last) { unneeded_since_ = last.unneeded; }

  /// Runs one round of deletions, and returns the first error. `manifests` (oldest first) and
  /// `pieces` list what the bucket currently has.
  Status Prune(const std::vector<ManifestName>& manifests,
               const std::map<std::string, Bucket::Object>& pieces);

 private:
  /// The numbers (ManifestName::number) of the first and the last backup that use a piece. The
  /// backups in between nearly always use the piece too. Only this range is kept, because a list of
  /// pieces for each backup would not fit into memory under a long retention policy.
  struct UsageRange {
    std::uint64_t first = 0;
    std::uint64_t last = 0;
  };
  class Round;

  /// Returns the manifests that remain.
  std::vector<ManifestName> DeleteManifests(const std::vector<ManifestName>& manifests,
                                            Round& round);
  /// Learns which pieces the remaining backups need, by downloading each manifest that Note has not
  /// seen. It downloads only a limited number in each round. Returns whether the pieces of all
  /// remaining backups are now known.
  StatusOr<bool> ReadUnknown(const std::vector<ManifestName>& remaining);
  void DeletePieces(const std::vector<ManifestName>& remaining,
                    const std::map<std::string, Bucket::Object>& pieces, Round& round);

  const Context& context_;
  Bucket& bucket_;
  const std::string generation_;
  std::set<std::string> noted_;              // the names of the manifests that `usage_` covers
  std::map<std::string, UsageRange> usage_;  // by piece
  /// For each unused piece, the time at which it was first found to be unused. The piece is deleted
  /// only after a grace period, because a restore may still be downloading it. A crash begins the
  /// grace period again.
  std::map<std::string, Time> unneeded_since_;
};

}  // namespace sluice::server
