// SPDX-License-Identifier: Apache-2.0
// The store contract on RocksDB, and what only RocksDB has: opening, damaged files, a full disk,
// failed syncs, and the compaction of deleted ranges.
#include "store/rocksdb_store.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <sstream>
#include <thread>

#include "env/sim/sync_watch.h"
#include "env/sleep.h"
#include "store/rocksdb_status.h"
#include "store/testing/faulty_files_testing.h"
#include "store/testing/scratch_dir.h"
#include "store/testing/store_contract.h"

namespace sluice::store {
namespace {

using testing::HasSubstr;

/// Closes the store without a flush, which loses as much as a crash of the process.
class RocksDbBox final : public StoreBox {
 public:
  RocksDbBox() : store_(MustOpen({.path = Path()})) {}

  Store& store() override { return *store_; }
  void CrashAndReopen() override {
    store_.reset();
    store_ = MustOpen({.path = Path(), .create_if_missing = false});
  }
  std::string CheckpointDir() override { return dir_.path() + "/copy"; }
  StatusOr<std::unique_ptr<Store>> OpenCheckpoint(const std::string& dir) override {
    return OpenRocksDb({.path = dir, .create_if_missing = false});
  }

 private:
  std::string Path() const { return dir_.path() + "/store"; }

  ScratchDir dir_;
  std::unique_ptr<Store> store_;
};

INSTANTIATE_TEST_SUITE_P(RocksDb, StoreContract,
                         testing::Values([] { return std::make_unique<RocksDbBox>(); }));

TEST_F(RocksDbFaults, FullDiskIsReportedAndFinalEvenWhenThereIsSpaceAgain) {
  ASSERT_TRUE(store_->Apply(PutOne("a", "1")).ok());
  ASSERT_TRUE(store_->Flush().ok());
  ASSERT_TRUE(store_->Apply(PutOne("a", "2")).ok());
  files_->is_full = true;
  const Status failed = store_->Flush();
  EXPECT_EQ(failed.code(), absl::StatusCode::kResourceExhausted);
  EXPECT_THAT(std::string(Message(failed)), HasSubstr("the disk is full"));
  EXPECT_THAT(std::string(Message(failed)), HasSubstr(dir_.path()));
  files_->is_full = false;
  EXPECT_EQ(store_->Apply(PutOne("b", "1")), failed);
  EXPECT_EQ(store_->Flush(), failed);
  EXPECT_EQ(store_->Checkpoint([](auto) { return Status(); }), failed);
  EXPECT_EQ(store_->GetFlushed("a").value(), "1");

  store_.reset();
  store_ = MustOpen({.path = dir_.path(), .env = env_.get()});
  EXPECT_EQ(AllRows(*store_), (Rows{{"a", "1"}}));
  EXPECT_TRUE(store_->Apply(PutOne("b", "1")).ok());
  EXPECT_TRUE(store_->Flush().ok());
}

TEST_F(RocksDbFaults, AStoreWhoseChangesAreRefusedLeavesItsFilesAlone) {
  std::atomic<bool> is_refused = false;
  store_.reset();
  store_ = MustOpen({.path = dir_.path(), .check_change = [&is_refused] {
                       return is_refused ? absl::AbortedError("the folder is lost") : Status();
                     }});
  ASSERT_TRUE(store_->Apply(PutOne("a", "1")).ok());
  EXPECT_TRUE(store_->Flush().ok());
  is_refused = true;
  EXPECT_TRUE(store_->Apply(PutOne("b", "1")).ok());
  EXPECT_THAT(std::string(Message(store_->Flush())), HasSubstr("the folder is lost"));
  store_.reset();
  store_ = MustOpen({.path = dir_.path()});
  EXPECT_EQ(AllRows(*store_), (Rows{{"a", "1"}}));
}

TEST_F(RocksDbFaults, FailedSyncIsFinal) {
  ASSERT_TRUE(store_->Apply(PutOne("a", "1")).ok());
  files_->is_sync_failing = true;
  EXPECT_EQ(store_->Flush().code(), absl::StatusCode::kInternal);
  files_->is_sync_failing = false;
  EXPECT_EQ(store_->Apply(PutOne("b", "1")).code(), absl::StatusCode::kInternal);
  EXPECT_EQ(store_->Flush().code(), absl::StatusCode::kInternal);
  EXPECT_EQ(store_->GetFlushed("a").value(), std::nullopt);
}

TEST_F(RocksDbFaults, BackgroundErrorFailsALaterApply) {
  store_.reset();
  store_ = MustOpen({.path = dir_.path(), .write_buffer_bytes = 64u << 10, .env = env_.get()});
  files_->is_full = true;
  // Full memtables are flushed in the background.
  constexpr int kBatchesMax = 100'000;
  Status status;
  for (int i = 0; i < kBatchesMax && status.ok(); ++i) {
    status = store_->Apply(PutOne(std::to_string(i), std::string(4096, 'x')));
  }
  EXPECT_EQ(status.code(), absl::StatusCode::kResourceExhausted);
  EXPECT_EQ(store_->Apply(PutOne("b", "1")), status);
}

class RocksDbRewrite : public RocksDbFaults {
 protected:
  /// Leaves three secret values in a table, and hides them in three different ways.
  void SetUp() override {
    for (const char* key : {"deleted", "in range", "overwritten"})
      ASSERT_TRUE(store_->Apply(PutOne(key, "secret")).ok());
    ASSERT_TRUE(store_->Apply(PutOne("kept", std::string(10'000, 'k'))).ok());
    ASSERT_TRUE(store_->Flush().ok());
    Batch batch = PutOne("overwritten", "new");
    batch.Delete("deleted");
    batch.DeleteRange("i", "j");
    ASSERT_TRUE(store_->Apply(batch).ok());
  }

  static Status Await(const Rewrite& rewrite) {
    while (!rewrite.has_ended) env::SleepFor(absl::Milliseconds(1));
    return rewrite.status;
  }
  std::shared_ptr<Rewrite> Start() {
    auto rewrite = std::make_shared<Rewrite>();
    store_->StartRewrite(rewrite);
    return rewrite;
  }
  [[nodiscard]] std::vector<std::filesystem::path> FilesWithSecret() const {
    std::vector<std::filesystem::path> found;
    for (const auto& entry : std::filesystem::directory_iterator(dir_.path())) {
      std::ostringstream content;
      content << std::ifstream(entry.path()).rdbuf();
      if (content.str().find("secret") != std::string::npos) found.push_back(entry.path());
    }
    return found;
  }
  void ExpectRewriteSucceeds() {
    while (!Await(*Start()).ok()) env::SleepFor(absl::Milliseconds(10));
    // RocksDB may still be deleting the old tables.
    while (!FilesWithSecret().empty()) env::SleepFor(absl::Milliseconds(1));
    EXPECT_EQ(AllRows(*store_), (Rows{{"kept", std::string(10'000, 'k')}, {"overwritten", "new"}}));
    EXPECT_TRUE(store_->Apply(PutOne("later", "1")).ok() && store_->Flush().ok());
  }
};

TEST_F(RocksDbRewrite, RemovesDeletedAndOverwrittenValuesFromTheFiles) {
  ASSERT_EQ(FilesWithSecret().size(), 1u);
  ExpectRewriteSucceeds();
}

TEST_F(RocksDbRewrite, CanBeCancelledAndRepeated) {
  // With this much data, the compaction is held before it has read everything.
  for (int i = 0; i < 40; ++i)
    ASSERT_TRUE(store_->Apply(PutOne(fmt::format("x{}", i), std::string(100'000, 'x'))).ok());
  ASSERT_TRUE(store_->Flush().ok());
  files_->is_compaction_held = true;
  const std::shared_ptr<Rewrite> rewrite = Start();
  while (files_->held_compactions == 0) env::SleepFor(absl::Milliseconds(1));
  rewrite->is_cancelled = true;
  files_->is_compaction_held = false;
  files_->is_compaction_held.notify_all();
  EXPECT_FALSE(Await(*rewrite).ok());
  Batch batch;
  batch.DeleteRange("x", "y");
  ASSERT_TRUE(store_->Apply(batch).ok());
  ExpectRewriteSucceeds();
}

TEST_F(RocksDbRewrite, FailsOnAFullDiskAndLeavesTheStoreUsable) {
  files_->free_bytes = RocksDbOptions{}.free_bytes_min;
  EXPECT_EQ(Await(*Start()).code(), absl::StatusCode::kResourceExhausted);
  EXPECT_TRUE(store_->Apply(PutOne("overwritten", "new")).ok() && store_->Flush().ok());
  files_->free_bytes = 0;
  ExpectRewriteSucceeds();
}

TEST_F(RocksDbRewrite, FailsOnADamagedTableAndLeavesTheStoreUsable) {
  std::fstream(FilesWithSecret().at(0)).seekp(5000) << "damage";
  EXPECT_EQ(Await(*Start()).code(), absl::StatusCode::kDataLoss);
  EXPECT_TRUE(store_->Apply(PutOne("later", "1")).ok() && store_->Flush().ok());
}

TEST(RocksDbStore, MissingStoreIsNotFoundWithoutCreateIfMissing) {
  const ScratchDir dir;
  const RocksDbOptions options{.path = dir.path() + "/none", .create_if_missing = false};
  const auto store = OpenRocksDb(options);
  EXPECT_EQ(store.status().code(), absl::StatusCode::kNotFound);
  EXPECT_THAT(std::string(Message(store.status())), HasSubstr(options.path));
  EXPECT_FALSE(std::filesystem::exists(options.path));
}

TEST(RocksDbStore, ANewStoreAndItsFlushedRowsSurviveAPowerCut) {
  const ScratchDir dir;
  const ScratchDir after_cut;
  const env::SyncWatch disk(dir.path());
  const auto store = MustOpen({.path = dir.path() + "/store"});
  ASSERT_TRUE(store->Apply(PutOne("a", "1")).ok() && store->Flush().ok());
  disk.CopySynced(after_cut.path());
  const auto left = OpenRocksDb({.path = after_cut.path() + "/store", .create_if_missing = false});
  ASSERT_TRUE(left.ok()) << left.status();
  EXPECT_EQ(AllRows(**left), (Rows{{"a", "1"}}));
}

TEST(RocksDbStore, SecondOpenOfTheSameFolderIsRefused) {
  const ScratchDir dir;
  const auto first = MustOpen({.path = dir.path()});
  const auto second = OpenRocksDb({.path = dir.path()});
  EXPECT_EQ(second.status().code(), absl::StatusCode::kFailedPrecondition);
  EXPECT_THAT(std::string(Message(second.status())), HasSubstr("open already"));
}

TEST(RocksDbStore, FlushOnCloseKeepsWhatAPlainCloseLoses) {
  const ScratchDir dir;
  const RocksDbOptions keeping{.path = dir.path(), .flush_on_close = true};
  MustOpen(keeping)->Apply(PutOne("a", "1")).IgnoreError();
  EXPECT_EQ(AllRows(*MustOpen(keeping)), (Rows{{"a", "1"}}));
  MustOpen({.path = dir.path()})->Apply(PutOne("b", "1")).IgnoreError();
  EXPECT_EQ(AllRows(*MustOpen(keeping)), (Rows{{"a", "1"}}));
}

TEST(RocksDbStore, FlippedByteInATableIsReportedAndNeverReturned) {
  const ScratchDir dir;
  const std::string value(10'000, 'v');
  {
    const auto store = MustOpen({.path = dir.path()});
    ASSERT_TRUE(store->Apply(PutOne("k", value)).ok());
    ASSERT_TRUE(store->Flush().ok());
  }
  int tables = 0;
  for (const auto& entry : std::filesystem::directory_iterator(dir.path())) {
    if (entry.path().extension() != ".sst") continue;
    ++tables;
    std::fstream file(entry.path(), std::ios::in | std::ios::out | std::ios::binary);
    file.seekp(5000);  // within the value
    file.put('w');
  }
  ASSERT_EQ(tables, 1);
  const auto store = MustOpen({.path = dir.path()});
  std::string read;
  EXPECT_EQ(store->Get("k", ReadMode::kBlocking, &read).status().code(),
            absl::StatusCode::kDataLoss);
  const auto scanned = store->Scan({.from = "a", .to = "z", .rows_max = 10},
                                   [](std::string_view, std::string_view) { return true; });
  EXPECT_EQ(scanned.status().code(), absl::StatusCode::kDataLoss);
}

TEST(RocksDbStore, ColdKeyIsColdUntilABlockingReadOfIt) {
  const ScratchDir dir;
  {
    const auto store = MustOpen({.path = dir.path()});
    ASSERT_TRUE(store->Apply(PutOne("k", "v")).ok());
    ASSERT_TRUE(store->Flush().ok());
  }
  const auto store = MustOpen({.path = dir.path()});
  std::string value;
  EXPECT_EQ(store->Get("k", ReadMode::kMemoryOnly, &value).value(), Lookup::kCold);
  EXPECT_EQ(store->Get("k", ReadMode::kBlocking, &value).value(), Lookup::kFound);
  EXPECT_EQ(store->Get("k", ReadMode::kMemoryOnly, &value).value(), Lookup::kFound);
  ASSERT_TRUE(store->Apply(PutOne("fresh", "v")).ok());
  EXPECT_EQ(store->Get("fresh", ReadMode::kMemoryOnly, &value).value(), Lookup::kFound);
}

TEST(RocksDbStore, DeletedBacklogIsCompacted) {
  constexpr int kRows = 100'000;
  const ScratchDir dir;
  const auto store = MustOpen({.path = dir.path()});
  Batch fill;
  Batch drain;
  for (int i = 0; i < kRows; ++i) {
    fill.Put(fmt::format("{:08}", i), "value");
    drain.Delete(fmt::format("{:08}", i));
  }
  ASSERT_TRUE(store->Apply(fill).ok());
  ASSERT_TRUE(store->Flush().ok());
  ASSERT_GT(store->Stats().disk_bytes, static_cast<std::uint64_t>(kRows));
  ASSERT_TRUE(store->Apply(drain).ok());
  ASSERT_TRUE(store->Flush().ok());
  // The test's time limit ends a wait that never succeeds.
  while (store->Stats().disk_bytes > 0) std::this_thread::yield();
}

TEST(RocksDbStore, MemoryStaysWithinItsBudget) {
  constexpr std::uint64_t kCache = 1u << 20;
  constexpr std::uint64_t kBuffer = 1u << 20;
  constexpr std::uint64_t kBudget = kCache + 2 * kBuffer;
  constexpr int kRows = 20'000;  // 20 MB
  const ScratchDir dir;
  const auto store =
      MustOpen({.path = dir.path(), .block_cache_bytes = kCache, .write_buffer_bytes = kBuffer});
  const std::string value(1024, 'x');
  for (int i = 0; i < kRows; ++i) {
    ASSERT_TRUE(store->Apply(PutOne(fmt::format("{:08}", i), value)).ok());
  }
  ASSERT_TRUE(store->Flush().ok());
  std::string read;
  for (int i = 0; i < kRows; ++i) {
    ASSERT_EQ(store->Get(fmt::format("{:08}", i), ReadMode::kBlocking, &read).value(),
              Lookup::kFound);
  }
  EXPECT_GE(store->Stats().disk_bytes, kRows * value.size());
  // Pinned filters and table readers need more memory, but far less than a second budget.
  EXPECT_LE(store->Stats().memory_bytes, 2 * kBudget);
}

TEST(RocksDbStatus, CodesAreConverted) {
  using rocksdb::Status;
  EXPECT_TRUE(FromRocksDb(Status::OK(), "x").ok());
  EXPECT_EQ(FromRocksDb(Status::NoSpace(), "x").code(), absl::StatusCode::kResourceExhausted);
  EXPECT_EQ(FromRocksDb(Status::SpaceLimit(), "x").code(), absl::StatusCode::kResourceExhausted);
  EXPECT_EQ(FromRocksDb(Status::Corruption("c"), "x").code(), absl::StatusCode::kDataLoss);
  EXPECT_EQ(FromRocksDb(Status::IOError("e"), "x").code(), absl::StatusCode::kInternal);
  EXPECT_EQ(Message(FromRocksDb(Status::IOError("e"), "store s: flushing failed")),
            "store s: flushing failed: IO error: e");
}

}  // namespace
}  // namespace sluice::store
