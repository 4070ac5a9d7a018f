// SPDX-License-Identifier: Apache-2.0
// Scheduled backups in a folder: only a whole and durable backup has the name of one, and only this
// server's surplus backups are removed.
#include <filesystem>
#include <string>

#include "server/backup/testing/backup_testing.h"

namespace sluice::server::backup_testing {
namespace {

class FolderBackups : public BackupFixture {
 protected:
  FolderBackups() {
    Restart();
    server_->options.backup.to = folder_;
    server_->options.backup.keep = 2;
    server_->AddTask("a");
    NewTarget();
  }

  static std::string Name(int minute) {
    return fmt::format("sluice-1d-20270115T00{:02}00Z", minute);
  }
  [[nodiscard]] std::string Backup(int minute) const {
    return env::JoinPath(folder_, Name(minute));
  }
  void BackUpTimes(int count) {
    for (int i = 0; i < count; ++i) ASSERT_EQ(BackUp(), Status());
  }

  const std::string folder_ = Path("backups");
};

TEST_F(FolderBackups, ABackupIsDurableBeforeItGetsItsNameAndTheNameBeforeItIsReported) {
  server_->options.cluster.name = "prod";
  disk_.SetHook([this] {
    if (!Exists(Backup(1))) return true;
    Strings unsynced = disk_.Unsynced(Backup(1));
    std::erase(unsynced, Backup(1));
    EXPECT_THAT(unsynced, IsEmpty());
    return true;
  });
  ASSERT_EQ(BackUp(kClusterMark), Status());
  disk_.SetHook({});
  EXPECT_THAT(disk_.Unsynced(folder_), IsEmpty());
  EXPECT_THAT(NamesIn(folder_), ElementsAre(Name(1)));
  EXPECT_EQ(Archive(folder_).FindCluster("prod").value(), Backup(1));
  EXPECT_EQ(RestoredTasks(folder_), "a");
}

TEST_F(FolderBackups, AShardCanTellItsOwnClusterFromAnotherWithTheSameName) {
  server_->options.cluster.name = "sluice";
  server_->options.shard.name = "east";
  ASSERT_EQ(BackUp(kClusterMark), Status());
  EXPECT_EQ(Archive(folder_).FindCluster("sluice", "east").value(), Backup(1));
  EXPECT_EQ(Archive(folder_).FindCluster("sluice", "west").value(), "");
  EXPECT_EQ(Archive(folder_).FindCluster("sluice", "").value(), "");
  EXPECT_EQ(RestoredTasks(folder_), "a");
}

TEST_F(FolderBackups, ABackupWhoseNameCannotBeSyncedIsNotReported) {
  disk_.SetHook([this] { return !Exists(Backup(1)); });
  EXPECT_FALSE(BackUp().ok());
}

TEST_F(FolderBackups, TheFolderIsNotCreatedWhereAVolumeIsMissing) {
  server_->options.backup.to = Path("volume/backups");
  NewTarget();
  EXPECT_TRUE(absl::IsNotFound(BackUp()));
  EXPECT_FALSE(Exists(Path("volume")));
}

TEST_F(FolderBackups, ABackupOfDamagedDataFailsAndLeavesNothing) {
  server_->Publish("an important message");
  Damage(Path("data/log"), "an important message");
  EXPECT_TRUE(absl::IsDataLoss(BackUp()));
  EXPECT_THAT(NamesIn(folder_), IsEmpty());
}

TEST_F(FolderBackups, TheOldestBackupsLoseTheirNameDurablyBeforeTheirFiles) {
  BackUpTimes(2);
  ASSERT_EQ(target_->Prune(), Status());
  BackUpTimes(1);
  EXPECT_THAT(NamesIn(folder_), SizeIs(3));
  files_.before_remove = [this](const std::string& path) {
    if (!path.starts_with(folder_)) return Status();
    EXPECT_THAT(path, HasSubstr(Name(1) + ".partial"));
    EXPECT_THAT(disk_.Unsynced(Backup(1)), IsEmpty());
    return Status();
  };
  ASSERT_EQ(target_->Prune(), Status());
  EXPECT_THAT(NamesIn(folder_), ElementsAre(Name(2), Name(3)));
}

TEST_F(FolderBackups, OnlyThisServersBackupsAndLeftoversAreRemoved) {
  BackUpTimes(1);
  Write(Backup(1) + "/LOCK", "");  // a server has run on it
  Strings kept = {"monday", Name(0) + "-copy", "sluice-2e-20270115T000000Z",
                  "sluice-2e-20270115T000000Z.partial"};
  for (const std::string& name : kept) std::filesystem::create_directory(folder_ + "/" + name);
  std::filesystem::create_directories(Backup(9) + ".partial/log");
  BackUpTimes(3);
  ASSERT_EQ(target_->Prune(), Status());
  kept.insert(kept.end(), {Name(1), Name(3), Name(4)});
  EXPECT_THAT(NamesIn(folder_), ::testing::UnorderedElementsAreArray(kept));
}

TEST_F(FolderBackups, ALeftoverThatCannotBeRemovedIsReportedButIsNoBackupAndPreventsNone) {
  BackUpTimes(1);
  std::filesystem::create_directories(Backup(2) + ".partial");
  files_.before_remove = [this](const std::string& path) {
    return path.starts_with(Backup(2)) ? absl::PermissionDeniedError("") : Status();
  };
  clock_.Advance(absl::Minutes(1));
  BackUpTimes(1);
  EXPECT_TRUE(absl::IsPermissionDenied(target_->Prune()));
  EXPECT_TRUE(Exists(Backup(1)) && Exists(Backup(3)));
}

TEST_F(FolderBackups, BackupsFromTheFutureDoNotCountAndAreRemovedFirst) {
  clock_.Set(kMidnight + absl::Minutes(50));
  BackUpTimes(1);
  clock_.Set(kMidnight);
  EXPECT_EQ(Newest(), kNone);
  BackUpTimes(2);
  EXPECT_EQ(Newest(), clock_.Now());
  ASSERT_EQ(target_->Prune(), Status());
  EXPECT_THAT(NamesIn(folder_), ElementsAre(Name(1), Name(2)));
}

TEST_F(FolderBackups, ADamagedBackupDoesNotCountAndIsRemovedBeforeAnOlderIntactOne) {
  BackUpTimes(2);
  EXPECT_EQ(Newest(), clock_.Now());
  ASSERT_TRUE(files_.Remove(Backup(2) + "/store/CURRENT").ok());
  EXPECT_EQ(Newest(), kNone);
  BackUpTimes(1);
  ASSERT_EQ(target_->Prune(), Status());
  EXPECT_THAT(NamesIn(folder_), ElementsAre(Name(1), Name(3)));
  EXPECT_EQ(Logged("backup_damaged"), 1);
}

TEST_F(FolderBackups, ANewProcessVerifiesTheNewestBackupAndACancelledCheckIsNoDamage) {
  server_->Publish("an important message");
  Restart();
  server_->options.backup.to = folder_;
  NewTarget();
  BackUpTimes(1);
  NewTarget();
  is_cancelled_ = true;
  EXPECT_EQ(Newest(), kNone);
  EXPECT_EQ(Logged("backup_damaged"), 0);
  is_cancelled_ = false;
  EXPECT_EQ(Newest(), clock_.Now());
  Damage(Backup(1) + "/log", "an important message");
  NewTarget();
  EXPECT_EQ(Newest(), kNone);
}

TEST_F(FolderBackups, ABackupFromBeforeTheClustersRecoveryIsReplacedEvenInTheSameSecond) {
  ASSERT_EQ(BackUp(kClusterMark), Status());
  EXPECT_EQ(Newest(kClusterMark), clock_.Now());
  const ClusterMark recovered{kClusterMark.cluster_id, kClusterMark.recoveries + 1};
  EXPECT_EQ(Newest(recovered), kNone);
  ASSERT_EQ(target_->Write(recovered, clock_.Now()).status(), Status());
  server_->options.backup.keep = 1;
  ASSERT_EQ(target_->Prune(), Status());
  EXPECT_EQ(Newest(recovered), clock_.Now());
}

}  // namespace
}  // namespace sluice::server::backup_testing
