// SPDX-License-Identifier: Apache-2.0
// A manifest in the bucket is a backup that can be restored, whatever fails during the upload.
#include <string>

#include "server/backup/generation.h"
#include "server/backup/testing/backup_testing.h"

namespace sluice::server::backup_testing {
namespace {

class BucketBackups : public BackupFixture {
 protected:
  BucketBackups() {
    Restart();
    server_->AddTask("a");
    NewTarget();
  }

  Strings Manifests() { return bucket_.Names(kManifestsFolder); }
  /// The name of a piece that each backup of this process has.
  std::string SharedPiece() {
    const Manifest manifest = LatestManifest();
    const auto file = std::ranges::find(manifest.files, "store/CURRENT", &Manifest::File::name);
    return Latest().series + kPiecesFolder + file->pieces.at(0);
  }
  std::ptrdiff_t Calls(const std::string& call) { return std::ranges::count(bucket_.calls, call); }
};

TEST_F(BucketBackups, TheManifestComesLastAndItsNameIsDurableBefore) {
  bucket_.before = [this](const std::string& call) {
    if (!call.starts_with("Put")) return Status();
    EXPECT_THAT(disk_.Unsynced(Path("data/backup-generation")), IsEmpty());
    const Generation stored =
        Generation::ReadStored(files_, Path("data")).value_or(Generation{"?"});
    EXPECT_THAT(call, HasSubstr(stored.name));
    EXPECT_EQ(call.ends_with(".json"), stored.last && call.ends_with(stored.last->ToString()));
    return Status();
  };
  ASSERT_EQ(BackUp(), Status());
  EXPECT_EQ(bucket_.calls.back(), "Put " + Manifests().at(0));
  EXPECT_FALSE(Exists(Path("data/backup.outgoing")));
  EXPECT_EQ(Newest(), clock_.Now());
  EXPECT_EQ(RestoredTasks(), "a");
}

TEST_F(BucketBackups, EachFailingCallFailsTheBackupAndTheNextOneIsWhole) {
  for (int failing = 1;; ++failing) {
    SCOPED_TRACE(failing);
    bucket_.objects.clear();
    NewTarget();
    int calls = 0;
    bucket_.before = [&](const std::string&) {
      if (++calls != failing) return Status();
      return failing % 2 == 0 ? Unavailable("down") : absl::PermissionDeniedError("refused");
    };
    const Status status = BackUp();
    bucket_.before = nullptr;
    ASSERT_EQ(status.ok(), calls < failing) << status;
    if (status.ok()) break;
    EXPECT_THAT(Manifests(), IsEmpty());
    EXPECT_FALSE(Exists(Path("data/backup.outgoing")));
    ASSERT_EQ(BackUp(), Status());
    EXPECT_EQ(RestoreLatest(""), Status());
  }
}

TEST_F(BucketBackups, NoManifestIsUploadedUnlessItsNameWasSaved) {
  ASSERT_EQ(BackUp(), Status());
  ASSERT_TRUE(files_.CreateDirectory(Path("data/backup-generation.new")).ok());
  EXPECT_FALSE(BackUp().ok());
  EXPECT_THAT(Manifests(), SizeIs(1));
}

// A retention policy refuses the retry of an upload whose response was lost.
TEST_F(BucketBackups, ARefusedUploadCountsOnlyIfTheBucketHasTheSameBytes) {
  bucket_.after_put = [this](const std::string& name) {
    bucket_.objects[name].bytes[0] ^= 1;
    return absl::PermissionDeniedError("locked");
  };
  EXPECT_TRUE(absl::IsPermissionDenied(BackUp()));
  bucket_.objects.clear();
  bucket_.after_put = [](const std::string&) { return absl::PermissionDeniedError("locked"); };
  ASSERT_EQ(BackUp(), Status());
  EXPECT_EQ(RestoredTasks(), "a");
}

TEST_F(BucketBackups, APieceIsUploadedAgainOnlyIfTheBucketNoLongerHasItIntact) {
  ASSERT_EQ(BackUp(), Status());
  const std::string piece = SharedPiece();
  ASSERT_EQ(BackUp(), Status());
  EXPECT_EQ(Calls("Put " + piece), 1);
  const std::function<void()> losses[] = {
      [&] { bucket_.objects.erase(piece); }, [&] { bucket_.objects[piece].bytes.pop_back(); },
      [&] { bucket_.objects[piece].is_archived = true; },
      [&] {
        bucket_.objects[piece].bytes[0] ^= 1;
        bucket_.objects[piece].written_at = clock_.Now() + absl::Seconds(1);
      }};
  for (const auto& lose : losses) {
    lose();
    EXPECT_EQ(Newest(), kNone) << &lose - losses;
    ASSERT_EQ(BackUp(), Status());
    EXPECT_EQ(RestoreLatest(""), Status()) << &lose - losses;
  }
}

TEST_F(BucketBackups, TablesAndSegmentsThatTheBucketHasLostAreUploadedAgain) {
  ASSERT_EQ(BackUp(), Status());
  for (const std::string& piece : bucket_.Names(kPiecesFolder)) bucket_.objects.erase(piece);
  ASSERT_EQ(BackUp(), Status());
  EXPECT_EQ(RestoredTasks(), "a");
}

TEST_F(BucketBackups, OfAGrowingSegmentOnlyTheFullPiecesAreReused) {
  server_ = NewServer("large");
  server_->OpenEngine(/*segment_bytes=*/kPieceBytes + (1U << 20));
  NewTarget();
  server_->Publish(std::string(kPieceBytes, 'x'));
  ASSERT_EQ(BackUp(), Status());
  const Manifest::File before = LatestManifest().files.at(0);
  ASSERT_THAT(before.pieces, SizeIs(2));
  server_->AddTask("b");
  ASSERT_EQ(BackUp(), Status());
  const std::string full = Latest().series + kPiecesFolder + before.pieces[0];
  EXPECT_EQ(Calls("Put " + full), 1);
  EXPECT_EQ(RestoredTasks(), "b");
  bucket_.objects.erase(full);
  ASSERT_EQ(BackUp(), Status());
  EXPECT_EQ(Calls("Put " + full), 2);
}

TEST_F(BucketBackups, AFileThatWasReplacedByOneOfTheSameSizeIsUploadedAgain) {
  for (const char* const keys : {R"({"version":1,"keys":[]})", R"({"keys":[],"version":1})"}) {
    Write(Path("data/signing-keys.json"), keys);
    ASSERT_EQ(BackUp(), Status());
    EXPECT_EQ(LatestManifest().files.back().pieces, Strings{Sha256Hex(keys)});
  }
}

TEST_F(BucketBackups, DamagedDataIsNotUploaded) {
  ASSERT_EQ(BackUp(), Status());
  server_->Publish("an important message");
  Damage(Path("data/log"), "an important message");
  bucket_.calls.clear();
  EXPECT_TRUE(absl::IsDataLoss(BackUp()));
  EXPECT_THAT(bucket_.calls, ::testing::Each(::testing::Not(HasSubstr("Put"))));
}

TEST_F(BucketBackups, AFileThatShrinksDuringTheUploadFailsIt) {
  for (int i = 0; i < 8; ++i) server_->Publish(std::string(10'000, 'm'));  // more than one round
  bucket_.after_put = [this](const std::string&) {
    const auto file =
        files_.Open(Path("data/backup.outgoing/store/CURRENT"), env::OpenMode::kReadWrite);
    return file.ok() ? (*file)->Truncate(1) : Status();
  };
  EXPECT_TRUE(absl::IsDataLoss(BackUp()));
  EXPECT_THAT(Manifests(), IsEmpty());
}

TEST_F(BucketBackups, WhatACrashHasLeftOfTheStagingDoesNotPreventABackup) {
  ASSERT_TRUE(files_.CreateDirectory(Path("data/backup.outgoing")).ok());
  EXPECT_EQ(BackUp(), Status());
}

TEST_F(BucketBackups, TheNewestBackupDoesNotCountIfItCannotBeReliedOn) {
  EXPECT_EQ(Newest(), kNone);
  ASSERT_EQ(BackUp(), Status());
  const Time written = clock_.Now();
  EXPECT_EQ(Newest({.recoveries = 1}), kNone);
  clock_.Set(written - absl::Seconds(1));
  EXPECT_EQ(Newest(), kNone) << "it is dated in the future";
  clock_.Set(written);
  FakeBucket::Stored& manifest = bucket_.objects[Manifests().at(0)];
  manifest.is_archived = true;
  EXPECT_EQ(Newest(), kNone);
  manifest.is_archived = false;
  EXPECT_EQ(Newest(), written);
  manifest.bytes += " ";
  EXPECT_EQ(Newest(), kNone);
  bucket_.Refuse("Get");
  EXPECT_TRUE(absl::IsPermissionDenied(target_->FindNewest({}, written).status()));
}

TEST_F(BucketBackups, OnlyTheBackupOfAStopIsMarkedAsLastAndAnotherOneFollowsAtTheNextStart) {
  ASSERT_EQ(BackUp(), Status());
  EXPECT_EQ(LatestManifest().is_last, false);
  is_last_ = true;
  ASSERT_EQ(BackUp(), Status());
  EXPECT_EQ(LatestManifest().is_last, true);
  NewTarget();
  EXPECT_EQ(Newest(), kNone);
}

TEST_F(BucketBackups, AServerKeepsItsGenerationAfterARestartOrALostManifest) {
  ASSERT_EQ(BackUp(), Status());
  const std::string generation = Latest().series;
  bucket_.Refuse("Put", ".json");
  EXPECT_FALSE(BackUp().ok());
  bucket_.before = nullptr;
  Restart();
  NewTarget();
  ASSERT_EQ(BackUp(), Status());
  EXPECT_EQ(Latest().series, generation);
  EXPECT_EQ(Latest().manifest_name()->number, 3U) << "the second may still arrive";
}

TEST_F(BucketBackups, AGenerationToWhichACopyHasWrittenIsLeftUntouched) {
  server_->options.backup.keep = 1;
  for (int i = 0; i < 2; ++i) ASSERT_EQ(BackUp(), Status());
  const std::string shared = Latest().series;
  const ManifestName foreign = ManifestName::Of(3, clock_.Now(), "other");
  bucket_.objects[shared + kManifestsFolder + foreign.ToString()] = {"other"};
  const Strings before = bucket_.Names(shared);
  for (int i = 0; i < 3; ++i) {
    ASSERT_EQ(BackUp(), Status());
    ASSERT_EQ(target_->Prune(), Status());
  }
  EXPECT_THAT(bucket_.Names(Latest().series + kManifestsFolder), SizeIs(2));
  EXPECT_NE(Latest().series, shared);
  EXPECT_EQ(bucket_.Names(shared), before);
  EXPECT_EQ(Logged("backup_generation_left"), 1);
  EXPECT_EQ(Logged("other_generations_kept"), 1);
  EXPECT_EQ(RestoredTasks(), "a");
}

TEST_F(BucketBackups, TheOwnersOfAClusterContinueOneGenerationOfTheirShard) {
  server_->options.cluster.name = "prod";
  server_->options.shard.name = "eu";
  is_last_ = true;
  for (const std::uint64_t number : {1U, 2U}) {
    NewTarget();
    ASSERT_EQ(BackUp(kClusterMark), Status());
    EXPECT_EQ(Latest().series, "sluice-1d-eu-cluster-00000000000000ff");
    EXPECT_EQ(Latest().manifest_name()->number, number);
  }
  EXPECT_EQ(LatestManifest().mark, kClusterMark);
  EXPECT_EQ(LatestManifest().cluster_name, "prod");
  EXPECT_EQ(LatestManifest().is_last, std::nullopt);
  EXPECT_FALSE(Exists(Path("data/backup-generation")));
}

TEST_F(BucketBackups, RemovingOldBackupsKeepsThePiecesOfTheNewOne) {
  server_->options.backup.keep = 1;
  for (const char* const task : {"b", "c", "d"}) {
    server_->AddTask(task);
    ASSERT_EQ(BackUp(), Status());
    ASSERT_EQ(target_->Prune(), Status());
  }
  is_last_ = true;  // which passes the grace periods on to the next process
  ASSERT_EQ(BackUp(), Status());
  const std::size_t pieces = bucket_.Names(kPiecesFolder).size();
  is_last_ = false;
  NewTarget();
  clock_.Advance(absl::Hours(2));
  Newest();
  ASSERT_EQ(target_->Prune(), Status());
  EXPECT_THAT(Manifests(), SizeIs(2)) << "the first of the day, and the newest";
  EXPECT_LT(bucket_.Names(kPiecesFolder).size(), pieces);
  EXPECT_EQ(RestoredTasks(), "abcd");
}

TEST_F(BucketBackups, ACancelledUploadLeavesNoManifest) {
  bucket_.after_put = [this](const std::string&) {
    is_cancelled_ = true;
    return Status();
  };
  for (int i = 0; i < 8; ++i) server_->Publish(std::string(10'000, 'm'));  // more than one round
  EXPECT_TRUE(absl::IsUnavailable(BackUp()));
  EXPECT_THAT(Manifests(), IsEmpty());
}

TEST_F(BucketBackups, AnUploadGivesUpOnlyIfItHoldsReleasedFilesOnANearlyFullDisk) {
  constexpr std::uint64_t kEnough = 384U << 20;
  files_.free_bytes = kEnough - 1;
  EXPECT_EQ(BackUp(), Status());
  server_->AddTask("b");
  bucket_.objects.clear();
  files_.hidden = Path("data/store/CURRENT");
  EXPECT_TRUE(absl::IsResourceExhausted(BackUp()));
  files_.free_bytes = kEnough;
  EXPECT_EQ(BackUp(), Status());
}

}  // namespace
}  // namespace sluice::server::backup_testing
