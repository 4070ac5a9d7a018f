// SPDX-License-Identifier: Apache-2.0
// When backups are written, and what a failure, a stop or the backups of other data lead to.
#include "server/backup/schedule.h"

#include <atomic>
#include <optional>
#include <string>

#include "server/backup/generation.h"
#include "server/backup/testing/backup_testing.h"

namespace sluice::server::backup_testing {
namespace {

class Schedule : public BackupFixture {
 public:
  ~Schedule() override { Stop(); }

 protected:
  Schedule() {
    Restart();
    server_->AddTask("a");
    options().interval = absl::Hours(1);
  }

  config::BackupOptions& options() { return server_->options.backup; }
  /// Replaces the schedule with that of a new process.
  BackupSchedule& Create() {
    Stop();
    return schedule_.emplace(server_->context, [this] { ++written_; });
  }
  /// Returns the number of backups that the first round writes by itself. A requested backup shows
  /// that the round has ended.
  int WrittenAtStart() {
    const int before = written_;
    Create().Start();
    EXPECT_EQ(schedule_->WriteNow().status(), Status());
    return written_ - before - 1;
  }
  void Stop() {
    if (schedule_) schedule_->Stop();
  }
  /// Stops as the server does.
  Status WriteLast() {
    Stop();
    server_->context.engine->Stop(absl::ZeroDuration());
    clock_.Advance(absl::Seconds(1));
    return schedule_->WriteLast();
  }
  void AddForeignBackup(const std::string& generation) {
    const ManifestName name = ManifestName::Of(1, clock_.Now() + absl::Seconds(1), "");
    bucket_.objects[generation + kManifestsFolder + name.ToString()] = {};
  }

  std::atomic<int> written_ = 0;
  std::optional<BackupSchedule> schedule_;
};

TEST_F(Schedule, ARestartNeitherRepeatsNorPostponesABackup) {
  for (const std::string& to : {std::string(kUrl), Path("backups")}) {
    Stop();
    options().to = to;
    EXPECT_EQ(WrittenAtStart(), 1) << to;
    Stop();
    clock_.Advance(absl::Minutes(59));
    EXPECT_EQ(WrittenAtStart(), 0) << to;
    Stop();
    clock_.Advance(absl::Minutes(60));
    EXPECT_EQ(WrittenAtStart(), 1) << to;
  }
}

TEST_F(Schedule, TheDefaultIntervalIsAMinuteForABucketAndADayForAFolder) {
  options().interval.reset();
  for (const auto& [to, interval] : {std::pair(std::string(kUrl), absl::Minutes(1)),
                                     std::pair(Path("backups"), absl::Hours(24))}) {
    options().to = to;
    EXPECT_EQ(WrittenAtStart(), 1) << to;
    Stop();
    clock_.Advance(interval - absl::Seconds(1));
    EXPECT_EQ(WrittenAtStart(), 0) << to;
    Stop();
    clock_.Advance(interval);
    EXPECT_EQ(WrittenAtStart(), 1) << to;
    Stop();
  }
}

TEST_F(Schedule, ARunningServerWritesABackupWhenOneIsDueOrTheClockWasSetBack) {
  options().interval = absl::Minutes(1);
  WrittenAtStart();
  clock_.Advance(absl::Minutes(1));
  ASSERT_TRUE(Eventually([this] { return written_ == 3; }));
  ASSERT_TRUE(schedule_->WriteNow().ok());
  clock_.Set(kMidnight - absl::Hours(1));
  EXPECT_TRUE(Eventually([this] { return written_ == 5; }));
}

TEST_F(Schedule, ABackupThatHasVanishedIsReplacedBeforeTheIntervalEnds) {
  WrittenAtStart();
  bucket_.objects.clear();
  clock_.Advance(absl::Minutes(5));
  EXPECT_TRUE(Eventually([this] { return written_ == 3; }));
}

TEST_F(Schedule, ABucketThatRefusesListingsGetsNoBackupUntilTheRetry) {
  bucket_.Refuse("List");
  Create().Start();
  EXPECT_TRUE(absl::IsPermissionDenied(schedule_->WriteNow().status()));
  EXPECT_THAT(bucket_.Names(), IsEmpty());
  EXPECT_TRUE(schedule_->has_failed());
  EXPECT_EQ(Logged("backup_failed"), 2);
  EXPECT_EQ(written_, 0);
  bucket_.before = nullptr;
  clock_.Advance(absl::Minutes(5));
  ASSERT_TRUE(Eventually([this] { return !schedule_->has_failed(); }));
  EXPECT_EQ(RestoredTasks(), "a");
}

TEST_F(Schedule, OldBackupsAreRemovedOnlyAfterASuccessAndARefusalFailsNoBackup) {
  options().keep = 1;
  bucket_.Refuse("Delete");
  WrittenAtStart();
  for (int i = 0; i < 2; ++i) EXPECT_TRUE(schedule_->WriteNow().ok());
  EXPECT_TRUE(schedule_->has_removal_failed());
  EXPECT_FALSE(schedule_->has_failed());
  EXPECT_EQ(Logged("backup_removal_failed"), 1);
  bucket_.Refuse("Put");
  EXPECT_FALSE(schedule_->WriteNow().ok());
  EXPECT_TRUE(schedule_->has_failed());
  EXPECT_THAT(bucket_.Names(kManifestsFolder), SizeIs(4));
  bucket_.before = nullptr;
  EXPECT_TRUE(schedule_->WriteNow().ok());
  EXPECT_THAT(bucket_.Names(kManifestsFolder), SizeIs(2));
  EXPECT_FALSE(schedule_->has_removal_failed());
}

TEST_F(Schedule, AStopWritesTheLatestWorkToABucket) {
  server_->options.shutdown_grace = absl::Minutes(5);  // for a crowded machine
  WrittenAtStart();
  server_->AddTask("b");
  EXPECT_EQ(bucket_.patient_calls, 0);
  bucket_.impatient_calls = 0;
  EXPECT_EQ(WriteLast(), Status());
  EXPECT_EQ(bucket_.impatient_calls, 0) << "no later backup could make up for this one";
  EXPECT_EQ(Logged("last_backup_failed"), 0);
  EXPECT_EQ(LatestManifest().is_last, true);
  EXPECT_EQ(RestoredTasks(), "ab");
}

TEST_F(Schedule, AStopWritesNothingToAFolder) {
  options().to = Path("backups");
  WrittenAtStart();
  server_->AddTask("b");
  EXPECT_EQ(WriteLast(), Status());
  EXPECT_EQ(written_, 2);
  EXPECT_EQ(Logged("last_backup_failed"), 0);
}

TEST_F(Schedule, AFailedLastBackupFailsTheStopOfAServerThatKeepsItsDisk) {
  WrittenAtStart();
  bucket_.Refuse("List");
  EXPECT_TRUE(absl::IsPermissionDenied(WriteLast()));
  EXPECT_EQ(written_, 2);
  EXPECT_EQ(Logged("since 2027-01-15T00:00:00Z is only in"), 1);
}

TEST_F(Schedule, AFailedLastBackupFailsTheStopOfAServerWithADisposableDisk) {
  options().restore_if_empty = true;
  WrittenAtStart();
  bucket_.Refuse("Put");
  EXPECT_TRUE(absl::IsPermissionDenied(WriteLast()));
  EXPECT_THAT(bucket_.Names("takeovers/"), SizeIs(1)) << "which tells a successor of the loss";
}

TEST_F(Schedule, NoBackupIsWrittenBeforeTheTakeoverIsRecorded) {
  options().restore_if_empty = true;
  bucket_.objects["takeovers/" + TakeoverName{1, kMidnight, "earlier"}.ToString()] = {"\n"};
  bucket_.Refuse("Put", "takeovers/");
  Create().Start();
  EXPECT_FALSE(schedule_->WriteNow().ok());
  EXPECT_THAT(bucket_.Names(), SizeIs(1));
  bucket_.before = nullptr;
  clock_.Advance(absl::Seconds(3));
  ASSERT_TRUE(Eventually([this] { return !schedule_->has_failed(); }));
  EXPECT_THAT(bucket_.Names("takeovers/"), ElementsAre("takeovers/" + LatestManifest().takeover));
}

TEST_F(Schedule, TheLastBackupAddsARecordThatIsStillMissing) {
  options().restore_if_empty = true;
  bucket_.Refuse("Put", "takeovers/");
  Create().Start();
  EXPECT_FALSE(schedule_->WriteNow().ok());
  Stop();
  bucket_.before = nullptr;
  EXPECT_EQ(WriteLast(), Status());
  EXPECT_THAT(bucket_.Names("takeovers/"), ElementsAre("takeovers/" + LatestManifest().takeover));
}

TEST_F(Schedule, AServerThatNeverStartedItsScheduleLeavesNoTraceInTheBucket) {
  options().restore_if_empty = true;
  EXPECT_TRUE(absl::IsFailedPrecondition(Create().WriteNow().status()));
  bucket_.after_put = [](const std::string&) { return Unavailable("the response is lost"); };
  EXPECT_FALSE(schedule_->TakeOverAndStart().ok());
  EXPECT_EQ(WriteLast(), Status());
  EXPECT_THAT(bucket_.Names(), IsEmpty());
}

TEST_F(Schedule, ABackupThatAStopAbandonsIsNoFailure) {
  for (int i = 0; i < 8; ++i) server_->Publish(std::string(10'000, 'm'));  // more than one round
  bucket_.after_put = [this](const std::string&) {
    schedule_->BeginStop();
    return Status();
  };
  Create().Start();
  EXPECT_TRUE(absl::IsUnavailable(schedule_->WriteNow().status()));
  EXPECT_FALSE(schedule_->has_failed());
  EXPECT_THAT(bucket_.Names(kManifestsFolder), IsEmpty());
}

TEST_F(Schedule, AnEmptyStartBesideTheBackupsOfOtherDataIsReportedForADay) {
  ASSERT_EQ(EmptyStart::Record(files_, Path("data"), kMidnight), Status());
  AddForeignBackup("sluice-2e-20270115-a");
  WrittenAtStart();
  EXPECT_TRUE(schedule_->has_started_empty());
  EXPECT_EQ(Logged("backups_of_other_data"), 1);
  EXPECT_TRUE(Create().has_started_empty()) << "also after a restart";
  clock_.Advance(absl::Hours(24) - absl::Seconds(1));
  EXPECT_TRUE(schedule_->has_started_empty());
  clock_.Advance(absl::Seconds(1));
  EXPECT_FALSE(schedule_->has_started_empty());
}

TEST_F(Schedule, AnEmptyShardIsReportedOnlyBesideBackupsThatMayBeItsOwn) {
  server_->options.shard.name = "eu";
  for (const std::string shard : {"-us", "-eu", ""}) {
    Stop();
    bucket_.objects.clear();
    ASSERT_EQ(EmptyStart::Record(files_, Path("data"), kMidnight), Status());
    AddForeignBackup("sluice-2e" + shard + "-20270115-a");
    WrittenAtStart();
    EXPECT_EQ(schedule_->has_started_empty(), shard != "-us") << shard;
    EXPECT_EQ(Exists(Path("data/started-empty")), shard != "-us") << shard;
  }
}

TEST_F(Schedule, OlderDataIsWarnedOfOtherBackupsUntilItHasOneAndOfANewerCopy) {
  AddForeignBackup("sluice-2e-20270115-a");
  WrittenAtStart();
  WrittenAtStart();
  Stop();
  EXPECT_EQ(Logged("backups_of_other_data"), 1);
  EXPECT_FALSE(schedule_->has_started_empty());
  EXPECT_EQ(Logged("data_outdated"), 0);
  const std::string own = Generation::ReadStored(files_, Path("data"))->name;
  AddForeignBackup(BackupWriter::Of(own).data + "-20270115-copy");
  WrittenAtStart();
  EXPECT_EQ(Logged("data_outdated"), 1);
}

TEST_F(Schedule, OnlyAFolderThatIsProbablyWrongCausesAWarning) {
  for (const std::string& to : {std::string(kUrl), Path("new/"), Path("data")})
    WarnOfBackupFolder(to, files_, log_);
  EXPECT_EQ(Logged("backup_folder_suspect"), 0);
  for (const std::string& to : {std::string("s3:bucket"), Path("data/LOCK"), Path("volume/new")})
    WarnOfBackupFolder(to, files_, log_);
  EXPECT_EQ(Logged("backup_folder_suspect"), 3);
}

}  // namespace
}  // namespace sluice::server::backup_testing
