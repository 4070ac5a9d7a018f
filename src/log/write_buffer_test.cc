// SPDX-License-Identifier: Apache-2.0
// The log as a node of a cluster uses it: appends without Sync, and a seal from time to time.
#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <filesystem>
#include <string>
#include <thread>
#include <vector>

#include "env/posix/file_system.h"
#include "env/virtual_clock.h"
#include "log/log.h"
#include "log/testing/log_testing.h"

namespace sluice::log {
namespace {

class BufferedFrames : public testing::Test {
 protected:
  BufferedFrames() {
    options_.durability = Durability::kOs;
    options_.clock = &clock_;
  }

  static Replayed Add(Log& log, std::size_t number, std::size_t bytes) {
    const std::string payload = std::to_string(number) + std::string(bytes, 'p');
    return {log.Append(payload).value(), payload};
  }

  static void ExpectReadable(const Log& log, const Replayed& frame) {
    EXPECT_EQ(log.Read(frame.position, 0, frame.payload.size()).value(), frame.payload);
    EXPECT_EQ(log.Read(frame.position, 1, 2).value(), frame.payload.substr(1, 2));
  }

  env::VirtualClock clock_{FromMicros(0)};
  Options options_ = SmallOptions();
};

TEST_F(BufferedFrames, AreWrittenTogetherByASealOrAtOneMebibyte) {
  options_.segment_bytes_first = options_.segment_bytes = 2u << 20;
  options_.reserve_segments = 0;
  const auto fs = MakeDisk(1);
  const Opened opened = OpenLog(*fs, kBeginning, options_);
  int writes = 0;
  fs->SetHook([&](env::SimOperation operation, const std::string&) {
    if (operation == env::SimOperation::kWrite) ++writes;
  });
  std::vector<Replayed> frames(20);
  for (std::size_t i = 0; i < frames.size(); ++i) {
    frames[i] = Add(*opened.log, i, 60'000);
    EXPECT_EQ(writes, i < 18 ? 0 : 1);
  }
  for (const Replayed& frame : frames) ExpectReadable(*opened.log, frame);
  ASSERT_TRUE(opened.log->Seal().ok());
  EXPECT_EQ(writes, 3) << "the rest, then the seal";
}

TEST_F(BufferedFrames, ACrashLeavesAPrefixWithAllThatWereSealed) {
  for (std::uint64_t seed = 0; seed < 100; ++seed) {
    const auto fs = MakeDisk(seed);
    Opened opened = OpenLog(*fs, kBeginning, options_);
    std::vector<Replayed> frames(7);
    for (std::size_t i = 0; i < frames.size(); ++i) {
      frames[i] = Add(*opened.log, i, 300 + 17 * seed);
      ASSERT_TRUE(i != 2 || opened.log->Seal().ok());
    }
    fs->StopAfter(1 + seed % 5);
    const std::size_t sealed = opened.log->Seal().ok() ? frames.size() : 3;
    fs->Crash();

    opened = OpenLog(*fs, kBeginning, options_);
    ASSERT_TRUE(opened.status.ok()) << "seed " << seed << " " << opened.status;
    ASSERT_GE(opened.replayed.size(), sealed) << "seed " << seed;
    frames.resize(opened.replayed.size());
    ASSERT_EQ(opened.replayed, frames) << "seed " << seed;
  }
}

TEST_F(BufferedFrames, AReaderFindsThemWhileTheyMoveToARealFile) {
  std::string root = (std::filesystem::temp_directory_path() / "sluice-log-XXXXXX").string();
  ASSERT_NE(::mkdtemp(root.data()), nullptr);
  env::PosixFileSystem fs;
  options_.segment_bytes = 64u << 10;
  const Opened opened = OpenLog(fs, kBeginning, options_, root);
  std::vector<Replayed> frames(200);
  std::atomic<std::size_t> added = 0;
  std::thread reader([&] {
    for (std::size_t count = 0; count < frames.size(); std::this_thread::yield()) {
      count = added;
      for (std::size_t back = 1; back <= std::min<std::size_t>(count, 8); ++back) {
        ExpectReadable(*opened.log, frames[count - back]);
      }
    }
  });
  for (std::size_t i = 0; i < frames.size(); ++i) {
    frames[i] = Add(*opened.log, i, 900);
    ++added;
    EXPECT_TRUE(i % 5 != 0 || opened.log->Seal().ok());
  }
  reader.join();
  std::filesystem::remove_all(root);
}

}  // namespace
}  // namespace sluice::log
