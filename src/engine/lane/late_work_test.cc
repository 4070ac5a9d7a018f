// SPDX-License-Identifier: Apache-2.0
#include "engine/lane/late_work.h"

#include <gtest/gtest.h>

#include <chrono>
#include <initializer_list>
#include <optional>
#include <string_view>
#include <utility>

#include "engine/client_wait.h"

namespace sluice::engine::late_work_test {
namespace {

using enum absl::StatusCode;

/// Milliseconds since the call arrived.
struct Wait {
  int now = 0;
  std::optional<int> deadline = {};
  std::optional<int> left_at = {};
};

absl::StatusCode CodeAfter(const Wait& wait, Command command = CreateTask()) {
  const env::MonotonicTime since(std::chrono::hours(1));
  const auto at = [since](std::optional<int> ms) {
    return ms ? since + std::chrono::milliseconds(*ms) : ClientWait::kNever;
  };
  const ClientWait client{since, at(wait.deadline), at(wait.left_at)};
  command.client = &client;
  return CheckNotTooLate(command, at(wait.now)).code();
}

Command PublishWithKeys(std::initializer_list<std::string_view> keys) {
  core::MessageWriter writer;
  for (const std::string_view key : keys) {
    writer.Begin(key);
    writer.End("data");
  }
  return MessageCommand(Publish{{"p", "topic"}, writer.Take(), {}});
}

TEST(LateWork, ACallRunsWithinASecondOfItsArrivalEvenAfterItsDeadline) {
  EXPECT_EQ(CodeAfter({.now = 1000, .deadline = 10, .left_at = 10}), kOk);
  EXPECT_EQ(CodeAfter({.now = 1001, .deadline = 10, .left_at = 10}), kDeadlineExceeded);
}

TEST(LateWork, OnlyAClientThatStayedForASecondCountsAsGone) {
  EXPECT_EQ(CodeAfter({.now = 60'000}), kOk);
  EXPECT_EQ(CodeAfter({.now = 60'000, .left_at = 1000}), kOk);
  EXPECT_EQ(CodeAfter({.now = 60'000, .left_at = 1001}), kCancelled);
  EXPECT_EQ(CodeAfter({.now = 5000, .deadline = 20'000, .left_at = 2000}), kCancelled);
}

TEST(LateWork, ACallIsRefusedWithLessThanASecondAndATenthOfItsDeadlineLeft) {
  EXPECT_EQ(CodeAfter({.now = 59'000, .deadline = 60'000}), kOk);
  EXPECT_EQ(CodeAfter({.now = 59'001, .deadline = 60'000}), kResourceExhausted);
  EXPECT_EQ(CodeAfter({.now = 1800, .deadline = 2000}), kOk);
  EXPECT_EQ(CodeAfter({.now = 1801, .deadline = 2000}), kResourceExhausted);
  EXPECT_EQ(CodeAfter({.now = 2000, .deadline = 2000}), kDeadlineExceeded);
}

TEST(LateWork, OnlyNewWorkWithoutAnOrderingKeyIsLeftOut) {
  for (const Wait& late : {Wait{.now = 5000, .deadline = 2000}, Wait{.now = 5000, .left_at = 2000},
                           Wait{.now = 9500, .deadline = 10'000}}) {
    EXPECT_NE(CodeAfter(late, CreateTasks()), kOk);
    EXPECT_NE(CodeAfter(late, PublishWithKeys({"", ""})), kOk);
    EXPECT_EQ(CodeAfter(late, PublishWithKeys({"", "key"})), kOk);
    EXPECT_EQ(CodeAfter(late, MessageCommand(Acknowledge())), kOk);
    EXPECT_EQ(CodeAfter(late, CreateQueue()), kOk);
    EXPECT_EQ(CodeAfter(late, DeleteTask()), kOk);
  }
}

TEST(LateWork, ACommandWithoutAClientAlwaysRuns) {
  EXPECT_TRUE(CheckNotTooLate(CreateTask(), env::MonotonicTime(std::chrono::hours(1))).ok());
}

}  // namespace
}  // namespace sluice::engine::late_work_test
