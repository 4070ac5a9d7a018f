// SPDX-License-Identifier: Apache-2.0
// Tests which part of the log a backup has, and what remains of one that fails (ARCHITECTURE.md,
// rule 8). real_engine_test.cc starts a server on a complete one.
#include "engine/recovery/backup.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <functional>
#include <memory>
#include <string>

#include "engine/testing/file_store.h"
#include "env/sim/file_system.h"
#include "log/testing/log_testing.h"

namespace sluice::engine {
namespace {

using Operation = env::SimOperation;

constexpr char kCopy[] = "copy";
constexpr std::uint64_t kChunkBytes = 1u << 20;  // written between two checks of free space
constexpr std::uint64_t kReserveBytes = 5 * kChunkBytes;

log::Options LogOptions() { return {.new_log_id = log::kLogId}; }

class BackupTest : public testing::Test {
 protected:
  BackupTest() {
    EXPECT_TRUE(env::WriteFileAtomically(*disk_, "rows", std::string(3 * kChunkBytes, 'r')).ok());
    store_.files = {{.name = "rows", .path = "rows", .bytes = 3 * kChunkBytes}};
    // More than a chunk, in an incomplete segment, which cannot be linked.
    log::MustAppend(*log_, std::string(3 * kChunkBytes, 'x'));
  }

  Status Backup() {
    return WriteBackup({.files = *disk_,
                        .log_dir = log::kDir,
                        .log = *log_,
                        .store = store_,
                        .others = {},
                        .sync_log = sync_log_,
                        .free_bytes_reserve = kReserveBytes,
                        .is_stopping = is_stopping_},
                       kCopy);
  }
  bool IsGone() { return absl::IsNotFound(disk_->Stat(kCopy).status()); }

  const std::unique_ptr<env::SimFileSystem> disk_ = log::MakeDisk(/*seed=*/1);
  const std::unique_ptr<log::Log> log_ = log::OpenLog(*disk_, log::kBeginning, LogOptions()).log;
  FileStore store_;
  std::function<void()> sync_log_ = [] {};
  std::atomic<bool> is_stopping_ = false;
};

// With log::Durability::kOs the store may have frames that the log has not synced yet.
TEST_F(BackupTest, TheLogIsSyncedBetweenTheCheckpointAndItsOwnCopy) {
  sync_log_ = [this] {
    EXPECT_EQ(store_.checkpoints, 1);
    log::MustAppend(*log_, "late");
  };
  ASSERT_TRUE(Backup().ok());
  const log::Opened copy = log::OpenLog(*disk_, log::kBeginning, LogOptions(), "copy/log");
  ASSERT_EQ(copy.replayed.size(), 2u) << copy.status;
  EXPECT_EQ(copy.replayed[1].payload, "late");
}

TEST_F(BackupTest, ABackupThatWouldUseTheReservedSpaceFailsBeforeItCopies) {
  const std::uint64_t used = disk_->used_bytes();
  disk_->SetCapacity(used + 2 * kReserveBytes + 5 * kChunkBytes);  // for the store or the log
  std::uint64_t used_most = used;
  disk_->SetHook(
      [&](Operation, const std::string&) { used_most = std::max(used_most, disk_->used_bytes()); });
  EXPECT_TRUE(absl::IsResourceExhausted(Backup()));
  disk_->SetHook({});
  EXPECT_LT(used_most, used + kChunkBytes);
  EXPECT_TRUE(IsGone());
  EXPECT_EQ(disk_->used_bytes(), used);
  store_.files[0].is_complete = true;
  EXPECT_TRUE(Backup().ok()) << "a link needs no space";
}

TEST_F(BackupTest, ABackupStopsWhenTheServerTakesTheSpaceThatItNeeds) {
  int chunks = 0;
  disk_->SetHook([&](Operation operation, const std::string& path) {
    if (operation != Operation::kWrite || path != "copy/store/rows") return;
    ++chunks;
    disk_->SetCapacity(disk_->used_bytes() + 2 * kReserveBytes + 4 * kChunkBytes);
  });
  EXPECT_TRUE(absl::IsResourceExhausted(Backup()));
  disk_->SetHook({});
  EXPECT_EQ(chunks, 1);
  EXPECT_TRUE(IsGone());
}

TEST_F(BackupTest, AStopEndsTheBackupAtTheNextChunk) {
  int chunks = 0;
  disk_->SetHook([&](Operation operation, const std::string& path) {
    if (operation != Operation::kWrite || !path.starts_with("copy/log/")) return;
    ++chunks;
    is_stopping_ = true;
  });
  EXPECT_TRUE(absl::IsUnavailable(Backup()));
  disk_->SetHook({});
  EXPECT_EQ(chunks, 1);
  EXPECT_TRUE(IsGone());
}

TEST_F(BackupTest, AFailureAtAnyStepLeavesNoFiles) {
  for (const Operation failing :
       {Operation::kCreate, Operation::kWrite, Operation::kSyncData, Operation::kRename,
        Operation::kSyncDirectory, Operation::kRemove}) {
    disk_->FailAfter(failing, 1);
    EXPECT_FALSE(Backup().ok()) << static_cast<int>(failing);
    EXPECT_TRUE(IsGone()) << static_cast<int>(failing);
  }
  EXPECT_TRUE(Backup().ok());
}

}  // namespace
}  // namespace sluice::engine
