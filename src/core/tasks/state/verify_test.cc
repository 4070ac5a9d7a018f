// SPDX-License-Identifier: Apache-2.0
#include "core/tasks/state/verify.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "core/tasks/commands/queue_commands.h"
#include "core/tasks/commands/task_commands.h"
#include "core/tasks/state/queue_change.h"
#include "core/tasks/testing/machine_harness.h"

namespace sluice::core::verify_test {
namespace {

using ::testing::HasSubstr;

/// Changes a queue outside any QueueChange, which the rest of the code has no way to do.
class TaskInvariants : public ::testing::Test {
 protected:
  void SetUp() override {
    state_.now = testing::TestEpoch();
    ASSERT_TRUE(CreateQueue(state_, name_, {}, state_.now).ok());
    queue_ = &*QueueChange(state_, *state_.catalogue.Find(name_));
    ASSERT_EQ(Violation(), "");
  }

  void AddTask() {
    NewTask task;
    task.request.url = "http://h/";
    StatusOr<TaskPlan> plan = PlanTask(state_, *queue_, task, state_.now);
    ASSERT_TRUE(plan.ok()) << plan.status();
    AddPlanned(state_, *queue_, *std::move(plan), std::move(task.request), state_.now);
  }
  [[nodiscard]] std::string Violation() const { return std::string(Message(Verify(state_))); }

  const QueueName name_ = testing::TestQueue("q");
  testing::MapLedger ledger_;
  Effects effects_;
  MachineState state_{{}, ledger_, effects_};
  QueueRuntime* queue_ = nullptr;
};

TEST_F(TaskInvariants, CountersThatWereNotStoredAreFound) {
  AddTask();
  EXPECT_THAT(Violation(), HasSubstr("queues/q violates the invariant that the counters of a queue "
                                     "are stored"));
  Reconsider(state_, *queue_);
  EXPECT_EQ(Violation(), "");
}

TEST_F(TaskInvariants, ATimerThatWasNotSetIsFound) {
  ASSERT_TRUE(SetQueueState(state_, name_, QueueState::kPaused).ok());
  AddTask();
  Reconsider(state_, *queue_);
  queue_->queue.state = QueueState::kRunning;
  EXPECT_THAT(Violation(), HasSubstr("the timer of a queue is never late"));
  Reconsider(state_, *queue_);
  EXPECT_EQ(Violation(), "");
}

TEST_F(TaskInvariants, ATaskThatWasNotCountedIsFound) {
  AddTask();
  --QueueChange(state_, *queue_)->counters.task_count;
  EXPECT_THAT(Violation(), HasSubstr("match the task count"));
}

}  // namespace
}  // namespace sluice::core::verify_test
