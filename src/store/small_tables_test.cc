// SPDX-License-Identifier: Apache-2.0
// What a quiet store writes follows what has changed, however often it is flushed.
#include "store/small_tables.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <filesystem>
#include <functional>
#include <string>
#include <vector>

#include "env/sleep.h"
#include "store/keys.h"
#include "store/model_store.h"
#include "store/testing/all_rows.h"
#include "store/testing/faulty_files_testing.h"
#include "store/testing/random_batch.h"

namespace sluice::store::small_tables_test {
namespace {

constexpr std::uint64_t kTablesPerCompaction = 8;
constexpr std::uint64_t kBodiesPerTable = 32;
constexpr std::uint64_t kBodyBytes = 64U << 10;
constexpr std::uint64_t kBacklogBytes = kTablesPerCompaction * kBodiesPerTable * kBodyBytes;

bool Eventually(const std::function<bool()>& is_done) {
  for (int i = 0; i < 6000 && !is_done(); ++i) env::SleepFor(absl::Milliseconds(10));
  return is_done();
}

/// Begins with a backlog in one table below level 0, which overlaps all later changes.
class SmallTablesTest : public RocksDbFaults {
 protected:
  void SetUp() override {
    for (std::uint64_t table = 0; table < kTablesPerCompaction; ++table) {
      AddBodies(kBodiesPerTable);
      Trickle();
      Flush();
    }
    ASSERT_TRUE(Eventually([this] { return Tables().size() == 1; }));
    backlog_ = Tables().front();
    files_->written_bytes = 0;
  }

  void Apply(const Batch& batch) {
    ASSERT_TRUE(store_->Apply(batch).ok());
    ASSERT_TRUE(model_.Apply(batch).ok());
  }
  void AddBodies(std::uint64_t count) {
    for (std::uint64_t i = 0; i < count; ++i) {
      Apply(PutOne(BodyKey(1, ++position_), std::string(kBodyBytes, 'b')));
    }
  }
  /// Changes and deletes a few records, and adds one that stays, as the history does.
  void Trickle() {
    Apply(RandomBatch(/*seed=*/1, ++position_, /*value_bytes_max=*/100));
    Apply(PutOne(fmt::format("Y{:08}", position_), std::string(1000, 'h')));
  }
  void Flush() { ASSERT_TRUE(store_->Flush().ok()); }

  std::vector<std::string> Tables() const {
    std::vector<std::string> names;
    const Status listed = store_->VerifyFiles([&](const std::string& name, std::uint64_t) {
      names.push_back(name);
      return false;
    });
    EXPECT_TRUE(listed.ok()) << listed;
    return names;
  }
  bool IsBacklogRewritten() const { return !std::filesystem::exists(dir_.path() + "/" + backlog_); }

  void ExpectTrickleIsCheap(const std::function<void()>& flush) {
    for (int i = 0; i < 100; ++i) {
      Trickle();
      flush();
      ASSERT_LE(Tables().size(), kTablesPerCompaction) << "reads search more and more tables";
    }
    EXPECT_FALSE(IsBacklogRewritten());
    EXPECT_LT(files_->written_bytes, kBacklogBytes / 10);
    store_.reset();
    store_ = MustOpen({.path = dir_.path()});
    EXPECT_TRUE(AllRows(*store_) == AllRows(model_));
  }

  ModelStore model_;
  std::uint64_t position_ = 0;
  std::string backlog_;  // the name of its table
};

TEST_F(SmallTablesTest, ATrickleOfFlushesDoesNotRewriteTheStore) {
  ExpectTrickleIsCheap([this] { Flush(); });
}

TEST_F(SmallTablesTest, ATrickleOfBackupsDoesNotRewriteTheStore) {
  ExpectTrickleIsCheap(
      [this] { ASSERT_TRUE(store_->Checkpoint([](auto) { return Status(); }).ok()); });
}

TEST_F(SmallTablesTest, ChangesAreCompactedOnceTheyAreAnEighthOfTheNextLevel) {
  for (std::uint64_t bytes = 0; bytes < kBacklogBytes / 4; bytes += kBodyBytes) {
    AddBodies(1);
    Trickle();
    Flush();
  }
  EXPECT_TRUE(Eventually([this] { return IsBacklogRewritten(); }));
}

TEST_F(SmallTablesTest, RangeDeletionsDoNotPileUp) {
  for (std::uint64_t table = 0; table < kTablesPerCompaction - 1; ++table) {
    Batch batch;
    for (int i = 0; i < 5000; ++i) {
      const std::string from = fmt::format("I{:05}", ++position_);
      batch.DeleteRange(from, KeyAfter(from));
    }
    ASSERT_TRUE(store_->Apply(batch).ok());
    Flush();
  }
  EXPECT_TRUE(Eventually([this] { return IsBacklogRewritten() && Tables().size() == 1; }));
}

TEST_F(SmallTablesTest, ADeletedBacklogIsFreedByTheNextFlush) {
  for (int i = 0; i < 20; ++i) {
    Trickle();
    Flush();
  }
  const KeyRange bodies = IncarnationRange(Family::kBody, 1);
  Batch batch;
  batch.DeleteRange(bodies.from, bodies.to);
  Apply(batch);
  Flush();
  EXPECT_TRUE(Eventually([this] { return store_->Stats().disk_bytes < kBacklogBytes / 10; }));
  EXPECT_EQ(AllRows(*store_), AllRows(model_));
}

}  // namespace
}  // namespace sluice::store::small_tables_test
