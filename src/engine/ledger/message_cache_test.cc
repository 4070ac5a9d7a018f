// SPDX-License-Identifier: Apache-2.0
#include "engine/ledger/message_cache.h"

#include <gtest/gtest.h>

#include "base/testing/rounds.h"

namespace sluice::engine {
namespace {

core::MessageBatch OneMessage(core::MessageSequence sequence) {
  core::MessageWriter writer;
  writer.Begin("");
  writer.End("data");
  return {sequence, {}, writer.Take()};
}

TEST(MessageCache, KeepsNoKeysOfErasedMessages) {
  constexpr core::Incarnation kIdle = 1;
  constexpr core::Incarnation kBusy = 2;
  constexpr FrameNumber kFrames = Rounds(100'000);
  MessageCache cache(1 << 20);
  // The first message stays in the queue before all others.
  cache.Add(kIdle, OneMessage(1), 1);
  for (FrameNumber frame = 1; frame <= kFrames; ++frame) {
    cache.Add(kBusy, OneMessage(frame), frame);
    cache.OnApplied(frame);
    cache.EraseBefore(kBusy, frame + 1);
    cache.Trim();
    ASSERT_LT(cache.keys(), 2000U) << frame;
  }
  EXPECT_NE(cache.Find(kIdle, 1), nullptr);
  EXPECT_EQ(cache.Find(kBusy, kFrames), nullptr);
}

TEST(MessageCache, FindsTheOldestUnstoredMessageSinceATime) {
  MessageCache cache(1 << 20);
  for (FrameNumber frame = 1; frame <= 5; ++frame) {
    core::MessageBatch batch = OneMessage(frame);
    batch.publish_time = absl::FromUnixSeconds(static_cast<std::int64_t>(frame));
    cache.Add(1, batch, frame);
  }
  cache.OnApplied(2);
  EXPECT_EQ(cache.FirstUnstored(1, absl::FromUnixSeconds(1)), 3u);
  EXPECT_EQ(cache.FirstUnstored(1, absl::FromUnixSeconds(4)), 4u);
  EXPECT_EQ(cache.FirstUnstored(1, absl::FromUnixSeconds(6)), std::nullopt);
  cache.OnApplied(5);
  EXPECT_EQ(cache.FirstUnstored(1, absl::FromUnixSeconds(1)), std::nullopt);
}

}  // namespace
}  // namespace sluice::engine
