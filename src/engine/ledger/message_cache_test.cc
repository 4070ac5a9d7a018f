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

}  // namespace
}  // namespace sluice::engine
