// SPDX-License-Identifier: Apache-2.0
// What a power cut leaves of atomic files, and which calls make a change on the real disk durable.
#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <stdlib.h>
#include <unistd.h>

#include <array>
#include <filesystem>
#include <string>

#include "env/posix/file_system.h"
#include "env/sim/power_cuts.h"
#include "env/sim/sync_watch.h"
#include "env/sync_name.h"

namespace sluice::env::durability_test {
namespace {

using ::testing::AnyOf;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

// Both have several sectors, so that a write can be torn.
const std::string kOld(3000, 'o');
const std::string kNew(2000, 'n');

TEST(AtomicFile, IsWhollyOldOrWhollyNewAfterAPowerCutAndNewOnceTheCallHasReturned) {
  for (const std::string& before : {kOld, std::string("missing")}) {
    ForEachPowerCut([&](SimFileSystem& disk, PowerCut& cut) {
      ASSERT_TRUE(disk.CreateDirectory("d").ok() && disk.SyncDirectory(".").ok());
      ASSERT_TRUE(before != kOld || WriteFileAtomically(disk, "d/f", before).ok());
      const bool is_done = cut.During([&] { return WriteFileAtomically(disk, "d/f", kNew); });
      EXPECT_THAT(ContentOf(disk, "d/f"), AnyOf(kNew, is_done ? kNew : before));
      ASSERT_TRUE(WriteFileAtomically(disk, "d/f", "short").ok());
      EXPECT_EQ(ContentOf(disk, "d/f"), "short") << "nothing remains of an earlier draft";
    });
  }
}

TEST(AtomicFile, AFailureOfAnyStepIsReportedAndLeavesAWholeFile) {
  using enum SimOperation;
  for (const SimOperation failing : {kCreate, kTruncate, kWrite, kSyncData, kRename}) {
    SimFileSystem disk(1);
    ASSERT_TRUE(WriteFileAtomically(disk, "f", kOld).ok());
    disk.FailAfter(failing, 1);
    EXPECT_FALSE(WriteFileAtomically(disk, "f", kNew).ok()) << static_cast<int>(failing);
    EXPECT_EQ(ContentOf(disk, "f"), kOld) << static_cast<int>(failing);
  }
  SimFileSystem disk(1);
  disk.FailAfter(kSyncDirectory, 1);
  EXPECT_FALSE(WriteFileAtomically(disk, "f", kNew).ok());
}

// Otherwise the wrong folder is synced to make the name of a new one durable.
TEST(ParentPath, IgnoresSlashesAtTheEnd) {
  EXPECT_EQ(ParentPath("a/b/"), "a");
  EXPECT_EQ(ParentPath("b//"), ".");
  EXPECT_EQ(ParentPath("/b/"), "/");
  EXPECT_EQ(ParentPath("/"), "/");
}

class RealDisk : public ::testing::Test {
 public:
  ~RealDisk() override { std::filesystem::remove_all(root_); }

 protected:
  static std::string MakeRoot() {
    std::string root = ::testing::TempDir() + "sluice-syncs-XXXXXX";
    EXPECT_NE(::mkdtemp(root.data()), nullptr);
    return root;
  }

  const std::string root_ = MakeRoot();
  const std::string path_ = root_ + "/f";
  PosixFileSystem files_;
  SyncWatch disk_{root_};
};

TEST_F(RealDisk, TheNameAndTheBytesOfAFileEachNeedTheirSync) {
  const auto file = files_.Open(path_, OpenMode::kCreateNew).value();
  EXPECT_THAT(disk_.Unsynced(root_), ElementsAre(path_));
  ASSERT_TRUE(files_.SyncDirectory(root_).ok());
  EXPECT_THAT(disk_.Unsynced(root_), IsEmpty());
  ASSERT_TRUE(file->WriteAt(0, "text").ok());
  EXPECT_THAT(disk_.Unsynced(root_), ElementsAre(path_));
  ASSERT_TRUE(file->SyncData().ok());
  EXPECT_THAT(disk_.Unsynced(root_), IsEmpty());
  ASSERT_TRUE(files_.Remove(path_).ok());
  EXPECT_THAT(disk_.Unsynced(root_), ElementsAre(path_));
}

TEST_F(RealDisk, AFailedSyncIsReportedAndNotRepeated) {
  const auto file = files_.Open(path_, OpenMode::kCreateNew).value();
  int syncs = 0;
  disk_.SetHook([&syncs] { return ++syncs > 2; });
  EXPECT_TRUE(absl::IsInternal(file->SyncData()));
  EXPECT_TRUE(absl::IsInternal(files_.SyncDirectory(root_)));
  EXPECT_EQ(syncs, 2);
}

TEST_F(RealDisk, AnAtomicFileThatIsWrittenPastTheCacheIsDurable) {
  const std::string large((1U << 20) + 5, 'x');
  const std::array<std::string_view, 3> parts = {"head", large, "tail"};
  ASSERT_TRUE(WriteFileAtomically(files_, path_, parts).ok());
  EXPECT_THAT(disk_.Unsynced(root_), IsEmpty());
  EXPECT_TRUE(ContentOf(files_, path_) == "head" + large + "tail");
}

// Otherwise a power cut could bring back a part of the file.
TEST_F(RealDisk, ALargeFileDoesNotShrinkUnlessItsRemovalIsDurable) {
  constexpr std::uint64_t kBytes = 16U << 20;
  ASSERT_TRUE(files_.Open(path_, OpenMode::kCreateNew).value()->Truncate(kBytes).ok());
  const int observer = ::open(path_.c_str(), O_PATH);  // which does not count as an open file
  disk_.SetHook([] { return false; });
  IgnoreError(files_.Remove(path_), "without leases, it does not sync");
  EXPECT_EQ(files_.Stat(fmt::format("/proc/self/fd/{}", observer))->bytes, kBytes);
  ::close(observer);
}

TEST(SyncNameIfPossible, AcceptsAFolderThatCannotBeSyncedButNoOtherError) {
  PosixFileSystem files;
  EXPECT_TRUE(SyncNameIfPossible(files, "/proc/self").ok());  // procfs cannot sync folders
  EXPECT_TRUE(absl::IsNotFound(SyncNameIfPossible(files, "/proc/missing/file")));
}

}  // namespace
}  // namespace sluice::env::durability_test
