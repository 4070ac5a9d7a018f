// SPDX-License-Identifier: Apache-2.0
#include "env/posix/gradual_removal.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <string>

#include "env/posix/file_system.h"

namespace sluice::env::gradual_removal_test {
namespace {

constexpr off_t kFileBytes = 16 << 20;

class GradualRemovalTest : public ::testing::Test {
 protected:
  GradualRemovalTest() {
    std::ofstream(path_) << "x";
    std::filesystem::resize_file(path_, kFileBytes);
  }

  /// Removes the file and returns its remaining size.
  off_t Remove(const GradualRemoval& removal) const {
    const int observer = ::open(path_.c_str(), O_PATH);  // which does not count as an open file
    std::filesystem::remove(path_);
    PosixFileSystem files;
    EXPECT_TRUE(removal.Finish(files).ok());
    struct stat file{};
    EXPECT_EQ(::fstat(observer, &file), 0);
    ::close(observer);
    return file.st_size;
  }

  const std::string path_ = ::testing::TempDir() + "/removed" + std::to_string(::getpid());
};

TEST_F(GradualRemovalTest, AFileThatNobodyCanReadShrinksBeforeItIsFreed) {
  const int probe = ::open(path_.c_str(), O_WRONLY);
  const bool has_leases = ::fcntl(probe, F_SETLEASE, F_WRLCK) == 0;
  ::close(probe);
  EXPECT_EQ(Remove(GradualRemoval(path_)), has_leases ? 4 << 20 : kFileBytes);
}

TEST_F(GradualRemovalTest, AHardLinkKeepsItsContent) {
  const GradualRemoval removal(path_);
  std::filesystem::create_hard_link(path_, path_ + ".backup");
  EXPECT_EQ(Remove(removal), kFileBytes);
  std::filesystem::remove(path_ + ".backup");
}

TEST_F(GradualRemovalTest, AReaderKeepsItsContent) {
  const std::ifstream reader(path_);
  EXPECT_EQ(Remove(GradualRemoval(path_)), kFileBytes);
}

}  // namespace
}  // namespace sluice::env::gradual_removal_test
