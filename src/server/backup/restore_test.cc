// SPDX-License-Identifier: Apache-2.0
// A restore overwrites nothing, notices damage, and leaves either all the data or none that a
// server would start on.
#include "server/backup/restore.h"

#include <atomic>
#include <filesystem>
#include <set>
#include <string>

#include "log/format.h"
#include "server/backup/testing/backup_testing.h"
#include "server/backup/verify.h"

namespace sluice::server::backup_testing {
namespace {

class Restoring : public BackupFixture {
 protected:
  Restoring() {
    Restart();
    server_->AddTask("a");
    server_->Publish(kMessage);
    Write(Path("data/signing-keys.json"), kKeys);
    Restart();
    NewTarget();
    EXPECT_EQ(BackUp(kClusterMark), Status());
    EXPECT_EQ(server_->context.engine->Backup(folder_), Status());
    target_.reset();
    server_.reset();  // so that only the restore syncs
  }

  /// Whatever a power cut would now leave of `dir_`, no server starts on a part of the data.
  void ExpectMarkedOrDurable() {
    const std::string started = dir_ + "/BACKUP-STARTED";
    Strings unsynced = disk_.Unsynced(dir_);
    const bool is_marked = Exists(started) && std::erase(unsynced, started) == 0;
    if (is_marked && !Exists(dir_ + "/BACKUP-COMPLETE")) return;
    std::erase_if(unsynced, [this](const std::string& path) {
      return path == dir_ || path.starts_with(dir_ + "/BACKUP-");
    });
    EXPECT_THAT(unsynced, IsEmpty());
  }
  FakeBucket::Stored& PieceWithMessage() {
    return std::ranges::find_if(bucket_.objects,
                                [](const auto& each) {
                                  return each.second.bytes.find(kMessage) != std::string::npos;
                                })
        ->second;
  }
  Status Verify(const std::set<std::string>& verified = {}) {
    return VerifyBackup(files_, folder_, [](std::uint64_t) { return Status(); }, verified);
  }

  static constexpr char kMessage[] = "an important message";
  static constexpr char kKeys[] = R"({"version":1,"keys":[]})";
  const std::string folder_ = Path("monday");
  const std::string dir_ = Path("new");
};

TEST_F(Restoring, TheDataIsMarkedAsIncompleteUntilAllOfItIsDurable) {
  disk_.SetHook([this] {
    ExpectMarkedOrDurable();
    return true;
  });
  for (const std::string& source : {folder_, std::string(kUrl)}) {
    std::filesystem::remove_all(dir_);
    ASSERT_TRUE(files_.SyncDirectory(root_.path()).ok());
    ASSERT_EQ(RestoreLatest(dir_ + "/", source), Status());
    EXPECT_THAT(disk_.Unsynced(dir_), IsEmpty());
    EXPECT_TRUE(Exists(dir_ + "/BACKUP-COMPLETE") && !Exists(dir_ + "/BACKUP-STARTED"));
    EXPECT_EQ(env::ContentOf(files_, dir_ + "/signing-keys.json"), kKeys);
  }
  EXPECT_EQ(ReadClusterMark(files_, dir_), kClusterMark);
}

TEST_F(Restoring, EachFailingSyncFailsTheRestoreAndLeavesNoData) {
  for (int failing = 1;; ++failing) {
    SCOPED_TRACE(failing);
    std::atomic<int> syncs = 0;
    disk_.SetHook([&] { return ++syncs != failing; });
    const Status status = RestoreLatest(dir_);
    disk_.SetHook({});
    ASSERT_EQ(status.ok(), syncs < failing) << status;
    if (status.ok()) break;
    EXPECT_THAT(NamesIn(dir_), ::testing::Each(::testing::EndsWith(".new")));
    std::filesystem::remove_all(dir_);
  }
}

TEST_F(Restoring, AFinishedRestoreIsKeptIfItsParentCannotBeSynced) {
  files_.unreadable = root_.path();
  ASSERT_EQ(RestoreLatest(dir_, folder_), Status());
  EXPECT_TRUE(Exists(dir_ + "/BACKUP-COMPLETE"));
}

TEST_F(Restoring, TheMarkerOfAFailedRestoreOutlastsItsData) {
  Damage(folder_ + "/log", kMessage);
  ASSERT_TRUE(files_.CreateDirectory(dir_).ok());
  files_.before_remove = [this](const std::string& path) {
    if (path != dir_ + "/BACKUP-STARTED") return Status();
    EXPECT_THAT(NamesIn(dir_), ElementsAre("BACKUP-STARTED"));
    EXPECT_THAT(disk_.Unsynced(dir_), ::testing::IsSubsetOf({dir_}));
    return Status();
  };
  EXPECT_TRUE(absl::IsDataLoss(RestoreLatest(dir_, folder_)));
  EXPECT_TRUE(Exists(dir_)) << "it may be a mount point";
  EXPECT_THAT(NamesIn(dir_), IsEmpty());
}

TEST_F(Restoring, AFolderWithAnyContentIsRefusedAndLeftAlone) {
  const Strings before = NamesIn(Path("data"));
  EXPECT_TRUE(absl::IsAlreadyExists(RestoreLatest(Path("data"))));
  EXPECT_EQ(NamesIn(Path("data")), before);
  std::filesystem::create_directories(dir_ + "/lost+found");
  Write(dir_ + "/notes", "");
  EXPECT_TRUE(absl::IsAlreadyExists(RestoreLatest(dir_)));
  EXPECT_FALSE(CheckRestoreTarget(files_, dir_ + "/notes").ok());
  ASSERT_TRUE(files_.Remove(dir_ + "/notes").ok());
  EXPECT_EQ(RestoreLatest(dir_), Status());
}

TEST_F(Restoring, ABlankFolderIsRefusedOnlyWhileAServerHasLockedIt) {
  server_ = NewServer("new");
  EXPECT_TRUE(absl::IsFailedPrecondition(RestoreLatest(dir_)));
  server_.reset();
  EXPECT_EQ(RestoreLatest(dir_), Status());
}

TEST_F(Restoring, ADiskNeedsRoomForTheWholeBackup) {
  std::uint64_t bytes = 0;
  for (const Manifest::File& file : LatestManifest().files) bytes += file.bytes;
  files_.free_bytes = bytes - 1;
  EXPECT_TRUE(absl::IsResourceExhausted(RestoreLatest(dir_)));
  EXPECT_FALSE(Exists(dir_));
  files_.free_bytes = bytes;
  EXPECT_EQ(RestoreLatest(dir_), Status());
}

TEST_F(Restoring, DamageFailsARestoreOrAVerificationUnlessItIsAccepted) {
  for (const std::string& source : {folder_, std::string(kUrl)})
    EXPECT_EQ(RestoreLatest("", source), Status());
  Damage(folder_ + "/log", kMessage);
  std::string& piece = PieceWithMessage().bytes;
  piece[piece.find(kMessage)] ^= 1;
  for (const std::string& source : {folder_, std::string(kUrl)}) {
    SCOPED_TRACE(source);
    EXPECT_TRUE(absl::IsDataLoss(RestoreLatest("", source)));
    EXPECT_TRUE(absl::IsDataLoss(RestoreLatest(dir_, source)));
    EXPECT_FALSE(Exists(dir_));
    int reports = 0;
    EXPECT_EQ(RestoreLatest(dir_, source, [&reports](const Status&) { ++reports; }), Status());
    EXPECT_EQ(reports, source == kUrl ? 2 : 1) << "the piece, and what it means for the data";
    std::filesystem::remove_all(dir_);
  }
}

TEST_F(Restoring, AMissingPieceIsDamageButABucketThatIsDownIsNot) {
  const AcceptDamage accept = [](const Status&) {};
  bucket_.Refuse("Get", kPiecesFolder, Unavailable("down"));
  EXPECT_TRUE(absl::IsUnavailable(RestoreLatest(dir_, kUrl, accept)));
  const Manifest::File segment = LatestManifest().files.at(0);
  bucket_.Refuse("Get", segment.pieces.at(0), NotFound("gone"));
  EXPECT_TRUE(absl::IsDataLoss(RestoreLatest(dir_)));
  ASSERT_EQ(RestoreLatest(dir_, kUrl, accept), Status());
  EXPECT_EQ(files_.Stat(env::JoinPath(dir_, segment.name))->bytes, segment.bytes);
}

TEST_F(Restoring, AVerificationCoversTheKeysTheLogAndTheFolderOfTheStore) {
  Write(folder_ + "/signing-keys.json", "{");
  EXPECT_TRUE(absl::IsDataLoss(Verify()));
  Write(folder_ + "/signing-keys.json", kKeys);
  EXPECT_EQ(Verify(), Status());
  const std::string segment = folder_ + "/log/" + log::SegmentFileName(1);
  std::string bytes = env::ContentOf(files_, segment);
  bytes[0] ^= 1;
  bytes[4100] ^= 1;  // in the first frame, which has no message
  Write(segment, bytes);
  EXPECT_TRUE(absl::IsDataLoss(Verify()));
  std::filesystem::remove_all(folder_ + "/store");
  EXPECT_TRUE(absl::IsDataLoss(Verify()));
  EXPECT_TRUE(absl::IsDataLoss(RestoreLatest(dir_, folder_)));
}

TEST_F(Restoring, AVerificationSkipsOnlyTheSegmentsBeforeTheFirstNewOne) {
  Restart();
  for (const char letter : {'x', 'y', 'z'}) server_->Publish(std::string(10'000, letter));
  Restart();
  std::filesystem::remove_all(folder_);
  ASSERT_EQ(server_->context.engine->Backup(folder_), Status());
  Damage(folder_ + "/log", kMessage);
  std::set<std::string> verified;
  for (const std::string& name : NamesIn(folder_ + "/log")) verified.insert("log/" + name);
  const std::string first = *verified.begin();
  EXPECT_EQ(Verify({first}), Status());
  verified.erase(first);
  EXPECT_TRUE(absl::IsDataLoss(Verify(verified)));
  EXPECT_TRUE(absl::IsDataLoss(RestoreLatest(dir_, folder_))) << "a folder has no digests";
}

TEST_F(Restoring, AVerificationReadsEachTableThatWasNotVerifiedBefore) {
  std::string body;  // which fills blocks that a start does not read
  while (body.size() < 50'000) body += Sha256Hex(std::to_string(body.size()));
  Restart();
  server_->AddTask("large", body);
  Restart();
  std::filesystem::remove_all(folder_);
  ASSERT_EQ(server_->context.engine->Backup(folder_), Status());
  std::set<std::string> verified;
  for (const std::string& name : NamesIn(folder_ + "/store")) {
    const std::string path = folder_ + "/store/" + name;
    std::string table = env::ContentOf(files_, path);
    if (!name.ends_with(".sst") || table.size() < 20'000) continue;
    table[10'000] ^= 1;
    Write(path, table);
    verified.insert("store/" + name);
  }
  EXPECT_TRUE(absl::IsDataLoss(Verify()));
  EXPECT_EQ(Verify(verified), Status());
}

}  // namespace
}  // namespace sluice::server::backup_testing
