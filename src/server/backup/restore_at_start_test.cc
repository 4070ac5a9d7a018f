// SPDX-License-Identifier: Apache-2.0
// A server with backup.restore_if_empty starts on its newest backup or not at all, and starts empty
// only if the bucket has none.
#include "server/backup/restore_at_start.h"

#include <chrono>
#include <memory>
#include <optional>
#include <string>

#include "server/backup/empty_start.h"
#include "server/backup/generation.h"
#include "server/backup/testing/backup_testing.h"

namespace sluice::server::backup_testing {
namespace {

class RestoringAtStart : public BackupFixture {
 protected:
  RestoringAtStart() {
    Restart();
    server_->AddTask("a");
    NewTarget();
  }

  static std::string Text(const std::optional<Failure>& failure) {
    return failure ? failure->message : "";
  }
  /// Returns the tasks with which the successor starts, or why it does not start.
  std::string StartSuccessor() {
    next_->context.has_restored = true;
    const std::optional<Failure> failure = RestoreAtStart(next_->context);
    EXPECT_FALSE(Exists(Path("next/copy.incoming")));
    if (failure) {
      EXPECT_FALSE(next_->context.data->HasData(files_));
      return failure->message;
    }
    EXPECT_THAT(disk_.Unsynced(Path("next")), ::testing::IsSubsetOf({Path("next/LOCK")}));
    next_->OpenEngine();
    return next_->Tasks();
  }
  /// The time since which the successor reports that work may be missing.
  Time Missing() {
    Takeover takeover(next_->context);
    EXPECT_EQ(Text(TakeOverAtStart(next_->context, takeover)), "");
    EXPECT_EQ(Logged("takeover_not_recorded"), 0);
    return takeover.ReportedLoss(clock_.Now()).value_or(kNone);
  }
  /// Adds the latest backup again, as that of a held copy in another generation.
  void AddRehearsal(Time started) {
    const std::string series = Latest().series;
    const std::string copy = "sluice-1d-20270115-held";
    Manifest manifest = LatestManifest();
    clock_.Advance(absl::Minutes(1));
    manifest.time = clock_.Now();
    manifest.is_of_held_copy = true;
    manifest.takeover = TakeoverName{1, started, "held"}.ToString();
    for (const std::string& piece : bucket_.Names(series + kPiecesFolder))
      bucket_.objects[copy + piece.substr(series.size())] = bucket_.objects[piece];
    const std::string text = manifest.Encode();
    bucket_.objects[copy + kManifestsFolder + ManifestName::Of(1, manifest.time, text).ToString()] =
        {text, clock_.Now()};
  }

  std::unique_ptr<TestServer> next_ = NewServer("next");
};

TEST_F(RestoringAtStart, AfterACleanStopTheSuccessorHasAllWorkAndContinuesTheGeneration) {
  ASSERT_EQ(BackUp(), Status());
  server_->AddTask("b");
  is_last_ = true;
  ASSERT_EQ(BackUp(), Status());
  ASSERT_EQ(EmptyStart::Record(files_, Path("next"), kMidnight), Status());
  EXPECT_EQ(StartSuccessor(), "ab");
  EXPECT_EQ(Missing(), kNone);
  EXPECT_EQ(Generation::Load(files_, Path("next"), kSeries, kMidnight).name, Latest().series);
  EXPECT_FALSE(EmptyStart(files_, Path("next")).is_undecided());
}

TEST_F(RestoringAtStart, AfterACrashTheSuccessorReportsTheLossAndBeginsAGeneration) {
  ASSERT_EQ(BackUp(), Status());
  ASSERT_EQ(Generation{Latest().series}.Save(files_, Path("next")), Status());
  disk_.SetHook([this] {  // from now on, a crash would leave the data installed
    if (!Exists(Path("next/copy.verified"))) return true;
    EXPECT_TRUE(Exists(Path("next/takeover")) && Exists(Path("next/restored-from")));
    EXPECT_FALSE(Exists(Path("next/copy.verified/BACKUP-COMPLETE")));
    return true;
  });
  EXPECT_EQ(StartSuccessor(), "a");
  disk_.SetHook({});
  EXPECT_FALSE(Generation::ReadStored(files_, Path("next")).has_value());
  EXPECT_EQ(Missing(), clock_.Now());
}

TEST_F(RestoringAtStart, AnEmptyBucketGivesAnEmptyServerThatNoticesAPredecessorWithoutBackup) {
  bucket_.objects["takeovers/" + TakeoverName{1, kMidnight, "crashed"}.ToString()] = {"\n"};
  EXPECT_EQ(StartSuccessor(), "");
  EXPECT_EQ(Logged("no_backup_to_restore"), 1);
  EXPECT_EQ(Missing(), kMidnight);
}

TEST_F(RestoringAtStart, EachFailingCallPreventsTheStart) {
  ASSERT_EQ(BackUp(), Status());
  for (int failing = 1;; ++failing) {
    int calls = 0;
    bucket_.before = [&](const std::string&) {
      return ++calls == failing ? absl::PermissionDeniedError("refused") : Status();
    };
    const std::string result = StartSuccessor();
    bucket_.before = nullptr;
    if (calls < failing) {
      EXPECT_EQ(result, "a");
      break;
    }
    ASSERT_THAT(result, HasSubstr("refused")) << failing;
  }
}

TEST_F(RestoringAtStart, TheDataIsNotInstalledWithoutTheFilesThatDescribeIt) {
  is_last_ = true;
  ASSERT_EQ(BackUp(), Status());
  for (const std::string name : {"backup-generation", "takeover", "restored-from"}) {
    const std::string draft = Path("next/" + name + ".new");
    ASSERT_TRUE(files_.CreateDirectory(draft).ok());
    EXPECT_THAT(StartSuccessor(), HasSubstr(draft));
    ASSERT_TRUE(files_.Remove(draft).ok());
  }
}

// Otherwise its first backup would seem to overlap those of its predecessor.
TEST_F(RestoringAtStart, ASuccessorWhoseClockIsALittleBehindWaitsForTheTimeOfTheBackup) {
  ASSERT_EQ(BackUp(), Status());
  clock_.Set(clock_.Now() - absl::Milliseconds(300));
  env::MonotonicTime last_call;
  bucket_.before = [&last_call](const std::string&) {
    last_call = std::chrono::steady_clock::now();
    return Status();
  };
  ASSERT_EQ(Text(RestoreAtStart(next_->context)), "");
  EXPECT_GE(std::chrono::steady_clock::now() - last_call, std::chrono::milliseconds(300));
}

TEST_F(RestoringAtStart, ADamagedBackupIsNotReplacedByAnOlderOne) {
  ASSERT_EQ(BackUp(), Status());
  server_->AddTask("b");
  ASSERT_EQ(BackUp(), Status());
  bucket_.objects.erase(Latest().series + kPiecesFolder +
                        LatestManifest().files.at(0).pieces.at(0));
  EXPECT_THAT(StartSuccessor(), HasSubstr("is damaged"));
}

TEST_F(RestoringAtStart, TheBackupOfAnotherShardOrOfAClusterIsRefused) {
  ASSERT_EQ(BackUp(kClusterMark), Status());
  EXPECT_THAT(StartSuccessor(), HasSubstr("written by a cluster"));
  bucket_.objects.clear();
  server_->options.shard.name = "eu";
  NewTarget();
  ASSERT_EQ(BackUp(), Status());
  EXPECT_THAT(StartSuccessor(), HasSubstr("written by the shard eu"));
  next_->options.shard.name = "eu";
  EXPECT_EQ(StartSuccessor(), "a");
}

TEST_F(RestoringAtStart, ABackupThatArrivesDuringTheDownloadIsRestoredInstead) {
  ASSERT_EQ(BackUp(), Status());
  server_->AddTask("b");
  ASSERT_EQ(BackUp(), Status());
  auto late = bucket_.objects.extract(Latest().manifest);
  bucket_.before = [&](const std::string& call) {
    if (late && call.find(kPiecesFolder) != std::string::npos)
      bucket_.objects.insert(std::exchange(late, {}));
    return Status();
  };
  EXPECT_EQ(StartSuccessor(), "ab");
}

TEST_F(RestoringAtStart, ARehearsalBesideTheServerIsIgnoredButItsWorkIsReportedAsMissing) {
  ASSERT_EQ(BackUp(), Status());
  AddRehearsal(/*started=*/kMidnight);
  server_->AddTask("b");
  is_last_ = true;
  ASSERT_EQ(BackUp(), Status());
  EXPECT_EQ(StartSuccessor(), "ab");
  EXPECT_EQ(Logged("held_copy_ignored"), 1);
  EXPECT_EQ(Missing(), kMidnight);
}

TEST_F(RestoringAtStart, AHeldCopyThatWroteTheNewestBackupIsRestoredWithAWarning) {
  ASSERT_EQ(BackUp(), Status());
  AddRehearsal(/*started=*/kMidnight);
  EXPECT_EQ(StartSuccessor(), "a");
  EXPECT_EQ(Logged("held_copy_restored"), 1);
}

TEST_F(RestoringAtStart, OnlyAServerThatHadItsDataStartsWithoutRecordingItsTakeover) {
  bucket_.Refuse("Put");
  Takeover takeover(server_->context);
  EXPECT_EQ(Text(TakeOverAtStart(server_->context, takeover)), "");
  EXPECT_EQ(Logged("takeover_not_recorded"), 1);
  server_->context.has_restored = true;
  EXPECT_THAT(Text(TakeOverAtStart(server_->context, takeover)), HasSubstr("cannot record"));
  stop_.request_stop();
  EXPECT_EQ(TakeOverAtStart(server_->context, takeover)->kind, Failure::Kind::kStopped);
  EXPECT_EQ(RestoreAtStart(next_->context)->kind, Failure::Kind::kStopped);
}

TEST_F(RestoringAtStart, OnlyAServerWithoutItsOwnDataWaitsForTheBucket) {
  Takeover takeover(server_->context);
  EXPECT_EQ(Text(RefuseOutdatedData(server_->context)), "");
  EXPECT_EQ(Text(TakeOverAtStart(server_->context, takeover)), "");
  EXPECT_EQ(bucket_.patient_calls, 0);
  bucket_.impatient_calls = 0;
  EXPECT_EQ(StartSuccessor(), "");
  Missing();
  EXPECT_EQ(bucket_.impatient_calls, 0);
}

TEST_F(RestoringAtStart, DataIsRefusedOnceAnotherCopyHasALaterBackupUnlessTheBucketIsDown) {
  ASSERT_EQ(BackUp(), Status());
  ASSERT_EQ(StartSuccessor(), "a");
  EXPECT_EQ(Text(RefuseOutdatedData(next_->context)), "");
  ASSERT_EQ(BackUp(), Status());
  EXPECT_THAT(Text(RefuseOutdatedData(next_->context)), HasSubstr("is outdated"));
  EXPECT_EQ(Text(RefuseOutdatedData(server_->context)), "");
  bucket_.Refuse("List");
  EXPECT_EQ(Text(RefuseOutdatedData(next_->context)), "");
}

}  // namespace
}  // namespace sluice::server::backup_testing
