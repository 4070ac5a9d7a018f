// SPDX-License-Identifier: Apache-2.0
#include "sluice/sink/staged/retention.h"

#include <gmock/gmock.h>

#include <tuple>

#include "sluice/sink/staged/staged_committer.h"
#include "testing/staged_harness.h"

namespace sluice::sink {
namespace {

using absl::StatusCode;
using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;

struct Reader : QueueRetentionReader {
  std::variant<std::optional<Duration>, Failure> ReadTombstoneTtl(const QueueDestination&,
                                                                  Duration limit) override {
    EXPECT_EQ(limit, absl::Seconds(20));
    ++*reads;
    if (*failures == 0) return response;
    --*failures;
    return Failure(StatusCode::kNotFound, "");
  }
  Status Close() override {
    ++*closes;
    return {};
  }
  std::variant<std::optional<Duration>, Failure> response = std::optional<Duration>();
  int* reads = nullptr;
  int* closes = nullptr;
  int* failures = nullptr;  // how often to return NOT_FOUND before the response
};

class RetentionTest : public ::testing::Test {
 protected:
  Status Open(std::variant<std::optional<Duration>, Failure> response, StagedOptions staged = {},
              bool emulator = false) {
    RetentionReaderFactory reader = [&]() -> StatusOr<std::unique_ptr<QueueRetentionReader>> {
      auto made = std::make_unique<Reader>();
      made->response = response;
      made->reads = &reads_;
      made->closes = &reader_closes_;
      made->failures = &failures_;
      return made;
    };
    const auto creator = [&]() -> StatusOr<std::unique_ptr<TaskCreator>> {
      ++creators_;
      return std::make_unique<testing::FakeCreator>(calls_);
    };
    auto made =
        OpenStagedCommitter({.queue = testing::Queue(), .writer = writer_, .staged = staged},
                            emulator ? nullptr : reader, creator, Services(world_));
    return made.ok() ? (*made)->Close() : made.status();
  }

  testing::World world_{1500};
  testing::Calls calls_;
  int reads_ = 0;
  int reader_closes_ = 0;
  int failures_ = 0;
  WriterOptions writer_;
  int creators_ = 0;
};

TEST_F(RetentionTest, AShorterRetentionOrAFailedReadOpensNothing) {
  for (const ExpiredEnvelopePolicy policy :
       {ExpiredEnvelopePolicy::kFail, ExpiredEnvelopePolicy::kAssumeCommitted,
        ExpiredEnvelopePolicy::kCreateAnyway, ExpiredEnvelopePolicy::kDrop}) {
    const StagedOptions staged =
        *StagedOptions::Builder().set_expired_envelope_policy(policy).Build();
    const Status shorter = Open(absl::Minutes(59), staged);
    EXPECT_THAT(std::string(Message(shorter)), HasSubstr("tombstoneTtl is shorter"));
    const Status failed = Open(Failure(StatusCode::kPermissionDenied, "secret"), staged);
    EXPECT_EQ(failed.code(), StatusCode::kPermissionDenied);
    EXPECT_THAT(std::string(Message(failed)),
                AllOf(HasSubstr("PERMISSION_DENIED"), Not(HasSubstr("secret"))));
  }
  EXPECT_THAT(std::string(Message(Open(Failure(std::nullopt, "secret")))),
              HasSubstr("UNCLASSIFIED"));
  EXPECT_THAT(std::string(Message(Open(absl::Hours(1) - absl::Microseconds(1)))),
              HasSubstr("shorter"));
  EXPECT_EQ(reads_, 10);
  EXPECT_EQ(reader_closes_, 10);
  EXPECT_EQ(creators_, 0);
}

TEST_F(RetentionTest, NotFoundIsRetriedWithTheBudgetOfCreates) {
  failures_ = 2;
  EXPECT_EQ(Open(absl::Hours(1)), Status());
  EXPECT_EQ(reads_, 3);
  failures_ = 1000;
  const Status missing = Open(absl::Hours(1));
  EXPECT_EQ(missing.code(), StatusCode::kNotFound);
  EXPECT_THAT(std::string(Message(missing)), HasSubstr("the queue may not exist"));
  EXPECT_EQ(reads_, 6);
  writer_ = *WriterOptions::Builder().set_queue_wake_time(std::chrono::minutes(5)).Build();
  failures_ = 100;
  EXPECT_EQ(Open(absl::Hours(1)), Status());
  EXPECT_EQ(reads_, 107);
  EXPECT_EQ(reader_closes_, 3);
}

TEST_F(RetentionTest, ReadsTheRetentionOnceUnlessDisabled) {
  EXPECT_TRUE(Open(absl::Hours(1)).ok());
  EXPECT_EQ(std::tie(reads_, reader_closes_, creators_, calls_.closed), std::tuple(1, 1, 1, 1));
  EXPECT_TRUE(Open(std::optional<Duration>()).ok());  // absent: the published hour
  EXPECT_EQ(reads_, 2);
  const Failure failure(StatusCode::kUnavailable, "");
  EXPECT_TRUE(Open(failure, {}, true).ok());
  EXPECT_TRUE(
      Open(failure, *StagedOptions::Builder().set_verify_queue_retention(false).Build()).ok());
  EXPECT_EQ(reads_, 2);
  EXPECT_EQ(creators_, 4);
  EXPECT_EQ(calls_.closed, 4);
}

TEST_F(RetentionTest, AQueueThatStatesNoRetentionKeepsNamesForOnlyAnHour) {
  const StagedOptions staged =
      *StagedOptions::Builder().set_name_retention(std::chrono::minutes(61)).Build();
  EXPECT_EQ(Open(std::optional<Duration>(), staged).code(), StatusCode::kFailedPrecondition);
  EXPECT_EQ(Open(absl::Hours(1), staged).code(), StatusCode::kFailedPrecondition);
  EXPECT_EQ(Open(absl::Minutes(61), staged), Status());
}

}  // namespace
}  // namespace sluice::sink
