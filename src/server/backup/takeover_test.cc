// SPDX-License-Identifier: Apache-2.0
// A server reports that work may be missing exactly if another server may have accepted some that
// its data lacks.
#include "server/backup/takeover.h"

#include <optional>
#include <string>

#include "server/backup/generation.h"
#include "server/backup/testing/backup_testing.h"

namespace sluice::server::backup_testing {
namespace {

class Takeovers : public BackupFixture {
 protected:
  Takeovers() { server_ = NewServer("data"); }

  static Time HoursAgo(int hours) { return kMidnight - absl::Hours(hours); }
  std::string AddRecord(const TakeoverName& name) {
    bucket_.objects["takeovers/" + name.ToString()] = {"\n"};
    return name.ToString();
  }
  /// The data comes from a backup of two hours ago.
  void RestoredFrom(const std::string& record, std::optional<bool> is_last = true) {
    const Manifest backup{.time = HoursAgo(2), .is_last = is_last, .takeover = record};
    EXPECT_EQ(Takeover::NoteOrigin(files_, Path("data"), backup), Status());
  }
  Status Start() { return takeover_.emplace(server_->context).Record(options_); }
  /// Starts, and returns the time since which work may be missing.
  Time MissingAfterStart() {
    EXPECT_EQ(Start(), Status());
    return Missing();
  }
  Time Missing() { return takeover_->ReportedLoss(clock_.Now()).value_or(kNone); }

  const BucketOptions options_{.open = bucket_.opener()};
  std::optional<Takeover> takeover_;
};

TEST_F(Takeovers, NothingIsMissingAfterACleanStopOrARestart) {
  AddRecord({1, HoursAgo(1), "clock_ahead"});
  RestoredFrom(AddRecord({2, HoursAgo(3), "previous"}));
  for (const std::uint64_t number : {3U, 4U}) {
    EXPECT_EQ(MissingAfterStart(), kNone);
    EXPECT_EQ(takeover_->Record(options_), Status());
    EXPECT_EQ(TakeoverName::Parse(takeover_->name())->number, number);
    EXPECT_THAT(bucket_.Names(), SizeIs(number));
  }
}

TEST_F(Takeovers, DataThatRunsWithTheSettingForTheFirstTimeMissesNothing) {
  AddRecord({1, HoursAgo(1), "other"});
  EXPECT_EQ(MissingAfterStart(), kNone);
}

TEST_F(Takeovers, AServerThatTookOverAfterTheBackupIsReportedFromItsStart) {
  for (const std::uint64_t number : {2U, 3U}) {
    bucket_.objects.clear();
    RestoredFrom(AddRecord({2, HoursAgo(3), "previous"}));
    AddRecord({number, HoursAgo(5), "other"});
    AddRecord({4, HoursAgo(1), "later"});
    EXPECT_EQ(MissingAfterStart(), HoursAgo(5));
  }
  EXPECT_EQ(Logged("work_may_be_missing"), 2);
}

TEST_F(Takeovers, ForABackupWithoutARecordTheTimesDecide) {
  AddRecord({1, HoursAgo(2) - absl::Microseconds(1), "before"});
  RestoredFrom("", std::nullopt);
  EXPECT_EQ(MissingAfterStart(), kNone);
  bucket_.objects.clear();
  AddRecord({1, HoursAgo(2), "after"});
  RestoredFrom("", std::nullopt);
  EXPECT_EQ(MissingAfterStart(), HoursAgo(2));
}

TEST_F(Takeovers, ABackupBeforeACrashIsReportedOnceAndForADayAcrossRestarts) {
  const Generation shared = Generation::Begin(kSeries, kMidnight);
  ASSERT_EQ(shared.Save(files_, Path("data")), Status());
  RestoredFrom(AddRecord({1, HoursAgo(3), "crashed"}), /*is_last=*/false);
  EXPECT_EQ(MissingAfterStart(), HoursAgo(2));
  EXPECT_FALSE(takeover_->is_held_copy() || takeover_->LossOfHeldServer(kMidnight));
  EXPECT_NE(Generation::ReadStored(files_, Path("data"))->name, shared.name);
  clock_.Advance(absl::Hours(24) - absl::Seconds(1));
  EXPECT_EQ(MissingAfterStart(), HoursAgo(2));
  EXPECT_EQ(Logged("work_may_be_missing"), 1);
  clock_.Advance(absl::Seconds(1));
  EXPECT_EQ(Missing(), kNone);
}

TEST_F(Takeovers, ASecondLossDoesNotHideTheFirst) {
  RestoredFrom("", /*is_last=*/false);
  ASSERT_EQ(Start(), Status());
  AddRecord({9, HoursAgo(1), "other"});
  EXPECT_EQ(MissingAfterStart(), HoursAgo(2));
}

TEST_F(Takeovers, AServerThatStartsAtTheSameMomentIsSeenInTheSecondListing) {
  bucket_.after_put = [this](const std::string&) {
    AddRecord({1, HoursAgo(1), "twin"});
    return Status();
  };
  EXPECT_EQ(MissingAfterStart(), HoursAgo(1));
  bucket_.after_put = nullptr;
  bucket_.objects.clear();
  EXPECT_EQ(MissingAfterStart(), HoursAgo(1)) << "the data directory remembers it";
}

TEST_F(Takeovers, AnotherRestoreOfTheSameBackupNoticesTheRecordWhateverTheBucketAndClockSay) {
  const TakeoverName deleted{7, HoursAgo(3), "deleted"};
  RestoredFrom(deleted.ToString());
  ASSERT_EQ(Start(), Status());
  EXPECT_TRUE(deleted.Misses(*TakeoverName::Parse(takeover_->name())));
  const Time ahead = kMidnight + absl::Hours(1);
  ASSERT_EQ(Takeover::NoteOrigin(files_, Path("data"), {.time = ahead}), Status());
  ASSERT_EQ(Start(), Status());
  EXPECT_TRUE((TakeoverName{0, ahead}.Misses(*TakeoverName::Parse(takeover_->name()))));
}

TEST_F(Takeovers, EachFailingCallIsReportedAndTheServerNeverMistakesItsOwnRecord) {
  for (const int failing : {1, 2, 3}) {
    int calls = 0;
    bucket_.before = [&](const std::string&) {
      return ++calls == failing ? absl::PermissionDeniedError("refused") : Status();
    };
    EXPECT_TRUE(absl::IsPermissionDenied(Start())) << failing;
    EXPECT_FALSE(takeover_->is_recorded());
    bucket_.before = nullptr;
    EXPECT_EQ(MissingAfterStart(), kNone) << failing;
  }
  bucket_.after_put = [](const std::string&) { return Unavailable("the response is lost"); };
  EXPECT_TRUE(absl::IsUnavailable(Start()));
  bucket_.after_put = [](const std::string&) { return absl::PermissionDeniedError("locked"); };
  EXPECT_EQ(MissingAfterStart(), kNone) << "the listing shows that the record is there";
  EXPECT_THAT(disk_.Unsynced(Path("data/takeover")), IsEmpty());
}

TEST_F(Takeovers, AServerWithdrawsOnlyItsOwnRecordAndRemovesOnlyEarlierOnes) {
  const std::string previous = AddRecord({1, HoursAgo(3), "previous"});
  RestoredFrom(previous);
  ASSERT_EQ(takeover_.emplace(server_->context).Withdraw(options_), Status());
  ASSERT_EQ(Start(), Status());
  ASSERT_EQ(takeover_->Withdraw(options_), Status());
  EXPECT_THAT(bucket_.Names(), ElementsAre("takeovers/" + previous));
  ASSERT_EQ(Start(), Status());
  const std::string later = AddRecord({9, kMidnight, "later"});
  bucket_.Refuse("Delete");
  EXPECT_FALSE(takeover_->RemoveEarlier(options_).ok());
  bucket_.before = nullptr;
  ASSERT_EQ(takeover_->RemoveEarlier(options_), Status());
  EXPECT_THAT(bucket_.Names(), ElementsAre("takeovers/" + takeover_->name(), "takeovers/" + later));
}

TEST_F(Takeovers, TheBackupsOfAHeldCopyNeverCountAsCompleteAndPassTheLossOn) {
  server_->OpenEngine();
  server_->options.hold_deliveries = true;
  RestoredFrom("", /*is_last=*/false);
  ASSERT_EQ(Start(), Status());
  NewTarget(&*takeover_);
  is_last_ = true;
  clock_.Advance(absl::Hours(30));
  ASSERT_EQ(BackUp(), Status());
  const Manifest manifest = LatestManifest();
  EXPECT_TRUE(manifest.is_of_held_copy);
  EXPECT_EQ(manifest.is_last, false);
  EXPECT_EQ(manifest.takeover, takeover_->name());
  EXPECT_EQ(Newest(), clock_.Now());
  server_->options.hold_deliveries = false;
  EXPECT_EQ(Newest(), kNone) << "a released copy shows at once that it is not a rehearsal";
  target_.reset();
  ASSERT_EQ(Takeover::NoteOrigin(files_, Path("data"), manifest), Status());
  EXPECT_EQ(MissingAfterStart(), HoursAgo(2));
}

}  // namespace
}  // namespace sluice::server::backup_testing
