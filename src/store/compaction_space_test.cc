// SPDX-License-Identifier: Apache-2.0
// RocksDB on a nearly full disk: compactions leave space free, and the store stays writable without
// them.
#include "store/compaction_space.h"

#include <gtest/gtest.h>

#include <atomic>
#include <filesystem>
#include <functional>
#include <string>
#include <thread>

#include "env/sleep.h"
#include "store/rocksdb_options.h"
#include "store/testing/all_rows.h"
#include "store/testing/faulty_files_testing.h"

namespace sluice::store {
namespace {

constexpr std::uint64_t kBytes = 200'000;
/// Writes are slowed down from 20 files in level 0 on, and stop at 36.
constexpr int kFilesToSlowDown = 20;
constexpr int kFilesToStop = 60;

/// The test's time limit ends a wait that never succeeds.
void WaitFor(const std::function<bool()>& is_done) {
  while (!is_done()) env::SleepFor(absl::Milliseconds(1));
}

class CompactionSpaceTest : public RocksDbFaults {
 protected:
  /// Only the space that compactions must leave is free.
  void FillDisk() { files_->free_bytes = RocksDbOptions{}.free_bytes_min; }
  void Open(std::uint64_t write_buffer_bytes) {
    store_.reset();
    store_ = MustOpen(
        {.path = dir_.path(), .write_buffer_bytes = write_buffer_bytes, .env = env_.get()});
  }
  /// Adds a table with the same keys, so that a compaction keeps only the newest.
  void Rewrite(std::uint64_t bytes = kBytes) {
    ASSERT_TRUE(store_->Apply(PutOne("k", std::string(bytes, 'x'))).ok());
    ASSERT_TRUE(store_->Flush().ok());
  }
  /// Adds just enough tables for a compaction. Wait for it before adding more, or the scheduler
  /// decides whether their number reaches the next limit.
  void CauseCompaction(std::uint64_t bytes = kBytes) {
    // RocksDB would move tables that have only one key to another level without writing anything.
    ASSERT_TRUE(store_->Apply(PutOne("first", "old")).ok());
    const int tables = TunedOptions({}).level0_file_num_compaction_trigger;
    for (int i = 0; i < tables; ++i) Rewrite(bytes);
  }
  int Tables() const {
    int count = 0;
    for (const auto& entry : std::filesystem::directory_iterator(dir_.path())) {
      if (entry.path().extension() == ".sst") ++count;
    }
    return count;
  }
};

TEST_F(CompactionSpaceTest, ACompactionLeavesSpaceFreeAndIsRetried) {
  FillDisk();
  CauseCompaction();
  WaitFor([this] { return files_->free_space_calls > 0; });
  for (int i = 0; i < 4; ++i) Rewrite();
  EXPECT_GT(store_->Stats().disk_bytes, 4 * kBytes);
  files_->free_bytes = 0;
  WaitFor([this] { return store_->Stats().disk_bytes < 2 * kBytes; });
  Rewrite();
}

TEST_F(CompactionSpaceTest, ACompactionLeavesSpaceFreeWhileWritesAreSlowedDown) {
  constexpr std::uint64_t kRest = kFilesToSlowDown * kBytes;
  files_->is_compaction_held = true;
  CauseCompaction();
  WaitFor([this] { return files_->held_compactions > 0; });
  // The tables left by the first compaction are enough to slow writes down.
  for (int i = 0; i <= kFilesToSlowDown; ++i) Rewrite();
  EXPECT_GT(files_->urgent_writes, 0) << "writes are not slowed down";
  FillDisk();
  files_->is_compaction_held = false;
  files_->is_compaction_held.notify_all();
  WaitFor([this] { return files_->free_space_calls > 0 || store_->Stats().disk_bytes < kRest; });
  EXPECT_GE(store_->Stats().disk_bytes, kRest);
}

TEST_F(CompactionSpaceTest, WritesContinueWhileCompactionsHaveNoSpace) {
  Open(64U << 10);
  FillDisk();
  for (int i = 0; i < kFilesToStop; ++i) Rewrite();
  Open(64U << 10);
  Rewrite();
  // Faster than tables are written.
  for (int i = 0; i < kFilesToStop; ++i) {
    ASSERT_TRUE(store_->Apply(PutOne("k", std::string(kBytes, 'y'))).ok()) << i;
  }
}

TEST_F(CompactionSpaceTest, AStoppedWriteContinuesWhenItsCompactionRunsOutOfSpace) {
  files_->is_compaction_held = true;
  CauseCompaction();
  WaitFor([this] { return files_->held_compactions > 0; });
  std::atomic<int> written = 0;
  std::jthread writer([&] {
    for (; written < kFilesToStop; ++written) Rewrite(/*bytes=*/1000);
  });
  WaitFor([this] { return Tables() >= 36; });
  FillDisk();
  EXPECT_LT(written, kFilesToStop);
  files_->is_compaction_held = false;
  files_->is_compaction_held.notify_all();
  writer.join();
  EXPECT_GT(files_->free_space_calls, 0);
}

TEST_F(CompactionSpaceTest, AStoreIsFlushedAndClosedWhileCompactionsHaveNoSpace) {
  const RocksDbOptions options{.path = dir_.path(),
                               .write_buffer_bytes = 64U << 10,
                               .flush_on_close = true,
                               .env = env_.get()};
  store_.reset();
  store_ = MustOpen(options);
  FillDisk();
  for (int i = 0; i < kFilesToStop; ++i) Rewrite();
  ASSERT_TRUE(store_->Apply(PutOne("k", "last")).ok());
  store_.reset();
  store_ = MustOpen(options);
  EXPECT_EQ(AllRows(*store_), (Rows{{"k", "last"}}));
}

TEST_F(CompactionSpaceTest, SmallTablesAreMergedWhileCompactionsHaveNoSpace) {
  constexpr int kTablesMax = 20;
  FillDisk();
  CauseCompaction(/*bytes=*/1000);
  WaitFor([this] { return files_->free_space_calls > 0; });
  for (int i = 0; i < kFilesToStop; ++i) {
    Rewrite(/*bytes=*/1000);
    if (i == kFilesToStop / 2) {
      Batch batch;
      batch.Delete("first");
      ASSERT_TRUE(store_->Apply(batch).ok());
    }
  }
  // Files that were merged are removed a little later.
  WaitFor([this] { return Tables() <= kTablesMax; });
  const Rows rows{{"k", std::string(1000, 'x')}};
  EXPECT_EQ(AllRows(*store_), rows);
  Open(RocksDbOptions{}.write_buffer_bytes);
  EXPECT_EQ(AllRows(*store_), rows);
}

}  // namespace
}  // namespace sluice::store
