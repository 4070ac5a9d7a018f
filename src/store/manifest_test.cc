// SPDX-License-Identifier: Apache-2.0
// RocksDB's manifest, which lists the tables, stays small because it is replaced. Checkpoints,
// checks for damage and crashes can all meet such a replacement.
#include <gtest/gtest.h>
#include <rocksdb/env.h>
#include <rocksdb/file_system.h>
#include <rocksdb/options.h>

#include <atomic>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <functional>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <system_error>
#include <thread>
#include <vector>

#include "store/compaction_space.h"
#include "store/rocksdb_options.h"
#include "store/testing/all_rows.h"
#include "store/testing/faulty_files_testing.h"
#include "store/testing/scratch_dir.h"

namespace sluice::store::manifest_test {
namespace {

/// Calls `on_step` before and after the file CURRENT is made to name another manifest.
class WatchedFiles final : public rocksdb::FileSystemWrapper {
 public:
  WatchedFiles() : FileSystemWrapper(rocksdb::FileSystem::Default()) {}

  const char* Name() const override { return "WatchedFiles"; }

  rocksdb::IOStatus RenameFile(const std::string& from, const std::string& to,
                               const rocksdb::IOOptions& options,
                               rocksdb::IODebugContext* dbg) override {
    const bool is_watched = on_step && to.ends_with("/CURRENT");
    if (is_watched) on_step();
    rocksdb::IOStatus status = target()->RenameFile(from, to, options, dbg);
    if (is_watched) on_step();
    return status;
  }

  std::function<void()> on_step;
};

class ManifestTest : public testing::Test {
 protected:
  /// The manifest names the first and the last key of each table, so a long key fills it quickly.
  void Write(int value) {
    ASSERT_TRUE(store_->Apply(PutOne(key_, std::to_string(value))).ok());
    ASSERT_TRUE(store_->Flush().ok());
  }
  std::string Manifest() const {
    std::string name;
    std::ifstream(path_ + "/CURRENT") >> name;
    return path_ + "/" + name;
  }
  static Rows RowsOf(const std::string& path) {
    return AllRows(*MustOpen({.path = path, .create_if_missing = false}));
  }

  const std::string key_ = std::string(70'000, 'k');
  const ScratchDir dir_;
  const std::string path_ = dir_.path() + "/store";
  const std::shared_ptr<WatchedFiles> files_ = std::make_shared<WatchedFiles>();
  const std::unique_ptr<rocksdb::Env> env_ = rocksdb::NewCompositeEnv(files_);
  const std::unique_ptr<Store> store_ = MustOpen({.path = path_, .env = env_.get()});
};

TEST_F(ManifestTest, ItsSizeDoesNotGrowWithTheNumberOfFlushes) {
  const std::string key(1000, 'k');
  const std::uint64_t limit = TunedOptions({}).max_manifest_file_size;
  ASSERT_LE(limit * 24 * 60, 500'000'000U) << "a backup each minute copies it too often";
  std::set<std::string> manifests;
  for (std::uint64_t bytes = 0; bytes < limit * 3 / 2; bytes += 2 * key.size()) {
    ASSERT_TRUE(store_->Apply(PutOne(key, "v")).ok());
    ASSERT_TRUE(store_->Flush().ok());
    std::error_code is_replaced;
    const std::uintmax_t size = std::filesystem::file_size(Manifest(), is_replaced);
    ASSERT_TRUE(is_replaced || size < limit + 20 * key.size()) << size;
    manifests.insert(Manifest());
  }
  EXPECT_GT(manifests.size(), 1U);
}

TEST_F(ManifestTest, ACheckpointKeepsTheManifestThatIsReplacedMeanwhile) {
  Write(0);
  const std::string copy = dir_.path() + "/copy";
  const Status status = store_->Checkpoint([&](std::span<const CheckpointFile> files) {
    const std::string before = Manifest();
    for (int i = 1; i < 50 && Manifest() == before; ++i) Write(i);
    EXPECT_NE(Manifest(), before);
    std::filesystem::create_directory(copy);
    for (const CheckpointFile& file : files) {
      const std::string to = copy + "/" + file.name;
      if (file.content.empty()) {
        std::filesystem::copy_file(file.path, to);
        std::filesystem::resize_file(to, file.bytes);
      } else {
        std::ofstream(to) << file.content;
      }
    }
    return Status();
  });
  ASSERT_TRUE(status.ok()) << status;
  EXPECT_TRUE(RowsOf(copy) == (Rows{{key_, "0"}}));
}

TEST_F(ManifestTest, AReplacementIsNotMistakenForDamage) {
  std::atomic<bool> is_done = false;
  std::set<std::string> manifests;
  std::jthread writer([&] {
    for (int i = 0; i < 40; ++i) {
      Write(i);
      manifests.insert(Manifest());
    }
    is_done = true;
  });
  while (!is_done) {
    const Status status =
        store_->VerifyFiles([](const std::string&, std::uint64_t) { return true; });
    ASSERT_TRUE(status.ok()) << status;
  }
  writer.join();
  EXPECT_GT(manifests.size(), 1U);
}

TEST_F(ManifestTest, ACrashDuringAReplacementLosesOnlyTheRunningFlush) {
  std::vector<std::string> crashes;
  files_->on_step = [&] {
    crashes.push_back(fmt::format("{}/crash{}", dir_.path(), crashes.size()));
    std::filesystem::copy(path_, crashes.back());
  };
  int value = 0;
  // The replacement comes before the first compaction, which would delete files during the copy.
  for (; value < 7 && crashes.empty(); ++value) Write(value);
  files_->on_step = nullptr;
  ASSERT_EQ(crashes.size(), 2U);
  EXPECT_TRUE(RowsOf(crashes[0]) == (Rows{{key_, std::to_string(value - 2)}}));
  EXPECT_TRUE(RowsOf(crashes[1]) == (Rows{{key_, std::to_string(value - 1)}}));
}

// RocksDB 7.8 asks for this deletion after it has failed to write a replacement.
TEST(ManifestDeletion, TheManifestThatCurrentNamesIsNeverDeleted) {
  const ScratchDir dir;
  rocksdb::Options options;
  const std::unique_ptr<rocksdb::Env> limited = LimitCompactionSpace({}, &options);
  const auto survives_deletion = [&](const std::string& name) {
    const std::string path = dir.path() + "/" + name;
    std::ofstream(path) << "content";
    EXPECT_TRUE(limited->DeleteFile(path).ok()) << name;
    return std::filesystem::exists(path) && std::filesystem::file_size(path) > 0;
  };
  EXPECT_TRUE(survives_deletion("MANIFEST-000005")) << "an unreadable CURRENT may name it";
  EXPECT_FALSE(survives_deletion("000005.sst"));

  std::ofstream(dir.path() + "/CURRENT") << "MANIFEST-000005\n";
  EXPECT_TRUE(survives_deletion("MANIFEST-000005"));
  EXPECT_FALSE(survives_deletion("MANIFEST-000009"));

  std::ofstream(dir.path() + "/CURRENT") << "MANIFEST-000009\n";
  EXPECT_FALSE(survives_deletion("MANIFEST-000005"));
  EXPECT_TRUE(survives_deletion("MANIFEST-000009"));
}

}  // namespace
}  // namespace sluice::store::manifest_test
