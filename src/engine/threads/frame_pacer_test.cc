// SPDX-License-Identifier: Apache-2.0
#include "engine/threads/frame_pacer.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <cstddef>

namespace sluice::engine {
namespace {

using std::chrono::milliseconds;

/// Clients that send 20 commands each millisecond.
class PacedFrames {
 public:
  static constexpr std::size_t kMany = 10'000;

  explicit PacedFrames(milliseconds linger)
      : pacer_({.busy_interval = milliseconds(3),
                .linger = linger,
                .unawaited = milliseconds(20),
                .is_replicated = linger > milliseconds(0)}) {}

  void set_is_cpu_scarce(bool is_scarce) { pacer_.set_is_cpu_scarce(is_scarce); }

  /// The milliseconds until the next frame is closed, if the clients stop at `outstanding`.
  int Next(std::size_t outstanding, std::size_t command_bytes = 1) {
    pacer_.OnCommitted(now_);
    std::size_t sent = 0;
    int passed = 0;
    do {
      const std::size_t count = std::min<std::size_t>(20, outstanding - sent);
      sent += count;
      ++passed;
      Wait(milliseconds(1));
      pacer_.OnCommands(count, now_);
    } while (!pacer_.MayClose(sent * command_bytes, now_));
    pacer_.OnClosed(now_);
    return passed;
  }

  void BeginHeavyLoad() {
    EXPECT_EQ(Next(kMany), 1);  // which is busy
    EXPECT_EQ(Next(kMany), 2);  // which is full
  }

  void SendDuringCommit(std::size_t count) { pacer_.OnCommands(count, now_); }

  void Wait(milliseconds time) { now_ += time; }

 private:
  FramePacer pacer_;
  FramePacer::TimePoint now_;
};

TEST(FramePacer, FewCommandsNeverWait) {
  PacedFrames frames(milliseconds(25));
  for (int i = 0; i < 3; ++i) EXPECT_EQ(frames.Next(FramePacer::kBusyCommands - 1), 1);
}

TEST(FramePacer, BusyFramesKeepTheirInterval) {
  PacedFrames frames(milliseconds(25));
  EXPECT_EQ(frames.Next(10), 1);
  EXPECT_EQ(frames.Next(10), 3);
  EXPECT_EQ(frames.Next(1), 3);
  EXPECT_EQ(frames.Next(1), 1);
}

TEST(FramePacer, WithoutLingerAFullFrameIsClosed) {
  PacedFrames frames(milliseconds(0));
  frames.BeginHeavyLoad();
  EXPECT_EQ(frames.Next(PacedFrames::kMany), 2);
}

TEST(FramePacer, LingersUntilItsTimeOrSizeOrAPause) {
  PacedFrames frames(milliseconds(25));
  frames.BeginHeavyLoad();
  EXPECT_EQ(frames.Next(PacedFrames::kMany), 25);
  EXPECT_EQ(frames.Next(PacedFrames::kMany, 4096), 7);
  EXPECT_EQ(frames.Next(60), 5);
  EXPECT_EQ(frames.Next(1), 3);
  EXPECT_EQ(frames.Next(1), 1);
}

TEST(FramePacer, BacksOffFromClientsThatWaitForReplies) {
  PacedFrames frames(milliseconds(25));
  frames.BeginHeavyLoad();
  for (int i = 0; i <= FramePacer::kStallsMax; ++i) EXPECT_EQ(frames.Next(60), 5);
  EXPECT_EQ(frames.Next(60), 2);
  EXPECT_EQ(frames.Next(PacedFrames::kMany), 2);

  frames.Wait(FramePacer::kBackoff);
  frames.BeginHeavyLoad();
  EXPECT_EQ(frames.Next(PacedFrames::kMany), 25);
}

TEST(FramePacer, WaitsLongerForClientsThatGoOnWithoutReplies) {
  PacedFrames frames(milliseconds(25));
  frames.BeginHeavyLoad();
  for (const int expected : {5, 7, 11, 19, 25, 25, 25, 25}) {
    EXPECT_EQ(frames.Next(60), expected);
    frames.SendDuringCommit(FramePacer::kBusyCommands);
  }
  EXPECT_EQ(frames.Next(60), 25);
  EXPECT_EQ(frames.Next(60), 5);  // they did wait for the last one
}

TEST(FramePacer, AFewOtherCommandsDoNotHideAStall) {
  PacedFrames frames(milliseconds(25));
  frames.BeginHeavyLoad();
  for (int i = 0; i <= FramePacer::kStallsMax; ++i) {
    EXPECT_EQ(frames.Next(60), 5);
    frames.SendDuringCommit(FramePacer::kBusyCommands - 1);
  }
  EXPECT_EQ(frames.Next(60), 2);
}

TEST(FramePacer, SingleStallsAreForgotten) {
  PacedFrames frames(milliseconds(25));
  frames.BeginHeavyLoad();
  for (int i = 0; i < 2 * FramePacer::kStallsMax; ++i) {
    EXPECT_EQ(frames.Next(60), 5);
    EXPECT_EQ(frames.Next(PacedFrames::kMany), 25);
  }
}

TEST(FramePacer, WithCpuTimeToSpareOnlyReplicatedFramesWait) {
  PacedFrames local(milliseconds(0));
  local.set_is_cpu_scarce(false);
  for (int i = 0; i < 3; ++i) EXPECT_EQ(local.Next(10), 1);
  local.set_is_cpu_scarce(true);
  local.Next(10);
  EXPECT_EQ(local.Next(10), 3);

  PacedFrames replicated(milliseconds(25));
  replicated.set_is_cpu_scarce(false);
  replicated.Next(10);
  EXPECT_EQ(replicated.Next(10), 3);
}

TEST(FramePacer, AFrameThatNobodyAwaitsStaysOpenForALimitedTime) {
  FramePacer pacer({.unawaited = milliseconds(20)});
  const FramePacer::TimePoint start;
  pacer.OnChanged(false, start);
  pacer.OnChanged(false, start + milliseconds(19));
  EXPECT_FALSE(pacer.MayClose(1, start + milliseconds(19)));
  EXPECT_EQ(pacer.CommandsToWaitFor(), 1u);
  EXPECT_TRUE(pacer.MayClose(FramePacer::kFullBytes, start + milliseconds(19)));
  EXPECT_TRUE(pacer.MayClose(1, start + milliseconds(20)));

  pacer.OnClosed(start + milliseconds(20));
  pacer.OnChanged(false, start + milliseconds(21));
  EXPECT_FALSE(pacer.MayClose(1, start + milliseconds(22)));
  pacer.OnChanged(true, start + milliseconds(22));
  EXPECT_TRUE(pacer.MayClose(1, start + milliseconds(22)));
}

}  // namespace
}  // namespace sluice::engine
