// SPDX-License-Identifier: Apache-2.0
#include "sluice/sink/task_writer.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <stdexcept>

#include "sluice/sink/app_engine_target.h"
#include "sluice/sink/cloud_tasks_sink.h"
#include "sluice/sink/http_target.h"
#include "testing/writer_harness.h"

namespace sluice::sink::task_writer_test {
namespace {

using ::testing::HasSubstr;

template <typename Record>
constexpr bool kWrites =
    requires(TaskWriter<std::string> writer, Record record) { writer.Write(record); };
static_assert(kWrites<std::string> && !kWrites<int>);

std::string Body(const std::string& record) {
  if (record == "bad body") throw std::runtime_error(record);
  return "<" + record + ">";
}

class TaskWriterTest : public ::testing::Test {
 protected:
  StatusOr<TaskWriter<std::string>> Open(
      DeliveryGuarantee guarantee = DeliveryGuarantee::kAtLeastOnce) {
    const auto target =
        HttpTarget::To("https://shop.example")
            .WithBody(Body)
            .WithHeaders([](const std::string& record) {
              return record == "bad header" ? throw std::runtime_error(record) : Headers();
            });
    SinkClient client;
    client.make_creator = [this]() -> StatusOr<std::unique_ptr<TaskCreator>> {
      return std::make_unique<testing::ScriptedCreator>(script_);
    };
    client.keeps_order = [this](const QueueDestination& /*queue*/) { return is_ordered_; };
    return builder_.queue(testing::QueueNamed("q"))
        .serializer(target)
        .delivery_guarantee(guarantee)
        .Build()
        ->Open(client);
  }

  std::shared_ptr<testing::CreatorScript> script_ = std::make_shared<testing::CreatorScript>();
  CloudTasksSink<std::string>::Builder builder_;
  bool is_ordered_ = false;
};

TEST_F(TaskWriterTest, CloseWaitsForARetry) {
  script_->Fail(absl::StatusCode::kUnavailable);
  auto writer = Open().value();
  EXPECT_TRUE(writer.Write("a").ok());
  EXPECT_TRUE(writer.Close().ok());
  ASSERT_EQ(script_->requests.size(), 2u);
  EXPECT_EQ(script_->requests[1].task().http_request().body(), "<a>");
  EXPECT_FALSE(writer.Write("late").ok());
  EXPECT_TRUE(writer.Close().ok());
}

TEST_F(TaskWriterTest, InAnOrderedQueueWriteSendsItsTaskAfterTheRetryOfThePreviousOne) {
  is_ordered_ = true;
  script_->Fail(absl::StatusCode::kUnavailable);
  auto writer = Open().value();
  EXPECT_TRUE(writer.Write("a").ok() && writer.Write("b").ok());
  ASSERT_EQ(script_->requests.size(), 3u);
  EXPECT_EQ(script_->requests[1].task().http_request().body(), "<a>");
  EXPECT_EQ(script_->requests[2].task().http_request().body(), "<b>");
}

TEST_F(TaskWriterTest, TheNextWriteAndCloseBothReturnARefusal) {
  for (const bool writes_again : {false, true}) {
    script_->Fail(absl::StatusCode::kPermissionDenied);
    auto writer = Open().value();
    EXPECT_TRUE(writer.Write("a").ok());
    EXPECT_FALSE(writes_again && writer.Write("b").ok());
    EXPECT_THAT(writer.Close().ToString(), HasSubstr("scripted"));
  }
}

TEST_F(TaskWriterTest, AnExceptionFailsItsRecordAndClose) {
  auto writer = Open().value();
  for (const std::string bad : {"bad body", "bad header"})
    EXPECT_THAT(writer.Write(bad).ToString(), ::testing::ContainsRegex("serialized.*" + bad));
  EXPECT_TRUE(writer.Write("good").ok());
  EXPECT_THAT(writer.Close().ToString(), HasSubstr("bad body"));
  EXPECT_EQ(script_->requests.size(), 1u);

  testing::Task task;
  EXPECT_FALSE(
      AppEngineTarget::To("/").WithBody(Body).Build().value()->Serialize("bad body", task).ok());
}

TEST_F(TaskWriterTest, AHandlerThatThrowsFailsTheWriter) {
  struct Throwing final : FailedTaskHandler {
    Status Handle(const FailedTask& /*failed*/) override { throw std::runtime_error("no disk"); }
  };
  builder_.failed_task_handler([] { return std::make_unique<Throwing>(); });
  is_ordered_ = true;
  auto writer = Open().value();
  EXPECT_TRUE(writer.Write("a").ok() && writer.Flush().ok());  // satisfies the startup guard
  script_->Fail(absl::StatusCode::kInvalidArgument);
  EXPECT_TRUE(writer.Write("refused").ok());
  EXPECT_THAT(writer.Write("b").ToString(), HasSubstr("no disk"));
  EXPECT_THAT(writer.Close().ToString(), HasSubstr("no disk"));
}

TEST_F(TaskWriterTest, ExactlyOnceIsRefusedWithTheNameOfItsExample) {
  EXPECT_THAT(Open(DeliveryGuarantee::kExactlyOnce).status().ToString(),
              HasSubstr("send_orders_once.cc"));
}

TEST_F(TaskWriterTest, TheDestructorWaitsForARetry) {
  script_->Fail(absl::StatusCode::kUnavailable);
  ::testing::internal::CaptureStderr();
  EXPECT_TRUE(Open().value().Write("a").ok());
  EXPECT_EQ(::testing::internal::GetCapturedStderr(), "");
  EXPECT_EQ(script_->requests.size(), 2u);
  EXPECT_EQ(script_->closed, 1);
}

TEST_F(TaskWriterTest, TheDestructorWarnsOfAFailureUnlessCloseHasReturnedIt) {
  for (const bool closes : {false, true}) {
    script_->Fail(absl::StatusCode::kPermissionDenied);
    ::testing::internal::CaptureStderr();
    {
      auto writer = Open().value();
      EXPECT_TRUE(writer.Write("a").ok());
      EXPECT_FALSE(closes && writer.Close().ok());
    }
    EXPECT_THAT(::testing::internal::GetCapturedStderr(),
                ::testing::MatchesRegex(closes ? "" : ".* may be lost: .*scripted.*"));
  }
}

}  // namespace
}  // namespace sluice::sink::task_writer_test
