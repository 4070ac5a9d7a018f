// SPDX-License-Identifier: Apache-2.0
// Deleted records free their disk space: without a copy of the store, on a full disk, after a
// restart, and without changing what a read returns.
#include "store/space_reclaimer.h"

#include <gtest/gtest.h>
#include <rocksdb/metadata.h>
#include <rocksdb/version.h>

#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <random>
#include <string>
#include <vector>

#include "env/sleep.h"
#include "store/keys.h"
#include "store/rocksdb_options.h"
#include "store/sparse_tables.h"
#include "store/testing/all_rows.h"
#include "store/testing/faulty_files_testing.h"
#include "store/testing/soak.h"

namespace sluice::store::space_reclaimer_test {
namespace {

constexpr std::uint64_t kBodyBytes = 1024;
constexpr std::uint64_t kTableTasks = 2048;
constexpr std::uint64_t kTableBytes = kTableTasks * kBodyBytes;
constexpr std::uint64_t kTablesPerCompaction = 8;
/// Enough to be recognised as a bulk deletion.
constexpr std::uint64_t kBulkTasks = 3 * kTableTasks;

bool Eventually(const std::function<bool()>& is_done) {
  for (int i = 0; i < 6000 && !is_done(); ++i) env::SleepFor(absl::Milliseconds(10));
  return is_done();
}

/// Without the threads and listeners of a store.
std::unique_ptr<rocksdb::DB> OpenBare(const rocksdb::Options& options, const std::string& path) {
  std::unique_ptr<rocksdb::DB> db;
#if ROCKSDB_MAJOR >= 10
  const rocksdb::Status status = rocksdb::DB::Open(options, path, &db);
#else
  rocksdb::DB* raw = nullptr;
  const rocksdb::Status status = rocksdb::DB::Open(options, path, &raw);
  db.reset(raw);
#endif
  SLUICE_CHECK(status.ok(), status.ToString());
  return db;
}

class SpaceReclaimerTest : public RocksDbFaults {
 protected:
  /// Loses what was not flushed, unless the store was opened with `flush_on_close`.
  void Reopen(RocksDbOptions options = {}) {
    store_.reset();
    options.path = dir_.path();
    options.env = env_.get();
    store_ = MustOpen(options);
  }

  /// Adds tables of tasks with the sequences from `next_` on.
  void Create(std::uint64_t queue, std::uint64_t tables) {
    for (std::uint64_t table = 0; table < tables; ++table) {
      Batch batch;
      for (std::uint64_t i = 0; i < kTableTasks; ++i, ++next_) {
        batch.Put(BodyKey(queue, next_), std::string(kBodyBytes, 'b'));
        batch.Put(ScheduleKey(queue, 0, next_), "");
      }
      ASSERT_TRUE(store_->Apply(batch).ok());
      Flush();
    }
  }
  /// Erases tasks one by one, as a purge does.
  void Erase(std::uint64_t queue, std::uint64_t first, std::uint64_t count) {
    Batch batch;
    for (std::uint64_t sequence = first; sequence < first + count; ++sequence) {
      batch.Delete(BodyKey(queue, sequence));
      batch.Delete(ScheduleKey(queue, 0, sequence));
    }
    ASSERT_TRUE(store_->Apply(batch).ok());
  }
  void DeleteQueue(std::uint64_t queue) {
    Batch batch;
    for (const KeyRange& range : IncarnationRanges(queue)) batch.DeleteRange(range.from, range.to);
    ASSERT_TRUE(store_->Apply(batch).ok());
  }
  void Flush() { ASSERT_TRUE(store_->Flush().ok()); }

  bool ShrinksBelow(std::uint64_t bytes) {
    return Eventually([&] { return store_->Stats().disk_bytes < bytes; });
  }
  bool TablesDropTo(int count) {
    return Eventually([&] {
      int tables = 0;
      for (const auto& entry : std::filesystem::directory_iterator(dir_.path())) {
        if (entry.path().extension() == ".sst") ++tables;
      }
      return tables <= count;
    });
  }
  std::size_t Tasks() const { return AllRows(*store_).size() / 2; }

  std::uint64_t next_ = 0;
};

TEST_F(SpaceReclaimerTest, APurgeFreesSpaceWithoutCopyingTheTasksThatItErasesNext) {
  Reopen({.bulk_deletion_gap_max = absl::InfiniteDuration()});
  Create(1, kTablesPerCompaction);
  ASSERT_TRUE(TablesDropTo(1));
  Create(1, kTablesPerCompaction - 1);  // the next flush would trigger a compaction
  const std::uint64_t bytes = store_->Stats().disk_bytes;
  const std::uint64_t written = files_->written_bytes;
  for (std::uint64_t first = 0; first < next_; first += kBulkTasks) {
    Erase(1, first, kBulkTasks);
    Flush();
  }
  EXPECT_TRUE(ShrinksBelow(bytes / 5));
  EXPECT_LT(files_->written_bytes - written, bytes / 5);
  EXPECT_EQ(Tasks(), 0U);
}

TEST_F(SpaceReclaimerTest, ADeletedQueueFreesItsSpaceAndLeavesTheOthers) {
  Create(1, 1);
  Create(2, kTablesPerCompaction - 2);
  Create(3, 1);
  ASSERT_TRUE(TablesDropTo(1));
  DeleteQueue(2);
  Flush();
  EXPECT_TRUE(ShrinksBelow(3 * kTableBytes));
  EXPECT_EQ(Tasks(), 2 * kTableTasks);
}

TEST_F(SpaceReclaimerTest, FewLargeRecordsFreeTheirSpace) {
  constexpr std::uint64_t kLetters = 100;
  constexpr std::uint64_t kLetterBytes = 100'000;
  Batch puts;
  Batch deletes;
  for (std::uint64_t i = 0; i < kLetters; ++i) {
    puts.Put(DeadLetterKey(1, i), std::string(kLetterBytes, 'd'));
    if (i > 0) deletes.Delete(DeadLetterKey(1, i));
  }
  for (const Batch& batch : {puts, deletes}) {
    ASSERT_TRUE(store_->Apply(batch).ok());
    Flush();
  }
  EXPECT_TRUE(ShrinksBelow(2 * kLetterBytes));
  EXPECT_EQ(AllRows(*store_).size(), 1U);
}

TEST_F(SpaceReclaimerTest, SpaceIsFreedWhileCompactionsHaveNoSpace) {
  Create(1, kTablesPerCompaction);
  ASSERT_TRUE(TablesDropTo(1));
  files_->free_bytes = RocksDbOptions{}.free_bytes_min / 3;
  Create(2, kTablesPerCompaction);
  ASSERT_TRUE(Eventually([this] { return files_->free_space_calls > 0; }));
  DeleteQueue(1);
  Flush();
  EXPECT_TRUE(ShrinksBelow((kTablesPerCompaction + 2) * kTableBytes));
  EXPECT_EQ(Tasks(), kTablesPerCompaction * kTableTasks);
}

TEST_F(SpaceReclaimerTest, AFlushSucceedsAfterRepeatedRewritesHaveFoundNoSpace) {
  constexpr int kCallsOfTwoRewrites = 6;  // two each, and those of RocksDB's own recovery
  Create(1, 1);
  files_->free_bytes = RocksDbOptions{}.free_bytes_min / 8;
  Erase(1, 0, kTableTasks - (kTableTasks / 8));
  Flush();
  ASSERT_TRUE(Eventually([this] { return files_->free_space_calls > kCallsOfTwoRewrites; }));
  ASSERT_TRUE(store_->Apply(PutOne("k", "v")).ok());
  ASSERT_EQ(store_->Flush(), absl::OkStatus());
  EXPECT_EQ(store_->GetFlushed("k").value(), "v");
}

TEST_F(SpaceReclaimerTest, SpaceIsFreedAfterARestart) {
  Reopen({.flush_on_close = true});
  Create(1, 2);
  DeleteQueue(1);
  Reopen();
  EXPECT_TRUE(ShrinksBelow(kTableBytes / 2));
}

TEST_F(SpaceReclaimerTest, RecordsWhoseDeletionIsNotFlushedSurviveACrash) {
  constexpr std::uint64_t kKept = kTableTasks / 8;
  Create(1, 1);
  Erase(1, 0, kTableTasks - kKept);
  Flush();
  Erase(1, kTableTasks - kKept, kKept / 2);  // too few for a bulk deletion, which would flush
  EXPECT_TRUE(ShrinksBelow(kTableBytes / 2));
  Reopen();
  EXPECT_EQ(Tasks(), kKept);
}

TEST_F(SpaceReclaimerTest, TablesOfEarlierReleasesAreFreed) {
  store_.reset();
  {
    const auto db = OpenBare(TunedOptions({}), dir_.path());
    rocksdb::WriteOptions write;
    write.disableWAL = true;
    for (std::uint64_t i = 0; i < kTableTasks; ++i) {
      ASSERT_TRUE(db->Put(write, BodyKey(1, i), std::string(kBodyBytes, 'b')).ok());
    }
    ASSERT_TRUE(db->Flush({}).ok());
  }
  Reopen();
  ASSERT_GT(store_->Stats().disk_bytes, kTableBytes);
  DeleteQueue(1);
  Flush();
  EXPECT_TRUE(ShrinksBelow(kTableBytes / 2));
}

TEST_F(SpaceReclaimerTest, APartlyDeletedTableIsFreedWhenABulkDeletionEnds) {
  Reopen({.bulk_deletion_gap_max = absl::Seconds(1)});
  Create(1, 1);
  Erase(1, 0, kTableTasks / 4 * 3);
  Flush();
  Erase(2, 0, kBulkTasks);
  EXPECT_TRUE(ShrinksBelow(kTableBytes / 2));
}

TEST_F(SpaceReclaimerTest, CompactionsResumeAfterABulkDeletion) {
  Reopen({.bulk_deletion_gap_max = absl::Milliseconds(100)});
  Create(1, kTablesPerCompaction - 1);
  Erase(2, 0, kBulkTasks);
  Flush();
  EXPECT_TRUE(TablesDropTo(2));
}

TEST_F(SpaceReclaimerTest, CompactionsRunDuringABulkDeletionThatNeverEnds) {
  constexpr int kTablesToStopWrites = 36;
  Reopen({.bulk_deletion_gap_max = absl::InfiniteDuration()});
  Erase(1, 0, kBulkTasks);
  for (int i = 0; i < kTablesToStopWrites + 2; ++i) {
    ASSERT_TRUE(store_->Apply(PutOne("k", "v")).ok());
    Flush();
  }
  EXPECT_TRUE(TablesDropTo(16));
}

// Keys are deleted and written again in all levels. No rewrite may lose or resurrect one.
TEST(SparseTables, RewritingAnyTableChangesNoRead) {
  for (int seed = 0; seed < RoundsOr(2); ++seed) {
    SCOPED_TRACE(fmt::format("seed {}", seed));
    const ScratchDir dir;
    rocksdb::Options options = TunedOptions({});
    options.max_bytes_for_level_base = 8U << 10;
    options.target_file_size_base = 4U << 10;
    options.level0_file_num_compaction_trigger = 4;
    SparseTables tables(&options);
    const auto db = OpenBare(options, dir.path());
    tables.Attach(db.get());
    rocksdb::WriteOptions write;
    write.disableWAL = true;
    std::mt19937_64 rng(seed);
    std::map<std::string, std::string> model;
    int rewrites = 0;
    for (int step = 0; step < 40; ++step) {
      for (int i = 0; i < 100; ++i) {
        const std::uint64_t number = rng() % 500;
        const std::string key = BodyKey(1, number);
        if (const auto dice = rng() % 100; dice < 65) {
          model[key] = fmt::format("{:200}", rng());
          ASSERT_TRUE(db->Put(write, key, model[key]).ok());
        } else if (dice < 99) {
          model.erase(key);
          ASSERT_TRUE(db->Delete(write, key).ok());
        } else {
          const std::string end = BodyKey(1, number + 20);
          model.erase(model.lower_bound(key), model.lower_bound(end));
          ASSERT_TRUE(db->DeleteRange(write, db->DefaultColumnFamily(), key, end).ok());
        }
      }
      ASSERT_TRUE(db->Flush({}).ok());
      std::vector<rocksdb::LiveFileMetaData> files;
      db->GetLiveFilesMetaData(&files);
      for (int i = 0; i < 3 && !files.empty(); ++i) {
        const rocksdb::LiveFileMetaData& file = files[rng() % files.size()];
        if (tables.Rewrite({.name = file.name, .level = file.level})) ++rewrites;
      }
      std::map<std::string, std::string> rows;
      const std::unique_ptr<rocksdb::Iterator> it(db->NewIterator({}));
      for (it->SeekToFirst(); it->Valid(); it->Next()) {
        rows[it->key().ToString()] = it->value().ToString();
      }
      ASSERT_EQ(rows, model);
    }
    EXPECT_GT(rewrites, 0);
  }
}

}  // namespace
}  // namespace sluice::store::space_reclaimer_test
