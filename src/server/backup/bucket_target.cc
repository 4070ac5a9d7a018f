// SPDX-License-Identifier: Apache-2.0

// Scheduled backups in a bucket. A backup is staged as hard links and verified. Then the pieces
// that the bucket lacks are uploaded, and its manifest last.

#include <algorithm>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "server/backup/archive.h"
#include "server/backup/generation.h"
#include "server/backup/target.h"
#include "server/backup/verify.h"

namespace sluice::server {
namespace {

/// A restore that has read a manifest has this long to download its pieces.
constexpr Duration kPieceGrace = absl::Hours(1);
constexpr Duration kDailyBackupSpan = absl::Hours(7 * 24);
/// The server begins to remove its history at two thirds of this.
constexpr std::uint64_t kUploadFreeBytesMin = 384u << 20;
constexpr std::size_t kDeletionsPerRound = 2000;  // so that they do not delay the next backup

class BucketTarget final : public BackupTarget {
 public:
  explicit BucketTarget(Dependencies parts) : parts_(std::move(parts)) {}

  [[nodiscard]] Duration check_interval() const override { return absl::Minutes(5); }

  StatusOr<std::optional<Time>> FindNewest(const ClusterMark& mark, Time now) override {
    if (bucket_ == nullptr) {
      const auto is_cancelled = [this] { return !CheckMayContinue().ok(); };
      SLUICE_ASSIGN_OR_RETURN(bucket_, OpenBucket(url_, {.is_cancelled = is_cancelled}));
      generation_ = mark.cluster_id == 0
                        ? Generation::Load(files_, data_dir_, series_, now)
                        : Generation{series_ + GenerationSuffixOf(mark.cluster_id)};
    }
    SLUICE_ASSIGN_OR_RETURN(manifests_, ListManifests(*bucket_, generation_.name));
    if (mark.cluster_id == 0 && generation_.IsShared(manifests_)) {
      log_.Warn("backup_generation_left",
                {{"generation", generation_.name},
                 {"reason", "it has a later backup of a copy of this data"}});
      generation_ = Generation::Begin(series_, now);
      manifests_.clear();
      pieces_of_.clear();
    }
    SLUICE_ASSIGN_OR_RETURN(Bucket::Listing pieces,
                            bucket_->List(generation_.name + kPiecesFolder));
    stored_ = std::move(pieces.objects);
    if (manifests_.empty() || manifests_.back().time > now) return std::nullopt;
    const StatusOr<Manifest> newest = ReadManifest(*bucket_, PathOf(manifests_.back()));
    if (absl::IsDataLoss(newest.status())) return std::nullopt;
    SLUICE_RETURN_IF_ERROR(newest.status());
    // Both services keep checksums of their own, so a piece changes only if it is overwritten.
    for (const std::string& digest : PiecesOf(*newest)) {
      const auto found = stored_.find(digest);
      if (found != stored_.end() && found->second.written_at > manifests_.back().written_at)
        stored_.erase(found);
    }
    const auto is_stored = [this](const Manifest::File& file) {
      return IsStored(file, file.pieces.size());
    };
    if (newest->mark != mark || !std::ranges::all_of(newest->files, is_stored)) return std::nullopt;
    return manifests_.back().time;
  }

  StatusOr<std::string> Write(const ClusterMark& mark, Time now) override {
    // Otherwise each restart during the first upload would leave pieces without an owner.
    if (mark.cluster_id == 0 && !generation_.last)
      SLUICE_RETURN_IF_ERROR(generation_.Save(files_, data_dir_));
    Manifest manifest{now, mark, {}};
    if (mark.cluster_id != 0) manifest.cluster_name = parts_.context.options.cluster.name;
    const Status uploaded = UploadFiles(&manifest);
    const Status allowed = CheckMayContinue();
    held_.clear();
    IgnoreError(env::RemoveTree(files_, staging_), "the next backup or start removes it");
    if (!uploaded.ok()) return allowed.ok() ? uploaded : allowed;

    std::string content = manifest.Encode();
    const std::uint64_t number = std::max(generation_.last ? generation_.last->number : 0,
                                          manifests_.empty() ? 0 : manifests_.back().number);
    generation_.last = ManifestName::Of(number + 1, now, content);
    if (mark.cluster_id == 0) SLUICE_RETURN_IF_ERROR(generation_.Save(files_, data_dir_));
    const std::string path = PathOf(*generation_.last);
    SLUICE_RETURN_IF_ERROR(bucket_->Put(path, std::move(content)));
    manifests_.push_back(*generation_.last);
    pieces_of_[path] = PiecesOf(manifest);
    return env::JoinPath(url_, path);
  }

  Status Prune() override {
    std::set<std::string> needed;
    std::map<std::string, std::vector<std::string>> kept;
    const std::set<std::size_t> dailies = Dailies();
    for (std::size_t i = 0; i < manifests_.size(); ++i) {
      const std::string path = PathOf(manifests_[i]);
      if (!dailies.contains(i) && i + parts_.context.options.backup.keep < manifests_.size()) {
        SLUICE_RETURN_IF_ERROR(bucket_->Delete(path));
        log_.Info("backup_removed", {{"dir", env::JoinPath(url_, path)}});
        continue;
      }
      if (!pieces_of_.contains(path)) {
        const StatusOr<Manifest> manifest = ReadManifest(*bucket_, path);
        if (!manifest.ok() && !absl::IsDataLoss(manifest.status())) return manifest.status();
        pieces_of_[path] = PiecesOf(manifest.value_or(Manifest()));
      }
      needed.insert(pieces_of_[path].begin(), pieces_of_[path].end());
      kept.insert(pieces_of_.extract(path));
    }
    pieces_of_ = std::move(kept);
    return DeletePiecesExcept(needed);
  }

 private:
  /// The indexes of the first backup of each day, for a week. They are limited by number instead of
  /// age, so that neither a wrong clock nor a long downtime removes them all.
  [[nodiscard]] std::set<std::size_t> Dailies() const {
    constexpr Duration kOneDay = absl::Hours(24);
    const Duration step =
        std::max(kOneDay, parts_.context.options.backup.interval.value_or(kOneDay));
    std::set<absl::CivilDay> days;
    std::set<std::size_t> dailies;
    for (std::size_t i = 0; i < manifests_.size(); ++i) {
      if (days.insert(absl::ToCivilDay(manifests_[i].time, absl::UTCTimeZone())).second)
        dailies.insert(i);
    }
    while (std::ssize(dailies) > 1 + kDailyBackupSpan / step) dailies.erase(dailies.begin());
    return dailies;
  }

  static std::vector<std::string> PiecesOf(const Manifest& manifest) {
    std::vector<std::string> pieces;
    for (const Manifest::File& file : manifest.files)
      pieces.insert(pieces.end(), file.pieces.begin(), file.pieces.end());
    return pieces;
  }

  [[nodiscard]] std::string PathOf(const ManifestName& name) const {
    return generation_.name + kManifestsFolder + name.ToString();
  }

  [[nodiscard]] bool HasPiece(const std::string& digest, std::uint64_t bytes) const {
    const auto found = stored_.find(digest);
    return found != stored_.end() && found->second.bytes == bytes;
  }

  /// Whether the bucket has the first `count` pieces.
  [[nodiscard]] bool IsStored(const Manifest::File& file, std::size_t count) const {
    for (std::size_t i = 0; i < count; ++i) {
      if (!HasPiece(file.pieces[i], file.BytesOfPiece(i))) return false;
    }
    return true;
  }

  /// An upload gives up if its links keep space that the server has released and may soon need.
  [[nodiscard]] Status CheckMayContinue() const {
    SLUICE_RETURN_IF_ERROR(parts_.CheckRunning());
    if (held_.empty() || files_.FreeBytes(data_dir_).value_or(0) >= kUploadFreeBytesMin) return {};
    for (const std::string& name : held_) {
      if (absl::IsNotFound(files_.Stat(env::JoinPath(data_dir_, name)).status()))
        return ResourceExhausted(
            "the upload was abandoned because it held space on a disk that is nearly full");
    }
    return {};
  }

  Status UploadFiles(Manifest* manifest) {
    IgnoreError(env::RemoveTree(files_, staging_), "it exists only after a crash");
    SLUICE_RETURN_IF_ERROR(parts_.context.engine->StageBackup(staging_));
    SLUICE_ASSIGN_OR_RETURN(const auto files, engine::ListBackupFiles(files_, staging_));
    std::set<std::string> unchanged;
    for (const engine::BackupFile& file : files) {
      held_.insert(file.name);
      const auto known = uploaded_.find(file.name);
      if (known != uploaded_.end() && known->second.bytes == file.bytes &&
          IsStored(known->second, known->second.pieces.size())) {
        unchanged.insert(file.name);
      }
    }
    SLUICE_RETURN_IF_ERROR(VerifyBackup(
        files_, staging_, [this](std::uint64_t) { return parts_.CheckRunning(); }, unchanged));
    for (const engine::BackupFile& each : files) {
      Manifest::File file{each.name, each.bytes};
      // Tables never change, and segments only grow. The other files are small.
      const bool is_stable = each.name.ends_with(".sst") || each.name.ends_with(".log");
      if (const auto known = uploaded_.find(each.name); known != uploaded_.end() && is_stable) {
        const Manifest::File& before = known->second;
        const std::size_t count =
            unchanged.contains(each.name) ? before.pieces.size() : before.bytes / kPieceBytes;
        if (before.bytes <= file.bytes && IsStored(before, count)) {
          file.pieces = before.pieces;
          file.pieces.resize(count);
        }
      }
      SLUICE_RETURN_IF_ERROR(UploadRest(&file));
      SLUICE_RETURN_IF_ERROR(files_.Remove(env::JoinPath(staging_, each.name)));
      held_.erase(each.name);
      uploaded_[each.name] = file;
      manifest->files.push_back(std::move(file));
    }
    uploaded_.clear();
    for (const Manifest::File& file : manifest->files) uploaded_[file.name] = file;
    return {};
  }

  Status UploadRest(Manifest::File* file) {
    const std::string path = env::JoinPath(staging_, file->name);
    SLUICE_ASSIGN_OR_RETURN(const auto in, files_.Open(path, env::OpenMode::kRead));
    for (std::size_t i = file->pieces.size(); i * kPieceBytes < file->bytes; ++i) {
      SLUICE_RETURN_IF_ERROR(CheckMayContinue());
      const std::uint64_t bytes = file->BytesOfPiece(i);
      std::string piece(bytes, '\0');
      SLUICE_ASSIGN_OR_RETURN(const std::uint64_t got,
                              in->ReadAt(i * kPieceBytes, bytes, piece.data()));
      if (got < bytes) return DataLoss("{} is shorter than {} bytes", path, file->bytes);
      const std::string& digest = file->pieces.emplace_back(Sha256Hex(piece));
      unneeded_since_.erase(digest);
      if (HasPiece(digest, bytes)) continue;
      SLUICE_RETURN_IF_ERROR(
          bucket_->Put(generation_.name + kPiecesFolder + digest, std::move(piece)));
      stored_[digest].bytes = bytes;
    }
    return {};
  }

  /// The grace period begins again with each process, so that nothing about it is stored.
  Status DeletePiecesExcept(const std::set<std::string>& needed) {
    const Time now = parts_.context.engine->now();
    std::erase_if(unneeded_since_, [&](const auto& each) {
      return needed.contains(each.first) || !stored_.contains(each.first);
    });
    std::size_t deleted = 0;
    for (const auto& [digest, object] : stored_) {
      if (needed.contains(digest) || digest.size() != 64) continue;
      const Time since = unneeded_since_.emplace(digest, now).first->second;
      if (now - since <= kPieceGrace || ++deleted > kDeletionsPerRound) continue;
      SLUICE_RETURN_IF_ERROR(bucket_->Delete(generation_.name + kPiecesFolder + digest));
    }
    return {};
  }

  const Dependencies parts_;
  env::FileSystem& files_ = *parts_.context.host.files;
  telemetry::Logger& log_ = *parts_.context.host.log;
  const std::string url_ = parts_.context.options.backup.to;
  const std::string shard_ = parts_.context.options.shard.name;
  const std::string series_ = shard_.empty() ? parts_.series : parts_.series + "-" + shard_;
  const std::string data_dir_ = parts_.context.options.data_dir;
  const std::string staging_ = env::JoinPath(data_dir_, kStagingDirName);
  std::unique_ptr<Bucket> bucket_;
  Generation generation_;

  std::vector<ManifestName> manifests_;                        // in the bucket, oldest first
  std::map<std::string, Bucket::Object> stored_;               // the pieces in the bucket
  std::map<std::string, std::vector<std::string>> pieces_of_;  // by the path of the manifest
  std::map<std::string, Time> unneeded_since_;                 // by piece
  /// By name. Only this process knows them: after a restore or a failover, a name is another file.
  std::map<std::string, Manifest::File> uploaded_;
  std::set<std::string> held_;  // the staged files that are not uploaded yet
};

}  // namespace

std::unique_ptr<BackupTarget> MakeBucketTarget(BackupTarget::Dependencies parts) {
  return std::make_unique<BucketTarget>(std::move(parts));
}

}  // namespace sluice::server
