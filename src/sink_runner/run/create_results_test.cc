// SPDX-License-Identifier: Apache-2.0
#include "sink_runner/run/create_results.h"

#include <gtest/gtest.h>

namespace sluice::sink_runner {
namespace {

using absl::StatusCode;

/// Fails all calls.
class RefusingCreator : public sink::TaskCreator {
 public:
  StatusOr<std::unique_ptr<sink::PendingCreate>> Create(
      const google::cloud::tasks::v2::CreateTaskRequest& /*request*/,
      std::optional<env::MonotonicTime> /*deadline*/, sink::CreateDone done) override {
    done(sink::Failure(StatusCode::kInvalidArgument, "no"));
    return nullptr;
  }
  Status Close() override { return {}; }
};

class CreateResultsTest : public testing::Test {
 protected:
  void Fail(const std::string& task, StatusCode code) {
    results_->Add(task, sink::Failure(code, "why"));
  }

  sink::Counter created_;
  std::shared_ptr<CreateResults> results_ = std::make_shared<CreateResults>(&created_);
};

TEST_F(CreateResultsTest, PermanentErrorsTakePrecedence) {
  EXPECT_EQ(results_->last_refusal(), "");
  results_->Add("a", std::nullopt);
  Fail("b", StatusCode::kUnavailable);
  Fail("c", StatusCode::kNotFound);
  EXPECT_EQ(results_->last_refusal(), "c: NOT_FOUND why");
  Fail("d", StatusCode::kPermissionDenied);
  for (const StatusCode code : {StatusCode::kCancelled, StatusCode::kUnavailable,
                                StatusCode::kNotFound, StatusCode::kAlreadyExists}) {
    Fail("e", code);
  }
  EXPECT_EQ(results_->last_refusal(), "d: PERMISSION_DENIED why");
  Fail("f", StatusCode::kInvalidArgument);
  EXPECT_EQ(results_->last_refusal(), "f: INVALID_ARGUMENT why");
  EXPECT_EQ(created_.value(), 1);
}

TEST_F(CreateResultsTest, ErrorsNameTheTaskWhetherItIsEncodedOrNot) {
  const sink::TaskCreatorFactory make = []() -> StatusOr<std::unique_ptr<sink::TaskCreator>> {
    return std::make_unique<RefusingCreator>();
  };
  const std::unique_ptr<sink::TaskCreator> creator = *RecordResults(make, results_)();
  google::cloud::tasks::v2::CreateTaskRequest request;
  request.mutable_task()->set_name("one");
  request.mutable_task()->mutable_http_request()->set_url("http://h/");
  ASSERT_TRUE(creator->Create(request, std::nullopt, [](const sink::CreateOutcome&) {}).ok());
  EXPECT_EQ(results_->last_refusal(), "one: INVALID_ARGUMENT no");
  request.mutable_task()->set_name("two");
  ASSERT_TRUE(creator
                  ->CreateEncoded("queue", request.task().SerializeAsString(), std::nullopt,
                                  [](const sink::CreateOutcome&) {})
                  .ok());
  EXPECT_EQ(results_->last_refusal(), "two: INVALID_ARGUMENT no");
}

}  // namespace
}  // namespace sluice::sink_runner
