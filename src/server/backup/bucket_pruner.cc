// SPDX-License-Identifier: Apache-2.0
#include "server/backup/bucket_pruner.h"

#include <absl/time/civil_time.h>

#include <algorithm>
#include <iterator>

#include "server/backup/archive.h"
#include "sluice/status.h"

namespace sluice::server {
namespace {

/// A restore that has read a manifest has this long to download its pieces.
constexpr Duration kPieceGrace = absl::Hours(1);
constexpr Duration kHourlyBackupSpan = absl::Hours(24);
constexpr Duration kDailyBackupSpan = absl::Hours(7 * 24);
/// Keeps the last manifest small. Further pieces begin their grace period again.
constexpr std::ptrdiff_t kUnneededPassedOnMax = 5000;

// These limit the requests of one round, so that it does not delay the next backup.
constexpr std::size_t kDeletionsPerRound = 2000;
constexpr std::size_t kManifestReadsPerRound = 500;
/// Objects are tried from the oldest on, so after some refusals the rest is locked, too.
constexpr std::size_t kRefusalsPerRound = 50;

/// The indexes of the first backup of each hour or day in UTC.
template <typename Period>
std::set<std::size_t> FirstOfEach(const std::vector<ManifestName>& manifests) {
  std::set<Period> periods;
  std::set<std::size_t> firsts;
  for (std::size_t i = 0; i < manifests.size(); ++i) {
    const Period period(absl::ToCivilSecond(manifests[i].time, absl::UTCTimeZone()));
    if (periods.insert(period).second) firsts.insert(i);
  }
  return firsts;
}

/// The indexes of the daily, the hourly and the newest backups.
std::set<std::size_t> BackupsToKeep(const std::vector<ManifestName>& manifests,
                                    const config::ServerOptions& server) {
  const config::BackupOptions& options = server.backup;
  // The daily ones are limited by number instead of age, so that neither a wrong clock nor a long
  // downtime removes them all.
  constexpr Duration kOneDay = absl::Hours(24);
  const Duration step = std::max(kOneDay, options.interval.value_or(kOneDay));
  std::set<std::size_t> kept = FirstOfEach<absl::CivilDay>(manifests);
  std::int64_t days = 1 + kDailyBackupSpan / step;
  // With the default interval of a minute, `keep` backups would span only minutes, so it also
  // counts days.
  if (!server.cluster.is_on() && !options.interval)
    days = std::max(days, static_cast<std::int64_t>(options.keep));
  while (std::ssize(kept) > days) kept.erase(kept.begin());
  for (const std::size_t i : FirstOfEach<absl::CivilHour>(manifests)) {
    if (absl::AbsDuration(manifests.back().time - manifests[i].time) <= kHourlyBackupSpan)
      kept.insert(i);
  }
  for (std::size_t i = manifests.size() - std::min(options.keep, manifests.size());
       i < manifests.size(); ++i)
    kept.insert(i);
  return kept;
}

}  // namespace

/// Deletes objects of one kind until it has used up its requests, or the bucket is unavailable.
class BucketPruner::Round {
 public:
  explicit Round(Bucket& bucket) : bucket_(bucket) {}

  /// Returns whether the object is gone.
  bool Delete(const std::string& name) {
    if (requests_ >= kDeletionsPerRound || refusals_ >= kRefusalsPerRound) return false;
    ++requests_;
    const Status status = bucket_.Delete(name);
    if (status.ok()) return true;
    refusals_ = absl::IsUnavailable(status) ? kRefusalsPerRound : refusals_ + 1;
    status_.Update(WithPrefix(name, status));
    return false;
  }

  [[nodiscard]] const Status& status() const { return status_; }

 private:
  Bucket& bucket_;
  std::size_t requests_ = 0;
  std::size_t refusals_ = 0;
  Status status_;
};

void BucketPruner::Note(const ManifestName& name, const Manifest& manifest) {
  noted_.insert(name.ToString());
  for (const Manifest::File& file : manifest.files) {
    for (const std::string& digest : file.pieces) {
      UsageRange& users =
          usage_.try_emplace(digest, UsageRange{name.number, name.number}).first->second;
      users = {std::min(users.first, name.number), std::max(users.last, name.number)};
      unneeded_since_.erase(digest);
    }
  }
}

std::map<std::string, Time> BucketPruner::UnneededPieces() const {
  const auto count = std::min(std::ssize(unneeded_since_), kUnneededPassedOnMax);
  return {unneeded_since_.begin(), std::next(unneeded_since_.begin(), count)};
}

Status BucketPruner::Prune(const std::vector<ManifestName>& manifests,
                           const std::map<std::string, Bucket::Object>& pieces) {
  Round of_manifests(bucket_);
  Round of_pieces(bucket_);
  const std::vector<ManifestName> remaining = DeleteManifests(manifests, of_manifests);
  const StatusOr<bool> are_all_known = ReadUnknown(remaining);
  if (are_all_known.value_or(false)) DeletePieces(remaining, pieces, of_pieces);
  Status status = of_manifests.status();
  status.Update(are_all_known.status());
  status.Update(of_pieces.status());
  return status;
}

std::vector<ManifestName> BucketPruner::DeleteManifests(const std::vector<ManifestName>& manifests,
                                                        Round& round) {
  const std::set<std::size_t> kept = BackupsToKeep(manifests, context_.options);
  std::vector<ManifestName> remaining;
  std::set<std::string> still_noted;
  for (std::size_t i = 0; i < manifests.size(); ++i) {
    const std::string name = manifests[i].ToString();
    const std::string path = generation_ + kManifestsFolder + name;
    if (!kept.contains(i) && round.Delete(path)) {
      context_.host.log->Info("backup_removed",
                              {{"dir", env::JoinPath(context_.options.backup.to, path)}});
      continue;
    }
    remaining.push_back(manifests[i]);
    still_noted.insert(noted_.extract(name));
  }
  noted_ = std::move(still_noted);
  return remaining;
}

StatusOr<bool> BucketPruner::ReadUnknown(const std::vector<ManifestName>& remaining) {
  std::size_t reads = 0;
  for (const ManifestName& name : remaining) {
    if (noted_.contains(name.ToString())) continue;
    if (++reads > kManifestReadsPerRound) return false;
    const StatusOr<Manifest> manifest =
        ReadManifest(bucket_, generation_ + kManifestsFolder + name.ToString());
    if (!manifest.ok() && !absl::IsDataLoss(manifest.status())) return manifest.status();
    Note(name, manifest.value_or(Manifest()));
  }
  return true;
}

void BucketPruner::DeletePieces(const std::vector<ManifestName>& remaining,
                                const std::map<std::string, Bucket::Object>& pieces, Round& round) {
  std::set<std::uint64_t> numbers;
  for (const ManifestName& each : remaining) numbers.insert(each.number);
  std::erase_if(usage_, [&numbers](const auto& each) {
    const auto user = numbers.lower_bound(each.second.first);
    return user == numbers.end() || *user > each.second.last;
  });
  std::erase_if(unneeded_since_,
                [&pieces](const auto& each) { return !pieces.contains(each.first); });
  const Time now = context_.engine->now();
  std::set<std::pair<Time, std::string>> due;  // the oldest first
  for (const auto& [digest, object] : pieces) {
    if (usage_.contains(digest) || digest.size() != 64) continue;
    const Time since = unneeded_since_.emplace(digest, now).first->second;
    if (now - since > kPieceGrace) due.emplace(object.written_at, digest);
  }
  for (const auto& [written_at, digest] : due) round.Delete(generation_ + kPiecesFolder + digest);
}

}  // namespace sluice::server
