// SPDX-License-Identifier: Apache-2.0
#include "server/backup/choice.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <random>
#include <set>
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

  /// Removes the series that a starting server ignores, and returns their names.
  std::set<std::string> IgnoreRehearsals() {
    std::set<std::string> ignored;
    const auto exact_time = [this](const StoredBackup& each) { return exact_[each.place]; };
    const auto is_held = [this](const StoredBackup& each) { return held_.contains(each.place); };
    if (ChooseNewest(backups_, exact_time).ok()) return ignored;
    for (const StoredBackup& each : FindRehearsals(backups_, exact_time, is_held))
      ignored.insert(each.series);
    std::erase_if(backups_,
                  [&](const StoredBackup& each) { return ignored.contains(each.series); });
    return ignored;
  }

  std::vector<StoredBackup> backups_;
  std::set<std::string> held_;  // the places of the backups that a held copy has marked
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

TEST_F(BackupChoice, AHeldCopyThatWasReleasedIsNoRehearsal) {
  Add("sluice-1d-20270104-a", 1000);
  held_.insert(Add("sluice-1d-20270104-b", 2000));
  Add("sluice-1d-20270104-b", 3000);
  Add("sluice-1d-20270104-a", 4000);
  EXPECT_TRUE(IgnoreRehearsals().empty());
  EXPECT_THAT(Choose(), HasSubstr("overlap"));
}

TEST_F(BackupChoice, AHeldCopyIsARehearsalOnlyBesideTheSameServerThatIsNotHeld) {
  Add("sluice-1d-20270104-a", 1000);
  held_.insert(Add("sluice-1d-20270104-b", 2000));
  const std::string newest = Add("sluice-1d-20270104-a", 3000);
  held_.insert(newest);
  EXPECT_TRUE(IgnoreRehearsals().empty());
  held_.erase(newest);
  Add("sluice-2e-20270104-a", 500);
  EXPECT_TRUE(IgnoreRehearsals().empty());
  backups_.pop_back();
  EXPECT_EQ(IgnoreRehearsals(), std::set<std::string>{"sluice-1d-20270104-b"});
}

TEST_F(BackupChoice, AGenerationWhoseClockWasSetBackIntoAnotherOneNeedsAChoice) {
  Add("sluice-1d-20270104-a", 5000);
  Add("sluice-1d-20270104-b", 9000);
  Add("sluice-1d-20270104-b", 10'000, /*ahead=*/-6000);
  EXPECT_THAT(Choose(), HasSubstr("overlap"));
}

TEST_F(BackupChoice, SuccessiveGenerationsGiveTheLastBackupAndWrongClocksNeverAnOlderOne) {
  for (unsigned seed = 0; seed < 4000; ++seed) {
    std::mt19937 random(seed);
    const auto below = [&random](std::int64_t end) {
      return static_cast<std::int64_t>(random()) % end;
    };
    const bool are_clocks_right = seed % 2 == 0;
    const bool has_held_copies = seed % 4 >= 2;
    const auto new_series = [&random] {
      return fmt::format("sluice-1d-20270104-{:08x}", random());
    };
    const auto new_clock = [&]() -> std::int64_t {
      return are_clocks_right ? 0 : below(60'000) - 30'000;
    };
    const std::int64_t gap = are_clocks_right ? 0 : 1000;  // the resolution of the bucket's clock
    backups_.clear();
    held_.clear();
    std::int64_t now = 1'000'000;
    std::string last;
    std::string copy;  // a held copy, which may outlive several generations
    std::int64_t copy_ahead = 0;
    std::set<std::string> copies;
    std::set<std::string> copies_beside_newest;
    for (std::int64_t generations = 1 + below(5); generations > 0; --generations) {
      const std::string series = new_series();
      const std::int64_t ahead = new_clock();
      now += has_held_copies ? 1000 : gap;  // FindRehearsals orders generations by whole seconds
      copies_beside_newest.clear();
      for (std::int64_t count = 1 + below(3); count > 0; --count) {
        last = Add(series, now += 1 + below(700), ahead);
        if (!has_held_copies || below(3) != 0) continue;
        if (copy.empty() || below(2) == 0) {
          copy = new_series();
          copy_ahead = new_clock();
        }
        last = Add(copy, now += gap + 1 + below(700), copy_ahead);
        now += gap;
        held_.insert(last);
        copies.insert(copy);
        copies_beside_newest.insert(copy);
      }
    }
    const std::set<std::string> ignored = IgnoreRehearsals();
    ASSERT_TRUE(std::ranges::includes(copies, ignored)) << "seed " << seed;
    const bool must_start = are_clocks_right && !held_.contains(last);
    if (must_start) {
      ASSERT_EQ(ignored, copies_beside_newest) << "seed " << seed;
    }
    const std::string chosen = Choose();
    if (must_start || chosen.find("overlap") == std::string::npos) {
      ASSERT_EQ(chosen, last) << "seed " << seed;
    }
  }
}

}  // namespace
}  // namespace sluice::server::choice_test
