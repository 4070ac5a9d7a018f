// SPDX-License-Identifier: Apache-2.0
#include "server/backup/choice.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <random>
#include <string>
#include <vector>

#include "server/backup/generation.h"

namespace sluice::server::choice_test {
namespace {

using ::testing::HasSubstr;

class BackupChoice : public ::testing::Test {
 protected:
  /// Adds a backup at a time in milliseconds, of a machine whose clock is so much `ahead`.
  std::string Add(const std::string& series, std::int64_t time, std::int64_t ahead = 0) {
    std::string place = fmt::format("{}/{}", series, backups_.size());
    exact_[place] = absl::FromUnixMillis(time + ahead);
    backups_.push_back({series, absl::FromUnixSeconds((time + ahead) / 1000), place, place,
                        absl::FromUnixSeconds(time / 1000)});
    return place;
  }

  /// The place of the chosen backup, or the error.
  std::string Choose() {
    std::ranges::stable_sort(backups_, {}, &StoredBackup::series);
    const auto chosen =
        ChooseNewest(backups_, [this](const StoredBackup& each) { return exact_[each.place]; });
    return chosen.ok() ? chosen->place : std::string(Message(chosen.status()));
  }

  std::vector<StoredBackup> backups_;
  std::map<std::string, std::optional<Time>> exact_;
};

TEST_F(BackupChoice, ANameTellsWhoWroteTheSeries) {
  const BackupWriter shard = BackupWriter::Of("sluice-1d-eu-cluster-2-20270104-9b1e44d0");
  EXPECT_EQ(shard.data, "sluice-1d");
  EXPECT_EQ(shard.shard, "eu-cluster-2");
  EXPECT_FALSE(shard.is_cluster);
  EXPECT_TRUE(BackupWriter::Of("sluice-1d-cluster-00000000000000ff").is_cluster);
  for (const char* const folder : {"sluice-1d", "monday", "sluice-1d-by-hand"})
    EXPECT_EQ(BackupWriter::Of(folder).data, folder);
}

TEST_F(BackupChoice, OnlyAnOverlapOfTheNewestGenerationNeedsAChoice) {
  Add("sluice-1d-20270104-c", 1000);
  Add("sluice-1d-20270104-b", 5100);
  Add("sluice-1d-20270104-c", 5200);
  Add("sluice-1d-20270104-b", 9000);
  EXPECT_THAT(Choose(), HasSubstr("overlap"));
  const std::string newest = Add("sluice-1d-20270104-a", 9001);
  EXPECT_EQ(Choose(), newest);
  exact_[newest].reset();  // its manifest is damaged
  EXPECT_THAT(Choose(), HasSubstr("sluice restore --from"));
}

TEST_F(BackupChoice, AServerMayBecomeAShardButTwoShardsAreTwoServers) {
  Add("sluice-1d-20270104-a", 1000);
  const std::string newest = Add("sluice-1d-main-20270104-a", 2000);
  EXPECT_EQ(Choose(), newest);
  Add("sluice-1d-shop-20270104-a", 3000);
  EXPECT_THAT(Choose(), HasSubstr("several servers"));
}

TEST_F(BackupChoice, AServerThatStartedEmptyDoesNotSupersedeTheData) {
  Add("sluice-1d-20270104-a", 1000);
  Add("sluice-2e-20270104-a", 2000);
  EXPECT_THAT(Choose(), HasSubstr("several servers"));
}

TEST_F(BackupChoice, SuccessiveGenerationsGiveTheLastBackupAndWrongClocksNeverAnOlderOne) {
  for (unsigned seed = 0; seed < 2000; ++seed) {
    std::mt19937 random(seed);
    const auto below = [&random](std::int64_t end) {
      return static_cast<std::int64_t>(random()) % end;
    };
    const bool are_clocks_right = seed % 2 == 0;
    backups_.clear();
    std::int64_t now = 1'000'000;
    std::string last;
    for (std::int64_t generations = 1 + below(5); generations > 0; --generations) {
      const std::string series = fmt::format("sluice-1d-20270104-{:08x}", random());
      const std::int64_t ahead = are_clocks_right ? 0 : below(60'000) - 30'000;
      if (!are_clocks_right) now += 1000;  // the resolution of the bucket's clock
      for (std::int64_t count = 1 + below(3); count > 0; --count)
        last = Add(series, now += 1 + below(700), ahead);
    }
    const std::string chosen = Choose();
    if (are_clocks_right || chosen.find("overlap") == std::string::npos) {
      ASSERT_EQ(chosen, last) << "seed " << seed;
    }
  }
}

}  // namespace
}  // namespace sluice::server::choice_test
