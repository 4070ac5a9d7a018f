// SPDX-License-Identifier: Apache-2.0
// What counts as a backup in a folder or a bucket, and how its files are copied.
#include "server/backup/archive.h"

#include <filesystem>
#include <string>
#include <vector>

#include "server/backup/testing/backup_testing.h"

namespace sluice::server::backup_testing {
namespace {

/// Two files of several chunks each.
class TwoFiles final : public front::cluster::CopySource {
 public:
  static std::string Chunk(std::size_t file, std::uint64_t offset) {
    return fmt::format("{:600}{:100}", file, offset);
  }
  [[nodiscard]] const std::vector<File>& files() const override { return files_; }
  StatusOr<std::string> Read(std::size_t file, std::uint64_t offset) override {
    if (file == unreadable) return Unavailable("down");
    return Chunk(file, offset);
  }

  std::size_t unreadable = 2;

 private:
  const std::vector<File> files_ = {{"log/a", 1400}, {"store/b", 1400}};
};

Status CopyTwoFiles(TwoFiles& source, env::FileSystem& disk, const Status& progress = Status()) {
  return CopyFiles(source, disk, "copy", /*threads=*/1, [&](std::uint64_t) { return progress; });
}

TEST(CopyingFiles, AFinishedCopySurvivesAPowerCut) {
  env::ForEachPowerCut([](env::SimFileSystem& disk, env::PowerCut& cut) {
    ASSERT_TRUE(disk.CreateDirectory("copy").ok() && disk.SyncDirectory(".").ok());
    TwoFiles source;
    if (!cut.During([&] { return CopyTwoFiles(source, disk); })) return;
    EXPECT_EQ(env::ContentOf(disk, "copy/log/a"), TwoFiles::Chunk(0, 0) + TwoFiles::Chunk(0, 700));
    EXPECT_EQ(env::ContentOf(disk, "copy/store/b"),
              TwoFiles::Chunk(1, 0) + TwoFiles::Chunk(1, 700));
  });
}

TEST(CopyingFiles, AFailureOfAnyFileOrACancellationFailsTheCopy) {
  const auto copy = [](std::size_t unreadable, std::uint64_t failing_write,
                       const Status& progress) {
    env::SimFileSystem disk(1);
    EXPECT_TRUE(disk.CreateDirectory("copy").ok());
    disk.FailAfter(env::SimOperation::kWrite, failing_write);
    TwoFiles source;
    source.unreadable = unreadable;
    return CopyTwoFiles(source, disk, progress);
  };
  EXPECT_EQ(copy(2, 9, Status()), Status());
  EXPECT_TRUE(absl::IsUnavailable(copy(0, 9, Status())));
  EXPECT_TRUE(absl::IsUnavailable(copy(1, 9, Status())));
  EXPECT_TRUE(absl::IsInternal(copy(2, 2, Status())));
  EXPECT_TRUE(absl::IsAborted(copy(2, 9, Aborted("cancelled"))));
}

class Archives : public BackupFixture {
 protected:
  std::string AddFolder(const std::string& name, const Strings& files = {"BACKUP-COMPLETE"}) {
    std::string dir = Path("backups/" + name);
    std::filesystem::create_directories(dir);
    for (const std::string& file : files) Write(env::JoinPath(dir, file), "");
    return dir;
  }
  std::string AddManifest(const std::string& generation, const std::string& cluster = "") {
    const std::string text = Manifest{kMidnight, {}, {{"store/CURRENT"}}, cluster}.Encode();
    std::string name =
        generation + kManifestsFolder + ManifestName::Of(1, kMidnight, text).ToString();
    bucket_.objects[name] = {text, kMidnight + absl::Seconds(5)};
    return name;
  }
  Strings Series(const std::string& source, std::uint64_t cluster_id = 0) {
    Strings series;
    const std::vector<StoredBackup> backups = Archive(source).List(cluster_id).value();
    series.reserve(backups.size());
    for (const StoredBackup& each : backups) series.push_back(each.series);
    return series;
  }
};

TEST_F(Archives, AFolderIsABackupOnlyIfItIsCompleteAndNoServerHasRunOnIt) {
  const std::string scheduled = AddFolder("sluice-1d-20270115T000000Z");
  AddFolder("monday", {"BACKUP-COMPLETE", "cluster-255-0"});
  AddFolder("cut-short", {"BACKUP-STARTED"});
  AddFolder("in-use", {"BACKUP-COMPLETE", "LOCK"});
  AddFolder("sluice-1d-20270115T000100Z.partial");
  EXPECT_THAT(Series(Path("backups")), ElementsAre("monday", "sluice-1d"));
  EXPECT_THAT(Series(Path("backups"), 255), ElementsAre("monday"));
  EXPECT_EQ(Latest(scheduled + "/").time, kMidnight);
  EXPECT_TRUE(absl::IsNotFound(BackupArchive::Open(files_, Path("typo")).status()));
}

TEST_F(Archives, AClusterSeesOnlyItsOwnGenerationOfABucket) {
  const std::string own = "sluice-1d" + GenerationSuffixOf(255);
  const std::string manifest = AddManifest(own, "prod");
  AddManifest("sluice-1d" + GenerationSuffixOf(254), "test");
  AddManifest("other-folder");
  bucket_.objects[own + "/backups/notes.txt"] = {"not a manifest"};
  EXPECT_THAT(Series(kUrl), SizeIs(2));
  EXPECT_THAT(Series(kUrl, 255), ElementsAre(own));
  EXPECT_EQ(Latest().written_at, kMidnight + absl::Seconds(5));
  EXPECT_EQ(Archive().FindCluster("prod").value(), env::JoinPath(kUrl, manifest));
  EXPECT_EQ(Archive().FindCluster("staging").value(), "");
}

TEST_F(Archives, AShardCanTellItsOwnClusterFromAnotherWithTheSameName) {
  const std::string manifest = AddManifest("sluice-1d-east" + GenerationSuffixOf(255), "sluice");
  EXPECT_EQ(Archive().FindCluster("sluice", "east").value(), env::JoinPath(kUrl, manifest));
  EXPECT_EQ(Archive().FindCluster("sluice", "west").value(), "");
  EXPECT_EQ(Archive().FindCluster("sluice", "").value(), "");
}

TEST_F(Archives, AFailedListingIsNotMistakenForAnEmptyOne) {
  AddManifest("sluice-1d-20270115-a");
  for (const char* const folder : {"", kManifestsFolder}) {
    bucket_.Refuse("List", folder);
    EXPECT_TRUE(absl::IsPermissionDenied(Archive().List().status())) << folder;
  }
}

TEST_F(Archives, AManifestIsDamagedOnlyIfFiveDownloadsContradictItsName) {
  const std::string name = AddManifest("sluice-1d-20270115-a");
  const std::string intact = bucket_.objects[name].bytes;
  int bad_downloads = 0;
  bucket_.before = [&](const std::string&) {
    bucket_.objects[name].bytes = bad_downloads-- > 0 ? intact + " " : intact;
    return Status();
  };
  EXPECT_EQ(ReadManifest(bucket_, name).status(), Status());
  EXPECT_THAT(bucket_.calls, SizeIs(1));
  bad_downloads = 4;
  EXPECT_EQ(ReadManifest(bucket_, name).status(), Status());
  bad_downloads = 5;
  EXPECT_TRUE(absl::IsDataLoss(ReadManifest(bucket_, name).status()));
}

}  // namespace
}  // namespace sluice::server::backup_testing
