// SPDX-License-Identifier: Apache-2.0
#pragma once

// Removes the old backups of one generation from a bucket, and then the pieces that no remaining
// backup needs. A bucket with a retention policy refuses to delete young objects. A backup whose
// manifest is still there therefore counts as kept, with all its pieces, until a later round.
//
// Threading: one thread; calls block. Ownership: the context and the bucket outlive it.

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

  /// Notes which pieces a backup needs, so that its manifest need not be read.
  void Note(const ManifestName& name, const Manifest& manifest);

  /// `manifests`, oldest first, and `pieces` are what the bucket has. Returns the first error.
  Status Prune(const std::vector<ManifestName>& manifests,
               const std::map<std::string, Bucket::Object>& pieces);

 private:
  /// The numbers of the first and the last backup that name a piece. Those in between nearly always
  /// do so too, and a list for each backup would not fit into memory under a long retention policy.
  struct Users {
    std::uint64_t first = 0;
    std::uint64_t last = 0;
  };
  class Round;

  /// Returns the manifests that remain.
  std::vector<ManifestName> DeleteManifests(const std::vector<ManifestName>& manifests,
                                            Round& round);
  /// Returns whether the pieces of all these backups are known now.
  StatusOr<bool> ReadUnknown(const std::vector<ManifestName>& remaining);
  void DeletePieces(const std::vector<ManifestName>& remaining,
                    const std::map<std::string, Bucket::Object>& pieces, Round& round);

  const Context& context_;
  Bucket& bucket_;
  const std::string generation_;
  std::set<std::string> noted_;         // the names of the manifests that `users_` covers
  std::map<std::string, Users> users_;  // by piece
  /// By piece. The grace period begins again with each process, so that nothing about it is stored.
  std::map<std::string, Time> unneeded_since_;
};

}  // namespace sluice::server
