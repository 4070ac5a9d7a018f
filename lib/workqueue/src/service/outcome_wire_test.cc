// SPDX-License-Identifier: Apache-2.0
#include "service/outcome_wire.h"

#include <gmock/gmock.h>
#include <google/rpc/error_details.pb.h>
#include <google/rpc/status.pb.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <limits>

namespace sluice::workqueue::outcome_wire_test {
namespace {

using absl::StatusCode;
using testing::HasSubstr;

const Time kNow = absl::FromUnixSeconds(1'800'000'000);

/// What a dispatcher understands when a worker responds with this outcome.
Outcome RoundTrip(const Outcome& outcome) {
  const WorkerReply reply = ToReply(outcome, kNow);
  return ToOutcome(reply.status, reply.response.SerializeAsString(), kNow);
}

Outcome DecodedOutcome(const wire::ProcessResponse& response) {
  return ToOutcome({}, response.SerializeAsString(), kNow);
}

TEST(OutcomeWire, FailuresKeepTheirKindAndReason) {
  EXPECT_EQ(RoundTrip(Outcome::Failed("broken")).kind, Outcome::Kind::kFailed);
  EXPECT_EQ(RoundTrip(Outcome::Failed("broken")).reason, "INTERNAL: broken");
  EXPECT_EQ(RoundTrip(Outcome::Dropped("bad key")).kind, Outcome::Kind::kDropped);
  EXPECT_EQ(RoundTrip(Outcome::Dropped("bad key")).reason, "bad key");
  EXPECT_EQ(RoundTrip(Outcome::DeadLetter("look")).kind, Outcome::Kind::kDeadLetter);
  EXPECT_EQ(RoundTrip(Outcome::DeadLetter("look")).reason, "look");
}

TEST(OutcomeWire, OnlyUnavailableIsAFailureOfTheInfrastructure) {
  Outcome outcome = Outcome::Failed("no network");
  EXPECT_FALSE(RoundTrip(outcome).is_infrastructure);
  outcome.is_infrastructure = true;
  EXPECT_EQ(ToReply(outcome, kNow).status.code, StatusCode::kUnavailable);
  EXPECT_TRUE(RoundTrip(outcome).is_infrastructure);
}

TEST(OutcomeWire, DeadLetterIsDroppedByDispatchersThatDoNotKnowIt) {
  google::rpc::Status status;
  ASSERT_TRUE(status.ParseFromString(ToReply(Outcome::DeadLetter("look"), kNow).status.details));
  ASSERT_EQ(status.details_size(), 2);
  EXPECT_EQ(status.details(0).type_url(),
            "type.googleapis.com/chainguard.workqueue.NoRetryDetails");
  google::rpc::ErrorInfo info;
  ASSERT_TRUE(status.details(1).UnpackTo(&info));
  EXPECT_EQ(info.reason(), "DEAD_LETTER");
  EXPECT_EQ(info.domain(), "workqueue.driftlessaf.chainguard.dev");
}

TEST(OutcomeWire, ErrorInfoOfOthersIsAnOrdinaryFailure) {
  google::rpc::Status status;
  google::rpc::ErrorInfo info;
  info.set_reason("DEAD_LETTER");
  info.set_domain("example.com");
  status.add_details()->PackFrom(info);
  const net::GrpcStatus reply{StatusCode::kInternal, "x", status.SerializeAsString()};
  EXPECT_EQ(ToOutcome(reply, "", kNow).kind, Outcome::Kind::kFailed);
  EXPECT_EQ(ToOutcome({StatusCode::kInternal, "x", "\xff"}, "", kNow).kind, Outcome::Kind::kFailed);
}

TEST(OutcomeWire, TextThatIsNotUtf8CanBeRead) {
  const Outcome outcome = RoundTrip(Outcome::Dropped(std::string("\xff") + std::string(5000, 'x')));
  EXPECT_EQ(outcome.kind, Outcome::Kind::kDropped);
  EXPECT_THAT(outcome.reason, HasSubstr("\\xffxxx"));
  EXPECT_LT(outcome.reason.size(), 1100u);
}

TEST(OutcomeWire, LaterHasWholeSecondsAndTheFloor) {
  Outcome later = Outcome::Later(absl::Milliseconds(1500));
  EXPECT_EQ(RoundTrip(later).delay, absl::Seconds(2));
  EXPECT_FALSE(RoundTrip(later).is_floor);
  later.is_floor = true;
  later.delay = absl::ZeroDuration();
  EXPECT_EQ(RoundTrip(later).kind, Outcome::Kind::kLater);
  EXPECT_TRUE(RoundTrip(later).is_floor);
}

TEST(OutcomeWire, NextKeysHaveTheirPrioritiesAndDelays) {
  Outcome done = Outcome::Done();
  done.next_keys = {{"a", {.priority = 7}}, {"b", {.not_before = kNow + absl::Seconds(60)}}};
  const Outcome outcome = RoundTrip(done);
  ASSERT_EQ(outcome.next_keys.size(), 2u);
  EXPECT_EQ(outcome.next_keys[0].key, "a");
  EXPECT_EQ(outcome.next_keys[0].options.priority, 7);
  EXPECT_FALSE(outcome.next_keys[0].options.not_before);
  EXPECT_EQ(outcome.next_keys[1].options.not_before, kNow + absl::Seconds(60));
}

TEST(OutcomeWire, FloorOfANextKeyIsRefused) {
  Outcome done = Outcome::Done();
  done.next_keys = {{"a", {.not_before = kNow, .is_floor = true}}};
  EXPECT_EQ(RoundTrip(done).kind, Outcome::Kind::kFailed);
}

TEST(OutcomeWire, LaterWinsOverNextKeys) {
  wire::ProcessResponse response;
  response.set_requeue_after_seconds(10);
  response.add_queue_keys()->set_key("a");
  EXPECT_EQ(DecodedOutcome(response).kind, Outcome::Kind::kLater);
  EXPECT_TRUE(DecodedOutcome(response).next_keys.empty());
  response.set_requeue_after_seconds(-10);
  EXPECT_EQ(DecodedOutcome(response).kind, Outcome::Kind::kDone);
  EXPECT_EQ(DecodedOutcome(response).next_keys.size(), 1u);
}

TEST(OutcomeWire, LargeDelaysAreBounded) {
  constexpr std::int64_t kMax = std::numeric_limits<std::int64_t>::max();
  wire::ProcessResponse response;
  response.set_requeue_after_seconds(kMax);
  EXPECT_LT(kNow + DecodedOutcome(response).delay,
            absl::FromUnixSeconds(253'402'300'800));  // year 10000
  EXPECT_LT(*ToEnqueueOptions(0, kMax, kNow).not_before, absl::FromUnixSeconds(253'402'300'800));
  EXPECT_FALSE(ToEnqueueOptions(0, 0, kNow).not_before);
  EXPECT_FALSE(ToEnqueueOptions(0, -5, kNow).not_before);
}

TEST(OutcomeWire, ResponseThatCannotBeReadIsAFailure) {
  EXPECT_EQ(ToOutcome({}, "\xff\xff", kNow).kind, Outcome::Kind::kFailed);
}

}  // namespace
}  // namespace sluice::workqueue::outcome_wire_test
