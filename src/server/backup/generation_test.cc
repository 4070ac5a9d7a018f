// SPDX-License-Identifier: Apache-2.0
// When a server may continue its generation, and when its data counts as outdated.
#include "server/backup/generation.h"

#include <string>
#include <vector>

#include "server/backup/outdated_data.h"
#include "server/backup/testing/backup_testing.h"

namespace sluice::server::backup_testing {
namespace {

class Generations : public BackupFixture {
 protected:
  Generations() { Write(dir_ + "/LOCK", ""); }

  static Time Minute(int minute) { return kMidnight + absl::Minutes(minute); }
  static StoredBackup Stored(const std::string& series, std::uint64_t number, int minute) {
    const std::string name = ManifestName::Of(number, Minute(minute), "").ToString();
    return {series, Minute(minute), series + name, series + kManifestsFolder + name};
  }
  Generation Load(const std::string& series = kSeries) {
    return Generation::Load(files_, dir_, series, kMidnight);
  }
  bool IsOutdatedBy(const StoredBackup& backup) {
    return FindNewerBackup(files_, dir_, {&backup, 1}).has_value();
  }

  const std::string dir_ = root_.path();
  const Generation own_{"sluice-1d-20270115-a", ManifestName::Of(5, Minute(10), "")};
  const std::string other_ = "sluice-1d-20270115-b";
};

TEST_F(Generations, OnlyTheSameServerInTheSameDirectoryContinuesAGeneration) {
  ASSERT_EQ(own_.Save(files_, dir_), Status());
  EXPECT_EQ(Load().name, own_.name);
  EXPECT_EQ(Load().last->ToString(), own_.last->ToString());
  EXPECT_NE(Load("sluice-1d-shard").name, own_.name);
  Write(dir_ + "/LOCK", "");  // another inode, as in a copy
  EXPECT_NE(Load().name, own_.name);
  EXPECT_NE(Load().name, Load().name) << "two copies must not choose the same one";
  EXPECT_FALSE(Load().last.has_value());
}

TEST_F(Generations, AFileOfAnotherFormatIsIgnored) {
  ASSERT_EQ(own_.Save(files_, dir_), Status());
  const std::string path = dir_ + "/backup-generation";
  const std::string text = env::ContentOf(files_, path);
  for (const std::string& other : {"2" + text.substr(1), text + "more\n", std::string("1\n")}) {
    Write(path, other);
    EXPECT_FALSE(Generation::ReadStored(files_, dir_).has_value()) << other;
  }
}

TEST_F(Generations, AServerThatLeavesItsGenerationStillKnowsItsLastBackup) {
  ASSERT_EQ(own_.Save(files_, dir_), Status());
  ASSERT_EQ(Generation::Leave(files_, dir_, kMidnight), Status());
  EXPECT_NE(Load().name, own_.name);
  EXPECT_FALSE(IsOutdatedBy(Stored(own_.name, 5, 10)));
  EXPECT_TRUE(IsOutdatedBy(Stored(own_.name, 6, 11)));
}

TEST_F(Generations, AGenerationIsSharedOnceItHasAManifestThatThisServerCannotHaveWritten) {
  const ManifestName earlier = ManifestName::Of(4, Minute(20), "");
  EXPECT_FALSE(own_.IsShared({earlier, *own_.last}));
  EXPECT_TRUE(own_.IsShared({earlier, ManifestName::Of(5, Minute(10), "other content")}));
  EXPECT_TRUE(own_.IsShared({ManifestName::Of(6, Minute(1), "")}));
  EXPECT_TRUE(Generation{own_.name}.IsShared({earlier}));
  EXPECT_FALSE(Generation{own_.name}.IsShared({}));
}

TEST_F(Generations, OnlyALaterBackupOfTheSameServerMakesTheDataOutdated) {
  EXPECT_FALSE(IsOutdatedBy(Stored(other_, 1, 11))) << "nothing is known about the data";
  ASSERT_EQ(own_.Save(files_, dir_), Status());
  EXPECT_TRUE(IsOutdatedBy(Stored(other_, 1, 11)));
  EXPECT_FALSE(IsOutdatedBy(Stored(other_, 9, 10)));
  EXPECT_TRUE(IsOutdatedBy(Stored(own_.name, 6, 9))) << "here the numbers decide";
  EXPECT_FALSE(IsOutdatedBy(Stored(own_.name, 4, 11)));
  for (const char* const series :
       {"sluice-2e-20270115-a", "sluice-1d-eu-20270115-a", "sluice-1d-cluster-ff"}) {
    EXPECT_FALSE(IsOutdatedBy(Stored(series, 9, 11))) << series;
  }
  EXPECT_FALSE(IsOutdatedBy({kSeries, Minute(11), "a folder", ""}));
  const std::vector<StoredBackup> several = {Stored(other_, 1, 11), Stored(other_, 2, 13),
                                             Stored(other_, 3, 12)};
  EXPECT_EQ(FindNewerBackup(files_, dir_, several)->time, Minute(13));
}

TEST_F(Generations, ARestoreOfAnEarlierBackupOnPurposeIsOutdatedOnlyByWhatCameAfterIt) {
  const std::vector<StoredBackup> listed = {Stored(other_, 1, 1), Stored(other_, 2, 20),
                                            Stored("sluice-2e-20270115-a", 1, 30)};
  ASSERT_EQ(RecordRestore(files_, dir_, listed[0], {Minute(1), {}, {}}, listed), Status());
  EXPECT_FALSE(Exists(dir_ + "/takeover")) << "and it raises no alert";
  EXPECT_FALSE(IsOutdatedBy(listed[1]));
  EXPECT_TRUE(IsOutdatedBy(Stored(other_, 3, 21)));
  ASSERT_EQ(Generation{own_.name}.Save(files_, dir_), Status());  // without a backup so far
  EXPECT_TRUE(IsOutdatedBy(Stored(other_, 3, 21)));
  ASSERT_EQ(own_.Save(files_, dir_), Status());  // with a clock that is behind
  EXPECT_FALSE(IsOutdatedBy(listed[1]));
}

}  // namespace
}  // namespace sluice::server::backup_testing
