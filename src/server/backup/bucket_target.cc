// SPDX-License-Identifier: Apache-2.0

// Scheduled backups in a bucket. A backup is staged as hard links and verified. Then the pieces
// that the bucket lacks are uploaded, several at a time, and its manifest last.

#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "base/sha256.h"
#include "env/in_parallel.h"
#include "server/backup/archive.h"
#include "server/backup/bucket_pruner.h"
#include "server/backup/generation.h"
#include "server/backup/target.h"
#include "server/backup/verify.h"
#include "sluice/env/mutex.h"

namespace sluice::server {
namespace {

/// The server begins to remove its history at two thirds of this.
constexpr std::uint64_t kUploadFreeBytesMin = 384u << 20;

class BucketTarget final : public BackupTarget {
 public:
  explicit BucketTarget(Dependencies parts) : parts_(std::move(parts)) {}

  [[nodiscard]] Duration check_interval() const override { return absl::Minutes(5); }

  StatusOr<std::optional<Time>> FindNewest(const ClusterMark& mark, Time now) override {
    if (bucket_ == nullptr) {
      BucketOptions options = parts_.retries;
      options.is_cancelled = [this] { return !CheckMayContinue().ok(); };
      options.on_retry = [this](const Status& error) { OnRetry(error); };
      SLUICE_ASSIGN_OR_RETURN(bucket_, OpenBucket(url_, std::move(options)));
      generation_ = mark.cluster_id == 0
                        ? Generation::Load(files_, data_dir_, series_, now)
                        : Generation{series_ + GenerationSuffixOf(mark.cluster_id)};
      pruner_.emplace(parts_.context, *bucket_, generation_.name);
    }
    SLUICE_ASSIGN_OR_RETURN(manifests_, ListManifests(*bucket_, generation_.name));
    if (mark.cluster_id == 0 && generation_.IsShared(manifests_)) {
      log_.Warn(
          "backup_generation_left",
          {{"generation", generation_.name},
           {"reason",
            "another server that runs on a copy of this data has written a later backup there"}});
      generation_ = Generation::Begin(series_, now);
      manifests_.clear();
      pruner_.emplace(parts_.context, *bucket_, generation_.name);
    }
    SLUICE_ASSIGN_OR_RETURN(Bucket::Listing pieces,
                            bucket_->List(generation_.name + kPiecesFolder));
    stored_ = std::move(pieces.objects);
    if (manifests_.empty() || manifests_.back().time > now || manifests_.back().is_archived)
      return std::nullopt;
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
    // While the last backup of a stop is the newest, a restore takes it for all the work there is.
    if (newest->is_last.value_or(false)) {
      pruner_->ContinueGrace(*newest);
      return std::nullopt;
    }
    // A held copy that has been released must show at once that it is not a rehearsal.
    if (newest->is_of_held_copy && !parts_.context.options.hold_deliveries) return std::nullopt;
    if (newest->mark != mark || !std::ranges::all_of(newest->files, is_stored)) return std::nullopt;
    return manifests_.back().time;
  }

  StatusOr<std::string> Write(const ClusterMark& mark, Time now) override {
    // Otherwise each restart during the first upload would leave pieces without an owner.
    if (mark.cluster_id == 0 && !generation_.last)
      SLUICE_RETURN_IF_ERROR(generation_.Save(files_, data_dir_));
    Manifest manifest{now, mark, {}};
    if (mark.cluster_id != 0) {
      manifest.cluster_name = parts_.context.options.cluster.name;
    } else {
      // A held copy may lack the work of its predecessor, so none of its backups counts as
      // complete.
      manifest.is_of_held_copy = parts_.takeover != nullptr && parts_.takeover->is_held_copy();
      manifest.is_last = parts_.is_last() && !manifest.is_of_held_copy;
    }
    if (parts_.is_last()) manifest.unneeded = pruner_->UnneededPieces();
    if (parts_.takeover != nullptr) {
      manifest.takeover = parts_.takeover->name();
      manifest.missing_since = parts_.takeover->LossOfHeldServer(now);
    }
    const Status uploaded = UploadFiles(&manifest);
    IgnoreError(env::RemoveTree(files_, staging_), "the next backup or start removes it");
    SLUICE_RETURN_IF_ERROR(uploaded);

    std::string content = manifest.Encode();
    const std::uint64_t number = std::max(generation_.last ? generation_.last->number : 0,
                                          manifests_.empty() ? 0 : manifests_.back().number);
    generation_.last = ManifestName::Of(number + 1, now, content);
    if (mark.cluster_id == 0) SLUICE_RETURN_IF_ERROR(generation_.Save(files_, data_dir_));
    const std::string path = PathOf(*generation_.last);
    const std::string digest = Sha256Hex(content);
    SLUICE_RETURN_IF_ERROR(PutOnce(path, digest, std::move(content)));
    manifests_.push_back(*generation_.last);
    pruner_->Note(*generation_.last, manifest);
    return env::JoinPath(url_, path);
  }

  Status Prune() override {
    if (logged_beside_ != generation_.name && LogOtherGenerations().ok())
      logged_beside_ = generation_.name;
    return pruner_->Prune(manifests_, stored_);
  }

 private:
  /// What the threads of an upload share. They only read the other members of the target.
  struct Upload {
    /// For each file that is still staged, the number of its pieces that are not finished.
    std::map<std::string, std::size_t> held;
    std::map<std::string, Bucket::Object> claimed;  // the pieces that some thread uploads
    Status failure;                                 // the first one, which cancels all threads
    std::size_t sending = 0;                        // the threads that have their turn
    std::size_t sending_max = kUploadsMax;
  };

  /// No server deletes another generation, because it may hold the only copy of some work.
  Status LogOtherGenerations() {
    const BackupWriter own = BackupWriter::Of(generation_.name);
    if (own.is_cluster) return {};
    SLUICE_ASSIGN_OR_RETURN(Bucket::Listing top, bucket_->List(""));
    std::erase_if(top.folders, [&](const std::string& name) {
      const BackupWriter other = BackupWriter::Of(name);
      return name == generation_.name || other.data != own.data || other.shard != own.shard;
    });
    if (top.folders.empty()) return {};
    log_.Info("other_generations_kept",
              {{"dir", url_},
               {"generations", fmt::format("{}", fmt::join(top.folders, ","))},
               {"advice", "delete these folders once you no longer need their backups"}});
    return {};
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
    return found != stored_.end() && found->second.bytes == bytes && !found->second.is_archived;
  }

  /// Whether the bucket has the first `count` pieces.
  [[nodiscard]] bool IsStored(const Manifest::File& file, std::size_t count) const {
    for (std::size_t i = 0; i < count; ++i) {
      if (!HasPiece(file.pieces[i], file.BytesOfPiece(i))) return false;
    }
    return true;
  }

  /// An upload gives up if its links keep space that the server has released and may soon need.
  [[nodiscard]] Status CheckMayContinue() {
    SLUICE_RETURN_IF_ERROR(parts_.check_running());
    const env::MutexLock lock(mutex_);
    if (upload_.failure.ok() && HoldsNeededSpace()) {
      upload_.failure = ResourceExhausted(
          "the upload was abandoned because it held space on a disk that is nearly full");
    }
    return upload_.failure;
  }

  [[nodiscard]] bool HoldsNeededSpace() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    if (upload_.held.empty() || files_.FreeBytes(data_dir_).value_or(0) >= kUploadFreeBytesMin)
      return false;
    return std::ranges::any_of(upload_.held, [this](const auto& each) {
      return absl::IsNotFound(files_.Stat(env::JoinPath(data_dir_, each.first)).status());
    });
  }

  Status UploadFiles(Manifest* manifest) {
    IgnoreError(env::RemoveTree(files_, staging_), "it exists only after a crash");
    SLUICE_RETURN_IF_ERROR(parts_.context.engine->StageBackup(staging_));
    SLUICE_ASSIGN_OR_RETURN(const auto files, engine::ListBackupFiles(files_, staging_));
    std::set<std::string> unchanged;
    for (const engine::BackupFile& file : files) {
      const auto known = uploaded_.find(file.name);
      if (known != uploaded_.end() && known->second.bytes == file.bytes &&
          IsStored(known->second, known->second.pieces.size())) {
        unchanged.insert(file.name);
      }
    }
    const auto pace = [this](std::uint64_t) { return parts_.check_running(); };
    SLUICE_RETURN_IF_ERROR(VerifyBackup(files_, staging_, pace, unchanged));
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
      manifest->files.push_back(std::move(file));
    }
    SLUICE_RETURN_IF_ERROR(UploadRest(&manifest->files));
    uploaded_.clear();
    for (const Manifest::File& file : manifest->files) uploaded_[file.name] = file;
    return {};
  }

  /// Completes the `pieces` of each file, and uploads those that the bucket lacks. Returns only
  /// when all uploads have ended.
  Status UploadRest(std::vector<Manifest::File>* files) {
    std::vector<std::pair<Manifest::File*, std::size_t>> pieces;
    Upload upload;
    for (Manifest::File& file : *files) {
      for (std::size_t i = file.pieces.size(); i * kPieceBytes < file.bytes; ++i) {
        file.pieces.emplace_back();
        pieces.emplace_back(&file, i);
        ++upload.held[file.name];
      }
      if (!upload.held.contains(file.name)) SLUICE_RETURN_IF_ERROR(Unstage(file));
    }
    SwapUpload(&upload);
    env::InParallel(pieces.size(), kUploadsMax, [&](std::size_t n) {
      const auto [file, index] = pieces[n];
      Status status = UploadPiece(file, index);
      const env::MutexLock lock(mutex_);
      if (status.ok() && --upload_.held[file->name] == 0) {
        upload_.held.erase(file->name);
        status = Unstage(*file);
      }
      upload_.failure.Update(status);
    });
    SwapUpload(&upload);
    // After a failure, the next backup need not read these files again if it finds their pieces.
    for (const Manifest::File& file : *files) {
      if (!upload.held.contains(file.name)) uploaded_[file.name] = file;
    }
    SLUICE_RETURN_IF_ERROR(upload.failure);
    for (const auto& [digest, object] : upload.claimed) stored_[digest] = object;
    return {};
  }

  void SwapUpload(Upload* other) {
    const env::MutexLock lock(mutex_);
    std::swap(upload_, *other);
  }

  Status Unstage(const Manifest::File& file) {
    return files_.Remove(env::JoinPath(staging_, file.name));
  }

  /// Runs on any thread, and changes only this piece's digest in `file`.
  Status UploadPiece(Manifest::File* file, std::size_t index) {
    SLUICE_RETURN_IF_ERROR(CheckMayContinue());
    const std::string path = env::JoinPath(staging_, file->name);
    const std::uint64_t bytes = file->BytesOfPiece(index);
    std::string piece(bytes, '\0');
    SLUICE_ASSIGN_OR_RETURN(const auto in, files_.Open(path, env::OpenMode::kRead));
    SLUICE_ASSIGN_OR_RETURN(const std::uint64_t got,
                            in->ReadAt(index * kPieceBytes, bytes, piece.data()));
    if (got < bytes) return DataLoss("{} is shorter than {} bytes", path, file->bytes);
    const std::string& digest = file->pieces[index] = Sha256Hex(piece);
    if (HasPiece(digest, bytes) || !Claim(digest, bytes)) return {};
    {
      const env::MutexLock lock(mutex_);
      AwaitTurn();
    }
    Status status = PutOnce(generation_.name + kPiecesFolder + digest, digest, std::move(piece));
    const env::MutexLock lock(mutex_);
    --upload_.sending;
    turn_ended_.NotifyAll();
    return status;
  }

  /// Needs no cancellation, because a request that is cancelled ends its turn.
  void AwaitTurn() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    turn_ended_.Wait(mutex_, [this]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
      return upload_.sending < upload_.sending_max;
    });
    ++upload_.sending;
  }

  /// A piece may have timed out because it shared a slow link with the others. So after a transient
  /// error, the rest of the backup is uploaded one piece at a time, beginning with the retries.
  void OnRetry(const Status& error) {
    if (parts_.retries.on_retry) parts_.retries.on_retry(error);
    const env::MutexLock lock(mutex_);
    const bool is_of_piece = upload_.sending > 0;
    if (!is_of_piece || !absl::IsUnavailable(error)) return;
    upload_.sending_max = 1;
    --upload_.sending;
    AwaitTurn();
  }

  /// Returns false if an equal piece was claimed before. If both were uploaded, the failure of one
  /// could delete the object that the other has stored.
  bool Claim(const std::string& digest, std::uint64_t bytes) {
    const env::MutexLock lock(mutex_);
    return upload_.claimed.try_emplace(digest, Bucket::Object{bytes, absl::UnixEpoch()}).second;
  }

  /// A retention policy refuses to overwrite an object, even if that is only the retry of an upload
  /// whose response was lost.
  Status PutOnce(const std::string& name, const std::string& digest, std::string bytes) {
    Status status = bucket_->Put(name, std::move(bytes), digest);
    if (status.ok() || absl::IsUnavailable(status)) return status;
    const auto is_intact = [&](const std::string& found) { return Sha256Hex(found) == digest; };
    const StatusOr<std::string> found = bucket_->GetIntact(name, is_intact);
    return found.ok() && is_intact(*found) ? Status() : status;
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
  std::optional<BucketPruner> pruner_;
  std::string logged_beside_;  // the generation for which the other ones were logged

  std::vector<ManifestName> manifests_;           // in the bucket, oldest first
  std::map<std::string, Bucket::Object> stored_;  // the pieces in the bucket
  /// By name. Only this process knows them: after a restore or a failover, a name is another file.
  std::map<std::string, Manifest::File> uploaded_;

  env::Mutex mutex_;
  env::CondVar turn_ended_;
  Upload upload_ ABSL_GUARDED_BY(mutex_);  // empty except during UploadRest
};

}  // namespace

std::unique_ptr<BackupTarget> MakeBucketTarget(BackupTarget::Dependencies parts) {
  return std::make_unique<BucketTarget>(std::move(parts));
}

}  // namespace sluice::server
