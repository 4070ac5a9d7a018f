// SPDX-License-Identifier: Apache-2.0
#include "server/data_replacement.h"

#include <gtest/gtest.h>

#include <array>

#include "env/posix/file_system.h"
#include "env/sim/power_cuts.h"
#include "store/testing/scratch_dir.h"

namespace sluice::server {
namespace {

constexpr std::array<std::string_view, 2> kReplacedNames = {"log", "store"};

// Each case is what a crash can leave behind. The folders of the log and the store are files here.
TEST(DataReplacement, IsCompletedFromEachStep) {
  using Locations = std::array<std::string, 4>;  // of the old log and store, then of the new ones
  const Locations steps[] = {{".", ".", "copy.verified", "copy.verified"},
                             {"old", ".", "copy.verified", "copy.verified"},
                             {"old", "old", "copy.verified", "copy.verified"},
                             {"old", "old", "copy.installing", "copy.installing"},
                             {"old", "old", ".", "copy.installing"}};
  env::PosixFileSystem files;
  for (const Locations& step : steps) {
    const store::ScratchDir scratch;
    const std::string& dir = scratch.path();
    for (std::size_t i = 0; i < step.size(); ++i) {
      const std::string folder = env::JoinPath(dir, step[i]);
      ASSERT_TRUE(files.CreateDirectory(folder).ok());
      ASSERT_TRUE(env::WriteFileAtomically(files, env::JoinPath(folder, kReplacedNames[i % 2]),
                                           i < 2 ? "old" : "new")
                      .ok());
    }
    ASSERT_TRUE(
        env::WriteFileAtomically(files, env::JoinPath(dir, step.back() + "/aside"), "old").ok());
    ASSERT_TRUE(FinishReplacement(files, dir, kReplacedNames).ok());

    // A copy that was never committed changes nothing.
    ASSERT_TRUE(
        env::WriteFileAtomically(files, *BeginReplacement(files, dir) + "/log", "torn").ok());
    ASSERT_TRUE(FinishReplacement(files, dir, kReplacedNames).ok());
    EXPECT_EQ(*files.List(dir), (std::vector<std::string>{"log", "old", "store"}));
    for (const std::string_view name : kReplacedNames) {
      EXPECT_EQ(*env::ReadFile(files, env::JoinPath(dir, name), 9), "new");
      EXPECT_EQ(*env::ReadFile(files, env::JoinPath(dir + "/old", name), 9), "old");
    }
  }
}

/// Gives `dir` a durable log and store, each with one file.
Status WriteData(env::FileSystem& disk, const std::string& dir, std::string_view content) {
  for (const std::string_view name : kReplacedNames) {
    const std::string folder = env::JoinPath(dir, name);
    SLUICE_RETURN_IF_ERROR(disk.CreateDirectory(folder));
    SLUICE_RETURN_IF_ERROR(env::WriteFileAtomically(disk, folder + "/file", content));
  }
  return disk.SyncDirectory(dir);
}

std::string DataIn(env::FileSystem& disk, const std::string& dir) {
  return env::ContentOf(disk, dir + "/log/file") + " " + env::ContentOf(disk, dir + "/store/file");
}

TEST(DataReplacement, APowerCutLeavesTheOldDataOrTheCopyAndNeverAMixture) {
  for (const std::string aside : {"aside", ""}) {
    env::ForEachPowerCut([&](env::SimFileSystem& disk, env::PowerCut& cut) {
      ASSERT_TRUE(disk.CreateDirectory("data").ok() && disk.SyncDirectory(".").ok());
      ASSERT_TRUE(WriteData(disk, "data", "old").ok());
      ASSERT_TRUE(WriteData(disk, *BeginReplacement(disk, "data"), "new").ok());
      bool is_committed = false;
      const bool is_finished = cut.During([&] {
        SLUICE_RETURN_IF_ERROR(CommitReplacement(disk, "data", aside));
        is_committed = true;
        return FinishReplacement(disk, "data", kReplacedNames);
      });
      if (!is_finished) {
        ASSERT_EQ(FinishReplacement(disk, "data", kReplacedNames), Status());  // the next start
      }
      if (!is_committed && DataIn(disk, "data") == "old old") return;
      EXPECT_EQ(DataIn(disk, "data"), "new new");
      std::vector<std::string> names = {"log", "store"};
      if (!aside.empty()) {
        names.insert(names.begin(), aside);
        EXPECT_EQ(DataIn(disk, "data/aside"), "old old");
      }
      EXPECT_EQ(*disk.List("data"), names);
    });
  }
}

}  // namespace
}  // namespace sluice::server
