// SPDX-License-Identifier: Apache-2.0
#include "server/backup/archive.h"

#include <sys/stat.h>

#include <algorithm>
#include <map>
#include <utility>

#include "base/sha256.h"
#include "engine/records/cluster_records.h"
#include "env/thread_pool.h"
#include "server/backup/generation.h"
#include "server/backup/verify.h"
#include "server/data_directory.h"
#include "sluice/env/mutex.h"
#include "sluice/status.h"

namespace sluice::server {
namespace {

using front::cluster::CopySource;

class BucketCopy final : public CopySource {
 public:
  BucketCopy(Bucket& bucket, std::string generation, Manifest manifest, AcceptDamage accept)
      : bucket_(bucket),
        generation_(std::move(generation)),
        manifest_(std::move(manifest)),
        accept_(std::move(accept)) {
    for (const Manifest::File& file : manifest_.files) files_.push_back({file.name, file.bytes});
  }

  [[nodiscard]] const std::vector<File>& files() const override { return files_; }

  StatusOr<std::string> Read(std::size_t index, std::uint64_t offset) override {
    const Manifest::File& file = manifest_.files.at(index);
    const std::string& digest = file.pieces.at(offset / kPieceBytes);
    const std::string name = generation_ + kPiecesFolder + digest;
    const std::uint64_t bytes = file.BytesOfPiece(offset / kPieceBytes);
    bool is_intact = false;
    StatusOr<std::string> piece = bucket_.GetIntact(name, [&](const std::string& found) {
      is_intact = found.size() == bytes && Sha256Hex(found) == digest;
      return is_intact;
    });
    if (!piece.ok() && !absl::IsNotFound(piece.status())) return piece;
    if (is_intact) return piece;
    Status damage = DataLoss(
        "the object {}, a piece of {}, is {}", name, file.name,
        piece.ok() ? "damaged; if its server still has that file, delete the object, and the "
                     "server uploads it again"
                   : "missing");
    if (!accept_) return damage;
    accept_(damage);
    std::string remains = std::move(piece).value_or("");
    remains.resize(bytes);
    return remains;
  }

 private:
  Bucket& bucket_;
  const std::string generation_;
  const Manifest manifest_;
  const AcceptDamage accept_;
  std::vector<File> files_;
};

Status CopyFile(CopySource& source, std::size_t index, env::FileSystem& files,
                const std::string& dir, const std::function<Status(std::uint64_t)>& on_bytes) {
  const CopySource::File& file = source.files()[index];
  const std::string path = env::JoinPath(dir, file.name);
  std::unique_ptr<env::File> out;
  if (!dir.empty()) {
    SLUICE_RETURN_IF_ERROR(files.CreateDirectory(env::ParentPath(path)));
    SLUICE_ASSIGN_OR_RETURN(out, files.Open(path, env::OpenMode::kCreateNew));
  }
  SLUICE_RETURN_IF_ERROR(on_bytes(0));
  for (std::uint64_t offset = 0; offset < file.bytes;) {
    SLUICE_ASSIGN_OR_RETURN(const std::string chunk, source.Read(index, offset));
    if (out != nullptr) SLUICE_RETURN_IF_ERROR(out->WriteAt(offset, chunk));
    offset += chunk.size();
    SLUICE_RETURN_IF_ERROR(on_bytes(chunk.size()));
  }
  if (out == nullptr) return {};
  SLUICE_RETURN_IF_ERROR(out->SyncData());
  return files.SyncDirectory(env::ParentPath(path));
}

/// Empty if no shard has written the backup, or if it is in a folder and from an earlier release.
std::string ShardOfBackup(env::FileSystem& files, const StoredBackup& backup) {
  if (!backup.manifest.empty()) return BackupWriter::Of(backup.series).shard;
  return env::ReadFile(files, env::JoinPath(backup.place, kShardNameFile), kObjectBytesMax)
      .value_or("");
}

}  // namespace

std::string GenerationSuffixOf(std::uint64_t cluster_id) {
  return fmt::format("-cluster-{:016x}", cluster_id);
}

StatusOr<std::vector<ManifestName>> ListManifests(Bucket& bucket, const std::string& generation) {
  SLUICE_ASSIGN_OR_RETURN(const Bucket::Listing listing,
                          bucket.List(generation + kManifestsFolder));
  std::vector<ManifestName> names;
  for (const auto& [name, object] : listing.objects) {
    std::optional<ManifestName> parsed = ManifestName::Parse(name);
    if (!parsed) continue;
    parsed->written_at = object.written_at;
    parsed->is_archived = object.is_archived;
    names.push_back(*std::move(parsed));
  }
  return names;
}

StatusOr<Manifest> ReadManifest(Bucket& bucket, const std::string& path) {
  const auto is_intact = [&path](const std::string& content) {
    return path.ends_with(ManifestName::Of(0, {}, content).digest + ".json");
  };
  SLUICE_ASSIGN_OR_RETURN(const std::string text, bucket.GetIntact(path, is_intact));
  StatusOr<Manifest> manifest = Manifest::Decode(text);
  if (manifest.ok() && !is_intact(text))
    manifest = DataLoss("its content does not match the checksum in its name");
  if (manifest.ok()) return manifest;
  return WithPrefix(fmt::format("the manifest {} cannot be used", path), manifest.status());
}

StatusOr<BackupArchive> BackupArchive::Open(env::FileSystem& files, std::string source,
                                            BucketOptions options) {
  if (BucketUrl::IsMeant(source)) {
    SLUICE_ASSIGN_OR_RETURN(auto bucket, OpenBucket(source, std::move(options)));
    return BackupArchive(files, std::move(source), std::move(bucket));
  }
  SLUICE_RETURN_IF_ERROR(files.List(source).status());
  while (source.size() > 1 && source.ends_with('/')) source.pop_back();
  auto bucket = OpenFolderAsBucket(files, source);
  return BackupArchive(files, std::move(source), std::move(bucket));
}

std::optional<StoredBackup> BackupArchive::InFolder(const std::string& path) const {
  struct stat complete = {};
  if (::stat(env::JoinPath(path, engine::kBackupManifestName).c_str(), &complete) != 0 ||
      path.ends_with(kPartialSuffix) || DataDirectory::WasOpened(files_, path)) {
    return std::nullopt;
  }
  const std::string name = path.substr(path.rfind('/') + 1);
  const std::size_t dash = name.rfind('-');
  StoredBackup backup{.series = name.substr(0, dash), .place = path};
  if (name.starts_with("sluice-") &&
      absl::ParseTime(kBackupTimeFormat, name.substr(dash + 1), &backup.time, nullptr))
    return backup;
  return StoredBackup{.series = name, .time = absl::FromTimeT(complete.st_mtime), .place = path};
}

StatusOr<std::vector<StoredBackup>> BackupArchive::List(std::uint64_t cluster_id) const {
  const bool is_folder = !BucketUrl::IsMeant(source_);
  std::vector<StoredBackup> backups;
  const auto add_folder = [&](const std::string& path) {
    std::optional<StoredBackup> backup = is_folder ? InFolder(path) : std::nullopt;
    if (backup && (cluster_id == 0 || ReadClusterMark(files_, path).cluster_id == cluster_id))
      backups.push_back(*std::move(backup));
  };
  add_folder(source_);
  SLUICE_ASSIGN_OR_RETURN(const Bucket::Listing top, bucket_->List(""));
  for (const std::string& name : top.folders) {
    add_folder(env::JoinPath(source_, name));
    if (!name.starts_with("sluice-") ||
        (cluster_id != 0 && !name.ends_with(GenerationSuffixOf(cluster_id))))
      continue;
    SLUICE_ASSIGN_OR_RETURN(const auto manifests, ListManifests(*bucket_, name));
    for (const ManifestName& each : manifests) {
      const std::string manifest = name + kManifestsFolder + each.ToString();
      backups.push_back(
          {name, each.time, env::JoinPath(source_, manifest), manifest, each.written_at});
    }
  }
  return backups;
}

StatusOr<OpenedBackup> BackupArchive::Read(const StoredBackup& backup, AcceptDamage accept) const {
  if (backup.manifest.empty()) {
    auto source = front::cluster::OpenFolderCopy(files_, backup.place, /*has_keys=*/true);
    if (absl::IsNotFound(source.status())) return DataLoss("{}", Message(source.status()));
    SLUICE_RETURN_IF_ERROR(source.status());
    return OpenedBackup{*std::move(source), ReadClusterMark(files_, backup.place)};
  }
  SLUICE_ASSIGN_OR_RETURN(Manifest manifest, ManifestOf(backup));
  const ClusterMark mark = manifest.mark;
  return OpenedBackup{
      std::make_unique<BucketCopy>(*bucket_, backup.series, std::move(manifest), std::move(accept)),
      mark};
}

std::optional<Time> BackupArchive::ExactTimeOf(const StoredBackup& backup) const {
  if (backup.manifest.empty()) return std::nullopt;
  const StatusOr<Manifest> manifest = ManifestOf(backup);
  return manifest.ok() ? std::optional(manifest->time) : std::nullopt;
}

bool BackupArchive::IsOfHeldCopy(const StoredBackup& backup) const {
  if (backup.manifest.empty()) return false;
  const StatusOr<Manifest> manifest = ManifestOf(backup);
  return manifest.ok() && manifest->is_of_held_copy;
}

StatusOr<std::string> BackupArchive::ClusterNameOf(const StoredBackup& backup) const {
  if (!backup.manifest.empty()) {
    SLUICE_ASSIGN_OR_RETURN(Manifest manifest, ManifestOf(backup));
    return std::move(manifest.cluster_name);
  }
  if (ReadClusterMark(files_, backup.place).cluster_id == 0) return "";
  StatusOr<std::string> name =
      env::ReadFile(files_, env::JoinPath(backup.place, kClusterNameFile), kObjectBytesMax);
  if (name.ok()) return name;
  // Earlier releases have the name only in the store, from its first frame on.
  SLUICE_ASSIGN_OR_RETURN(const auto store, OpenStoreOfBackup(backup.place));
  SLUICE_ASSIGN_OR_RETURN(const journal::LocalData data, engine::ReadLocalData(*store));
  return data.position.config.cluster;
}

StatusOr<std::string> BackupArchive::FindCluster(const std::string& name,
                                                 const std::optional<std::string>& shard) const {
  SLUICE_ASSIGN_OR_RETURN(const std::vector<StoredBackup> backups, List());
  std::map<std::string, const StoredBackup*> newest;
  for (const StoredBackup& each : backups) newest[each.series] = &each;
  for (const auto& [series, backup] : newest) {
    if (shard && ShardOfBackup(files_, *backup) != *shard) continue;
    if (ClusterNameOf(*backup).value_or("") == name) return backup->place;
  }
  return "";
}

std::uint64_t BytesOf(const CopySource& source) {
  std::uint64_t total = 0;
  for (const CopySource::File& file : source.files()) total += file.bytes;
  return total;
}

Status CopyFiles(CopySource& source, env::FileSystem& files, const std::string& dir,
                 std::size_t threads, const std::function<Status(std::uint64_t)>& progress) {
  env::Mutex mutex;
  Status result;
  std::uint64_t done = 0;
  const auto on_bytes = [&](std::uint64_t bytes) {
    const env::MutexLock lock(mutex);
    done += bytes;
    return result.ok() ? progress(done) : result;
  };
  env::ThreadPool pool({.name = "copy", .threads_max = threads});
  for (std::size_t index = 0; index < source.files().size(); ++index) {
    pool.Post([&, index] {
      const Status status = CopyFile(source, index, files, dir, on_bytes);
      const env::MutexLock lock(mutex);
      result.Update(status);
    });
  }
  pool.Stop();
  SLUICE_RETURN_IF_ERROR(result);
  return dir.empty() ? Status() : files.SyncDirectory(dir);  // for the new folders in it
}

}  // namespace sluice::server
