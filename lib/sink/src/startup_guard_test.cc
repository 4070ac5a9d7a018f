// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <string>

#include "testing/writer_harness.h"

namespace sluice::sink::startup_guard_test {
namespace {

using testing::FailsWith;

class StartupGuardTest : public ::testing::Test, public testing::WriterHarness {
 protected:
  StartupGuardTest() {
    Record();
    options.set_startup_guard(true);
  }

  void WriteRefused(int count) {
    for (int i = 0; i < count; ++i) {
      creator->Fail(absl::StatusCode::kInvalidArgument, "no such location");
      ASSERT_EQ(Write("bad " + std::to_string(i)), Status());
    }
  }
};

TEST_F(StartupGuardTest, RefusedTasksReachTheHandlerAfterTheFirstCreate) {
  options.set_max_in_flight_tasks(1);  // held tasks do not count
  WriteRefused(kHeldTasksMax - 1);
  ASSERT_EQ(writer->Drain(), Status());
  EXPECT_TRUE(log->elements.empty());
  EXPECT_EQ(Metric("heldTasks"), kHeldTasksMax - 1);
  EXPECT_EQ(Metric("numRecordsSendErrors"), 0);

  ASSERT_TRUE(Write("good").ok() && Flush().ok());
  ASSERT_EQ(std::ssize(log->elements), kHeldTasksMax - 1);
  EXPECT_EQ(log->elements[7].task->http_request().body(), "bad 7");
  EXPECT_EQ(Metric("heldTasks"), 0);

  WriteRefused(2 * kHeldTasksMax);
  ASSERT_EQ(Flush(), Status());
  EXPECT_EQ(std::ssize(log->elements), 3 * kHeldTasksMax - 1);
}

TEST_F(StartupGuardTest, AFlushFailsWhileTasksAreHeld) {
  WriteRefused(1);
  EXPECT_TRUE(FailsWith(Flush(), "no such location"));
  EXPECT_FALSE(Write("good").ok());
  EXPECT_TRUE(log->elements.empty());
}

TEST_F(StartupGuardTest, TheJobFailsAtTheLimit) {
  WriteRefused(kHeldTasksMax);
  EXPECT_TRUE(FailsWith(Write("good"), "refused 100 task(s)"));
  EXPECT_EQ(sent(), 100U);
  EXPECT_TRUE(log->elements.empty());
}

TEST_F(StartupGuardTest, RefusalsThatOvertakeAValidTaskDoNotFailTheJob) {
  creator->Fail(absl::StatusCode::kUnavailable);
  ASSERT_EQ(Write("good, after a retry"), Status());
  WriteRefused(kHeldTasksMax - 1);
  ASSERT_EQ(writer->Poll(), Status());
  creator->Succeed();  // the retry, for which the next record waits
  WriteRefused(kHeldTasksMax);
  ASSERT_EQ(Flush(), Status());
  EXPECT_EQ(std::ssize(log->elements), 2 * kHeldTasksMax - 1);
}

TEST_F(StartupGuardTest, AnExistingTaskProvesTheConfigurationToo) {
  HashKeys();
  WriteRefused(1);
  creator->Fail(absl::StatusCode::kAlreadyExists);
  ASSERT_TRUE(Write("known").ok() && Flush().ok());
  EXPECT_EQ(log->elements.size(), 1U);
}

TEST_F(StartupGuardTest, ARecordThatCannotBeSerializedIsNotHeld) {
  mapper.serialize = [](const std::string&, auto&) -> StatusOr<bool> { return Internal("odd"); };
  ASSERT_TRUE(Write("a").ok() && Flush().ok());
  EXPECT_EQ(log->elements.size(), 1U);
}

}  // namespace
}  // namespace sluice::sink::startup_guard_test
