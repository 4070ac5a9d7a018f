// SPDX-License-Identifier: Apache-2.0
#include "server/data_replacement.h"

#include <gtest/gtest.h>

#include <array>

#include "env/posix/file_system.h"
#include "store/scratch_dir.h"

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

}  // namespace
}  // namespace sluice::server
