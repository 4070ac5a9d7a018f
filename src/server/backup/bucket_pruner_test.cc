// SPDX-License-Identifier: Apache-2.0
// Which backups are kept, and that no piece is deleted while a backup or a restore may need it.
#include "server/backup/bucket_pruner.h"

#include <optional>
#include <string>

#include "server/backup/testing/backup_testing.h"

namespace sluice::server::backup_testing {
namespace {

class Pruning : public BackupFixture {
 protected:
  Pruning() {
    Restart();
    server_->options.backup.keep = 1;
    NewPruner();
  }

  void NewPruner() { pruner_.emplace(server_->context, bucket_, "g"); }
  static std::string Piece(const std::string& content) { return "g/pieces/" + Sha256Hex(content); }
  bool Has(const std::string& content) { return bucket_.objects.contains(Piece(content)); }

  /// Adds a backup with one piece for each of `contents`, and returns the name of its manifest.
  std::string Add(Duration after_midnight, const Strings& contents = {"same"}) {
    Manifest manifest{kMidnight + after_midnight, {}, {}};
    for (const std::string& content : contents) {
      const std::string name = manifest.files.empty() ? "store/CURRENT" : "log/" + content;
      manifest.files.push_back({name, content.size(), {Sha256Hex(content)}});
      bucket_.objects[Piece(content)] = {content};
    }
    const std::string text = manifest.Encode();
    std::string name = "g/backups/" + ManifestName::Of(++number_, manifest.time, text).ToString();
    bucket_.objects[name] = {text};
    return name;
  }

  Status Prune() {
    return pruner_->Prune(ListManifests(bucket_, "g").value(), bucket_.List("g/pieces/")->objects);
  }
  Status PruneBeforeAndAfterTheGrace() {
    IgnoreError(Prune(), "the second round has the same result");
    clock_.Advance(absl::Minutes(61));
    return Prune();
  }
  /// The times of the remaining backups, in hours after midnight.
  std::vector<double> Kept() {
    std::vector<double> hours;
    const std::vector<ManifestName> names = ListManifests(bucket_, "g").value();
    hours.reserve(names.size());
    for (const ManifestName& name : names)
      hours.push_back(absl::ToDoubleHours(name.time - kMidnight));
    return hours;
  }

  std::uint64_t number_ = 0;
  std::optional<BucketPruner> pruner_;
};

TEST_F(Pruning, TheNewestBackupsAndTheFirstOfEachRecentHourAreKept) {
  server_->options.backup.keep = 2;
  for (const double hour : {0.0, 1.0, 2.0, 2.5, 25.0, 25.25, 25.5, 26.0}) Add(absl::Hours(hour));
  ASSERT_EQ(Prune(), Status());
  EXPECT_THAT(Kept(), ElementsAre(0, 2, 25, 25.5, 26));
}

TEST_F(Pruning, TheDailyBackupsOfAWeekAreKeptHoweverOldTheyAre) {
  for (int day = 0; day < 9; ++day) Add(absl::Hours(day * 24));
  Add(absl::Hours(2400));
  ASSERT_EQ(Prune(), Status());
  EXPECT_THAT(Kept(), ElementsAre(48, 72, 96, 120, 144, 168, 192, 2400));
  server_->options.backup.interval = absl::Hours(3 * 24);
  ASSERT_EQ(Prune(), Status());
  EXPECT_THAT(Kept(), ElementsAre(168, 192, 2400));
}

TEST_F(Pruning, KeepCountsDaysIfASingleServerHasTheDefaultInterval) {
  server_->options.backup.interval.reset();
  server_->options.backup.keep = 10;
  for (int day = 0; day < 12; ++day) Add(absl::Hours(day * 24));
  for (int minute = 1; minute <= 10; ++minute) Add(absl::Hours(11 * 24) + absl::Minutes(minute));
  ASSERT_EQ(Prune(), Status());
  EXPECT_EQ(Kept().size(), 20U);
  EXPECT_EQ(Kept().front(), 48);
}

TEST_F(Pruning, TheLastWrittenBackupIsKeptAlthoughTheClockWasSetBack) {
  for (const double hour : {0.0, 0.75, 0.25}) Add(absl::Hours(hour));
  ASSERT_EQ(Prune(), Status());
  EXPECT_THAT(Kept(), ElementsAre(0, 0.25));
}

TEST_F(Pruning, APieceGoesAnHourAfterItsLastBackupAndOtherObjectsStay) {
  Add(absl::Minutes(0), {"first"});
  Add(absl::Minutes(1), {"first", "middle", "last"});
  Add(absl::Minutes(2), {"last"});
  bucket_.objects["g/pieces/notes.txt"] = {"not ours"};
  ASSERT_EQ(Prune(), Status());
  clock_.Advance(absl::Hours(1));
  ASSERT_EQ(Prune(), Status());
  EXPECT_TRUE(Has("middle"));
  clock_.Advance(absl::Seconds(1));
  ASSERT_EQ(Prune(), Status());
  EXPECT_FALSE(Has("middle"));
  EXPECT_THAT(bucket_.Names(kPiecesFolder), SizeIs(3));
}

TEST_F(Pruning, APieceStaysForAnOlderOrANewerBackupWhenOneOfItsUsersGoes) {
  server_->options.backup.keep = 9;
  Add(absl::Minutes(0), {"older"});
  Add(absl::Minutes(1), {"older", "newer", "unshared"});
  Add(absl::Minutes(2), {"newer"});
  ASSERT_EQ(Prune(), Status());  // which reads all three
  server_->options.backup.keep = 1;
  ASSERT_EQ(PruneBeforeAndAfterTheGrace(), Status());
  EXPECT_TRUE(Has("older") && Has("newer"));
  EXPECT_FALSE(Has("unshared"));
}

TEST_F(Pruning, TheGraceBeginsAgainForAPieceThatWasNeededMeanwhile) {
  Add(absl::Minutes(0));
  bucket_.objects[Piece("again")] = {"again"};
  ASSERT_EQ(Prune(), Status());
  Add(absl::Minutes(1), {"again"});
  ASSERT_EQ(Prune(), Status());
  Add(absl::Minutes(2));
  clock_.Advance(absl::Hours(2));
  ASSERT_EQ(Prune(), Status());
  EXPECT_TRUE(Has("again"));
}

TEST_F(Pruning, ABackupWhoseManifestCannotBeDeletedKeepsItsPieces) {
  Add(absl::Minutes(0));
  Add(absl::Minutes(1), {"locked"});
  Add(absl::Minutes(2));
  bucket_.Refuse("Delete", ".json");
  EXPECT_TRUE(absl::IsPermissionDenied(PruneBeforeAndAfterTheGrace()));
  EXPECT_TRUE(Has("locked"));
  bucket_.Refuse("Delete", kPiecesFolder);
  EXPECT_TRUE(absl::IsPermissionDenied(PruneBeforeAndAfterTheGrace()));
  bucket_.before = nullptr;
  EXPECT_EQ(Prune(), Status());
  EXPECT_FALSE(Has("locked"));
}

TEST_F(Pruning, NoPieceGoesWhileAManifestCannotBeReadUnlessItIsDamaged) {
  const std::string unknown = Add(absl::Minutes(0), {"needed"});
  Add(absl::Minutes(1));
  bucket_.Refuse("Get", unknown, Unavailable("down"));
  EXPECT_TRUE(absl::IsUnavailable(PruneBeforeAndAfterTheGrace()));
  bucket_.before = nullptr;
  bucket_.objects[unknown].bytes = R"({"format": 2})";
  EXPECT_TRUE(absl::IsFailedPrecondition(PruneBeforeAndAfterTheGrace()));
  EXPECT_TRUE(Has("needed"));
  bucket_.objects[unknown].bytes = "damaged";
  EXPECT_EQ(PruneBeforeAndAfterTheGrace(), Status());
  EXPECT_FALSE(Has("needed"));
}

TEST_F(Pruning, NoPieceGoesUntilAllOfManyManifestsWereRead) {
  server_->options.backup.keep = 501;
  for (int i = 0; i < 500; ++i) Add(absl::Seconds(i));
  Add(absl::Seconds(500), {"of the last"});
  bucket_.objects[Piece("unused")] = {"unused"};
  pruner_->ContinueGrace({.unneeded = {{Sha256Hex("of the last"), absl::UnixEpoch()},
                                       {Sha256Hex("unused"), absl::UnixEpoch()}}});
  ASSERT_EQ(Prune(), Status());
  EXPECT_TRUE(Has("unused"));
  ASSERT_EQ(Prune(), Status());
  EXPECT_FALSE(Has("unused"));
  EXPECT_TRUE(Has("of the last"));
}

TEST_F(Pruning, ARoundEndsAfterFiftyRefusalsOrWhenTheBucketIsDown) {
  for (int i = 0; i < 60; ++i) Add(absl::Seconds(i));
  const auto deletions = [this](const Status& error) {
    bucket_.calls.clear();
    bucket_.Refuse("Delete", "", error);
    EXPECT_EQ(Prune().code(), error.code());
    return std::ranges::count_if(
        bucket_.calls, [](const std::string& call) { return call.starts_with("Delete"); });
  };
  EXPECT_EQ(deletions(absl::PermissionDeniedError("locked")), 50);
  EXPECT_EQ(deletions(Unavailable("down")), 1);
}

}  // namespace
}  // namespace sluice::server::backup_testing
