// SPDX-License-Identifier: Apache-2.0
#include "net/read_gate.h"

#include <gtest/gtest.h>

#include <memory>

namespace sluice::net {
namespace {

class TestReader final : public ReadGate::Reader {
 public:
  explicit TestReader(ReadGate* gate) : gate_(gate) {}
  void OnReadAllowed() override { ++turns; }
  void OnReadTimeout() override {
    is_timed_out = true;
    gate_->Leave(this);
  }

  int turns = 0;
  bool is_timed_out = false;

 private:
  ReadGate* const gate_;
};

class ReadGateTest : public ::testing::Test {
 protected:
  ReadGateTest() { share_.Set(budget_.bytes_max()); }

  // Advances to the gate's next checks.
  void Check(int times = 1) {
    for (; times > 0 && gate_.IsSet(); --times) {
      loop_->timers().Clear(&gate_);
      gate_.OnTimer();
    }
  }

  const std::unique_ptr<EventLoop> loop_ = *EventLoop::Make();
  MemoryBudget budget_{1000};
  MemoryShare share_{&budget_};
  ReadGate gate_{loop_.get(), &budget_};
  TestReader first_{&gate_};
  TestReader second_{&gate_};
  TestReader third_{&gate_};
};

TEST_F(ReadGateTest, OneReadsAtATimeInTheOrderInWhichTheyCame) {
  EXPECT_TRUE(gate_.MayRead(&first_));
  EXPECT_FALSE(gate_.MayRead(&second_));
  EXPECT_FALSE(gate_.MayRead(&third_));
  EXPECT_FALSE(gate_.MayRead(&second_));
  EXPECT_TRUE(gate_.MayRead(&first_));
  gate_.Leave(&first_);
  Check();
  EXPECT_EQ(second_.turns, 1);
  EXPECT_EQ(third_.turns, 0);
  EXPECT_TRUE(gate_.MayRead(&second_));
}

TEST_F(ReadGateTest, AllResumeWhenMemoryIsAvailable) {
  EXPECT_TRUE(gate_.MayRead(&first_));
  EXPECT_FALSE(gate_.MayRead(&second_));
  EXPECT_FALSE(gate_.MayRead(&third_));
  share_.Set(0);
  Check();
  EXPECT_EQ(second_.turns, 1);
  EXPECT_EQ(third_.turns, 1);
  EXPECT_EQ(loop_->timers().next(), env::MonotonicTime::max()) << "nobody waits any more";
}

TEST_F(ReadGateTest, AnIdleReaderTimesOutWhileOthersWait) {
  EXPECT_TRUE(gate_.MayRead(&first_));
  Check(100);
  EXPECT_FALSE(first_.is_timed_out) << "nobody waits";
  EXPECT_FALSE(gate_.MayRead(&second_));
  Check(10);
  EXPECT_TRUE(gate_.MayRead(&first_)) << "something came in time";
  Check(20);
  EXPECT_FALSE(first_.is_timed_out);
  Check();
  EXPECT_TRUE(first_.is_timed_out);
  EXPECT_EQ(second_.turns, 1);
}

TEST_F(ReadGateTest, AReaderThatLeftIsNotResumed) {
  EXPECT_TRUE(gate_.MayRead(&first_));
  EXPECT_FALSE(gate_.MayRead(&second_));
  gate_.Leave(&second_);
  gate_.Leave(&first_);
  Check();
  EXPECT_EQ(second_.turns, 0);
}

}  // namespace
}  // namespace sluice::net
