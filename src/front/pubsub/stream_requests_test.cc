// SPDX-License-Identifier: Apache-2.0
#include "front/pubsub/stream_requests.h"

#include <gmock/gmock.h>
#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include <string>
#include <variant>
#include <vector>

#include "front/pubsub/unless_missing.h"

namespace sluice::front::stream_requests_test {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::SizeIs;

using Request = google::pubsub::v1::StreamingPullRequest;

constexpr const char* kSub = "subscription: 'projects/p/subscriptions/sub' ";
const SubscriptionName kName{"p", "sub"};

Request ReadRequest(const std::string& text) {
  Request request;
  EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &request)) << text;
  return request;
}

void ExpectRefused(const Status& status, std::string_view text) {
  EXPECT_EQ(status.code(), absl::StatusCode::kInvalidArgument) << text;
  EXPECT_THAT(std::string(status.message()), HasSubstr(std::string(text)));
}

Status StartWith(const std::string& rest, const Compatibility& compatibility = {}) {
  return DecodeStreamStart(ReadRequest(kSub + rest), compatibility).status();
}

TEST(StreamRequests, TheFirstOneOpensTheStream) {
  const auto open = DecodeStreamStart(
      ReadRequest(std::string(kSub) + "stream_ack_deadline_seconds: 20 max_outstanding_messages: 5 "
                                      "max_outstanding_bytes: -1 client_id: 'me'"),
      {});
  ASSERT_TRUE(open.ok()) << open.status();
  EXPECT_EQ(open->name, kName);
  EXPECT_EQ(open->request.lease, absl::Seconds(20));
  EXPECT_EQ(open->request.outstanding_max, 5);
  EXPECT_EQ(open->request.outstanding_bytes, 0) << "no limit";
  EXPECT_EQ(open->request.client_id, "me");
}

TEST(StreamRequests, TheFirstOneHasALeaseWithinTheLimits) {
  EXPECT_TRUE(StartWith("stream_ack_deadline_seconds: 1").ok());
  EXPECT_TRUE(StartWith("stream_ack_deadline_seconds: 600").ok());
  ExpectRefused(StartWith(""), "stream_ack_deadline_seconds is 0; it must lie between 1 and 600");
  ExpectRefused(StartWith("stream_ack_deadline_seconds: -1"), "is -1");
  ExpectRefused(StartWith("stream_ack_deadline_seconds: 601"), "is 601");
}

TEST(StreamRequests, StrictModeRefusesALeaseBelowTenSeconds) {
  const Compatibility strict(/*is_strict=*/true);
  EXPECT_TRUE(StartWith("stream_ack_deadline_seconds: 10", strict).ok());
  Status refusal = StartWith("stream_ack_deadline_seconds: 9", strict);
  ExpectRefused(refusal, "stream_ack_deadline_seconds is 9; Google requires at least 10");
  EXPECT_EQ(TakeResource(&refusal), core::MessageResource(kName));
}

TEST(StreamRequests, AClientIdHasALimit) {
  const std::string rest = "stream_ack_deadline_seconds: 10 client_id: '";
  EXPECT_TRUE(StartWith(rest + std::string(1024, 'x') + "'").ok());
  ExpectRefused(StartWith(rest + std::string(1025, 'x') + "'"), "client_id has 1025 bytes");
}

TEST(StreamRequests, AMissingSubscriptionPrecedesErrorsOfOtherFields) {
  Status lease = StartWith("");
  EXPECT_EQ(TakeResource(&lease), core::MessageResource(kName));
  Status name = DecodeStreamStart(ReadRequest("subscription: 'x'"), {}).status();
  EXPECT_EQ(TakeResource(&name), std::nullopt);
}

TEST(StreamRequests, LaterOnesHaveNoFieldsOfTheFirst) {
  EXPECT_TRUE(
      CheckLaterRequest(ReadRequest("stream_ack_deadline_seconds: 1 client_id: 'me'")).ok());
  ExpectRefused(CheckLaterRequest(ReadRequest(kSub)), "subscription may stand in the first");
  ExpectRefused(CheckLaterRequest(ReadRequest("max_outstanding_messages: 1")),
                "max_outstanding_messages");
  ExpectRefused(CheckLaterRequest(ReadRequest("max_outstanding_bytes: 1")),
                "max_outstanding_bytes");
  ExpectRefused(CheckLaterRequest(ReadRequest("protocol_version: 1")), "protocol_version");
}

TEST(StreamRequests, ALaterLeaseOutOfRangeIsIgnored) {
  EXPECT_EQ(NewLeaseIn(ReadRequest("stream_ack_deadline_seconds: 10")), absl::Seconds(10));
  EXPECT_EQ(NewLeaseIn(ReadRequest("stream_ack_deadline_seconds: 9")), std::nullopt);
  EXPECT_EQ(NewLeaseIn(ReadRequest("")), std::nullopt);
}

TEST(StreamRequests, AcknowledgementsAndDeadlinesAreCommands) {
  const api::AckIdSealer ids(1);
  const std::string valid = ids.Seal({7, {1, 1}});
  std::vector<StreamAcks> acks;
  ASSERT_TRUE(DecodeStreamAcks(ReadRequest("ack_ids: ['" + valid +
                                           "', 'x'] modify_deadline_ack_ids: 'y' "
                                           "modify_deadline_seconds: 601"),
                               kName, ids, &acks)
                  .ok());
  ASSERT_THAT(acks, SizeIs(2));
  const auto& acknowledge = std::get<engine::Acknowledge>(acks[0].command);
  ASSERT_THAT(acknowledge.ids, SizeIs(2));
  EXPECT_EQ(acknowledge.ids[0].subscription, 7u);
  EXPECT_EQ(acknowledge.ids[1].subscription, 0u) << "the engine reports the invalid id";
  EXPECT_THAT(acks[0].of.ids, ElementsAre(valid, "x"));
  EXPECT_TRUE(acks[0].of.is_acknowledgement);
  EXPECT_THAT(std::get<engine::ModifyAckDeadlines>(acks[1].command).extensions,
              ElementsAre(absl::Seconds(600)));
  EXPECT_FALSE(acks[1].of.is_acknowledgement);
}

TEST(StreamRequests, AcknowledgementsBeforeAnInvalidDeadlineTakeEffect) {
  const api::AckIdSealer ids(1);
  std::vector<StreamAcks> acks;
  ExpectRefused(DecodeStreamAcks(ReadRequest("ack_ids: 'x' modify_deadline_ack_ids: 'y' "
                                             "modify_deadline_seconds: -1"),
                                 kName, ids, &acks),
                "-1 is below zero");
  EXPECT_THAT(acks, SizeIs(1));
  ExpectRefused(
      DecodeStreamAcks(ReadRequest("ack_ids: 'x' modify_deadline_seconds: 1"), kName, ids, &acks),
      "modify_deadline_seconds has 1 entries, modify_deadline_ack_ids 0");
  EXPECT_THAT(acks, SizeIs(1));
}

}  // namespace
}  // namespace sluice::front::stream_requests_test
