// SPDX-License-Identifier: Apache-2.0
#include "server/backup/held_engine.h"

#include <gtest/gtest.h>

#include <atomic>
#include <future>
#include <utility>

#include "engine/testing/fake_engine.h"

namespace sluice::server::held_engine_test {
namespace {

class HeldEngineTest : public ::testing::Test {
 protected:
  Status Call(engine::Command command) {
    std::promise<Status> promise;
    std::future<Status> status = promise.get_future();
    held_.Submit(std::move(command), [promise = std::move(promise)](engine::Reply reply) mutable {
      promise.set_value(reply.status());
    });
    return status.get();
  }

  const QueueName queue_{{"p", "l"}, "q"};
  engine::testing::FakeEngine inner_;
  std::atomic<int> takeovers_ = 0;
  Status result_;
  HeldEngine held_{&inner_, [this] {
                     ++takeovers_;
                     return result_;
                   }};
};

TEST_F(HeldEngineTest, OnlyTheFirstChangeThatSucceedsTakesOver) {
  inner_.queues[queue_] = {};
  EXPECT_EQ(Call(engine::GetQueue{queue_}), Status());
  inner_.update_status = InvalidArgument("wrong");
  EXPECT_TRUE(absl::IsInvalidArgument(Call(engine::UpdateQueue{queue_, {}})));
  EXPECT_EQ(takeovers_, 0);
  for (int i = 0; i < 2; ++i) {
    EXPECT_EQ(Call(engine::PauseQueue{queue_}), Status());
    EXPECT_EQ(takeovers_, 1);
  }
}

TEST_F(HeldEngineTest, NoReplyConfirmsAChangeUntilTheTakeoverIsRecorded) {
  result_ = absl::PermissionDeniedError("refused");
  EXPECT_TRUE(absl::IsUnavailable(Call(engine::CreateQueue{queue_, {}})));
  inner_.refusal = AlreadyExists("the retry finds the queue");
  EXPECT_TRUE(absl::IsUnavailable(Call(engine::CreateQueue{queue_, {}})));
  result_ = Status();
  EXPECT_TRUE(absl::IsAlreadyExists(Call(engine::CreateQueue{queue_, {}})));
  EXPECT_EQ(takeovers_, 3);
}

}  // namespace
}  // namespace sluice::server::held_engine_test
