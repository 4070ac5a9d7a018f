// SPDX-License-Identifier: Apache-2.0
#include "engine/lane/outbox.h"

#include <gtest/gtest.h>

#include <vector>

namespace sluice::engine {
namespace {

class NoHost final : public LaneHost {
 public:
  void Commit(Frame /*frame*/) override { FAIL() << "the outbox writes nothing"; }
  void Read(ReadRequest /*request*/) override { FAIL() << "the outbox reads nothing"; }
  void StartAttempt(core::StartAttempt /*attempt*/) override { FAIL() << "there is no attempt"; }
  void StartPush(core::StartPush /*push*/) override { FAIL() << "there is no push"; }
};

class OutboxTest : public testing::Test {
 protected:
  /// Makes a change, for which later entries wait. Returns its frame.
  FrameNumber Change() {
    overlay_.Put("key", "value");
    return overlay_.open_frame();
  }
  void Add(int entry) {
    outbox_.AddAction([this, entry] { sent_.push_back(entry); });
  }

  Overlay overlay_;
  NoHost host_;
  Outbox outbox_{overlay_, host_};
  std::vector<int> sent_;
};

TEST_F(OutboxTest, EntriesLeaveWithTheFrameThatTheyDependOn) {
  Add(1);  // depends on nothing
  const FrameNumber first = Change();
  Add(2);
  Add(3);
  overlay_.CloseFrame();
  const FrameNumber second = Change();
  Add(4);

  outbox_.SendThrough(first - 1);
  EXPECT_EQ(sent_, std::vector<int>({1}));
  outbox_.SendThrough(first);
  EXPECT_EQ(sent_, std::vector<int>({1, 2, 3}));
  EXPECT_FALSE(outbox_.is_empty());
  outbox_.SendThrough(second);
  EXPECT_EQ(sent_, std::vector<int>({1, 2, 3, 4}));
  EXPECT_TRUE(outbox_.is_empty());
}

TEST_F(OutboxTest, AnEntryMayAddOthersWhileItLeaves) {
  const FrameNumber first = Change();
  outbox_.AddAction([this] {
    sent_.push_back(1);
    Add(3);
    overlay_.CloseFrame();
    Change();
    Add(4);
  });
  Add(2);
  outbox_.SendThrough(first);
  EXPECT_EQ(sent_, std::vector<int>({1, 2, 3})) << "the last one waits for the next frame";
}

TEST_F(OutboxTest, AReplyThatIsNotAwaitedStillWaitsForItsFrame) {
  const FrameNumber frame = Change();
  outbox_.AddReply([this](Reply) { sent_.push_back(1); }, Result(), /*is_awaited=*/false);
  EXPECT_FALSE(outbox_.is_open_frame_awaited());
  Add(2);
  EXPECT_TRUE(outbox_.is_open_frame_awaited());
  overlay_.CloseFrame();
  Change();
  EXPECT_FALSE(outbox_.is_open_frame_awaited());
  outbox_.SendThrough(frame - 1);
  EXPECT_TRUE(sent_.empty());
  outbox_.SendThrough(frame);
  EXPECT_EQ(sent_, std::vector<int>({1, 2}));
}

}  // namespace
}  // namespace sluice::engine
