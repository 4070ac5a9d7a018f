// SPDX-License-Identifier: Apache-2.0
#include "api/pubsub/message_codec.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "api/pubsub/received_wire.h"

// Limits of a publish, and the conversion of messages.

namespace sluice::api {
namespace {

using ::testing::HasSubstr;
using ::testing::Pair;
using ::testing::UnorderedElementsAre;

using Messages = google::protobuf::RepeatedPtrField<pubsub::PubsubMessage>;

pubsub::PubsubMessage MessageOf(std::string data) {
  pubsub::PubsubMessage message;
  message.set_data(std::move(data));
  return message;
}

Messages Of(std::vector<pubsub::PubsubMessage> messages) {
  return {messages.begin(), messages.end()};
}

pubsub::PubsubMessage WithAttribute(std::string key, std::string value) {
  pubsub::PubsubMessage message;
  (*message.mutable_attributes())[std::move(key)] = std::move(value);
  return message;
}

void ExpectMessagesRefused(const Messages& messages, std::string_view text) {
  const Status status = CheckMessages(messages);
  EXPECT_EQ(status.code(), absl::StatusCode::kInvalidArgument) << text;
  EXPECT_THAT(std::string(status.message()), HasSubstr(std::string(text)));
}

TEST(CheckMessages, RequiresOneToAThousandMessages) {
  ExpectMessagesRefused({}, "messages: 0 of them");
  EXPECT_TRUE(CheckMessages(Of(std::vector(1, MessageOf("x")))).ok());
  EXPECT_TRUE(CheckMessages(Of(std::vector(1000, MessageOf("x")))).ok());
  ExpectMessagesRefused(Of(std::vector(1001, MessageOf("x"))), "messages: 1001 of them");
}

TEST(CheckMessages, RequiresDataOrAttributes) {
  EXPECT_TRUE(CheckMessages(Of({WithAttribute("k", "")})).ok());
  ExpectMessagesRefused(Of({MessageOf("x"), {}}), "messages[1] has neither data nor attributes");
  pubsub::PubsubMessage only_key;
  only_key.set_ordering_key("k");
  ExpectMessagesRefused(Of({only_key}), "messages[0]");
}

TEST(CheckMessages, LimitsAttributes) {
  pubsub::PubsubMessage many;
  for (int i = 0; i < 100; ++i) (*many.mutable_attributes())[fmt::format("k{}", i)] = "v";
  EXPECT_TRUE(CheckMessages(Of({many})).ok());
  (*many.mutable_attributes())["one more"] = "v";
  ExpectMessagesRefused(Of({many}), "messages[0].attributes: 101 attributes; the limit is 100");

  EXPECT_TRUE(CheckMessages(Of({WithAttribute(std::string(256, 'k'), "v")})).ok());
  ExpectMessagesRefused(Of({WithAttribute(std::string(257, 'k'), "v")}), "a key of 257 bytes");
  ExpectMessagesRefused(Of({WithAttribute("", "v")}), "a key of 0 bytes");
  EXPECT_TRUE(CheckMessages(Of({WithAttribute("k", std::string(1024, 'v'))})).ok());
  ExpectMessagesRefused(Of({WithAttribute("k", std::string(1025, 'v'))}), "has 1025 bytes");
}

TEST(CheckMessages, ReservesThePrefixOfClientLibraries) {
  ExpectMessagesRefused(Of({WithAttribute("goog", "v")}), "\"goog\"");
  ExpectMessagesRefused(Of({WithAttribute("googbadattr", "v")}), "\"googbadattr\"");
  ExpectMessagesRefused(Of({WithAttribute("googclient", "v")}), "\"googclient\"");
  EXPECT_TRUE(CheckMessages(Of({WithAttribute("googclient_traceparent", "v")})).ok());
  EXPECT_TRUE(CheckMessages(Of({WithAttribute("GOOG", "v")})).ok());
  EXPECT_TRUE(CheckMessages(Of({WithAttribute("agoog", "v")})).ok());
}

TEST(CheckMessages, LimitsOrderingKeys) {
  pubsub::PubsubMessage message = MessageOf("x");
  message.set_ordering_key(std::string(1024, 'k'));
  EXPECT_TRUE(CheckMessages(Of({message})).ok());
  message.set_ordering_key(std::string(1025, 'k'));
  ExpectMessagesRefused(Of({message}),
                        "messages[0].ordering_key has 1025 bytes; the limit is 1024");
}

TEST(CheckMessages, LimitsTheBytesOfACall) {
  const pubsub::PubsubMessage half = MessageOf(std::string(kPublishBytesDefault / 2 - 5, 'x'));
  ASSERT_EQ(2 * half.ByteSizeLong(), kPublishBytesDefault);
  EXPECT_TRUE(CheckMessages(Of({half, half})).ok());
  EXPECT_TRUE(CheckMessages(Of({half}), half.ByteSizeLong()).ok());
  EXPECT_TRUE(absl::IsInvalidArgument(CheckMessages(Of({half}), half.ByteSizeLong() - 1)));
  const pubsub::PubsubMessage more = MessageOf(half.data() + 'x');
  ExpectMessagesRefused(Of({half, more}), "10485761 bytes in all; the limit is 10485760");
}

// --- Conversion ---

core::DeliveredMessage DeliveredOf(std::shared_ptr<const core::MessagePayload> payload,
                                   std::size_t index) {
  return {{.first = 41,
           .publish_time = absl::FromUnixMicros(1'700'000'000'123'456),
           .payload = std::move(payload)},
          {.sequence = 41 + index, .generation = 9},
          3,
          41 + index};
}

TEST(StoredMessages, RoundTrip) {
  pubsub::PubsubMessage full = MessageOf(std::string("da\0ta", 5));
  full.set_ordering_key("key");
  full.set_message_id("of the client");
  full.mutable_publish_time()->set_seconds(1);
  (*full.mutable_attributes())["a"] = "1";
  (*full.mutable_attributes())["b"] = "";
  const auto stored = StoredMessages(Of({MessageOf("first"), full}), {}, {});
  ASSERT_EQ(stored->count(), 2u);
  pubsub::PubsubMessage out;
  EncodeMessage(DeliveredOf(stored, 1), &out);
  EXPECT_EQ(out.data(), full.data());
  EXPECT_EQ(out.ordering_key(), "key");
  EXPECT_EQ(out.message_id(), "42") << "the id is set by the server";
  EXPECT_EQ(out.publish_time().seconds(), 1'700'000'000);
  EXPECT_EQ(out.publish_time().nanos(), 123'456'000);
  EXPECT_THAT(out.attributes(), UnorderedElementsAre(Pair("a", "1"), Pair("b", "")));
}

TEST(ReceivedWire, EqualsWhatTheGeneratedClassesSerialise) {
  const AckIdSealer ids(1);
  core::PulledMessages pulled{.subscription = 7};
  // Sizes on both sides of the steps in the length of a varint.
  for (const std::size_t size : {0, 1, 60, 127, 128, 16'300, 16'383, 16'384, 3'000'000}) {
    pubsub::PubsubMessage message = WithAttribute("key", std::string(size % 1000, 'v'));
    message.set_data(std::string(size, '\0'));
    message.set_ordering_key(std::string(size % 200, 'k'));
    core::DeliveredMessage delivered = DeliveredOf(StoredMessages(Of({message}), {}, {}), 0);
    delivered.attempt = static_cast<std::int32_t>(size);
    if (size % 2 == 1) delivered.batch.publish_time = absl::FromUnixSeconds(size == 1 ? 0 : -5);
    pulled.messages.push_back(std::move(delivered));
  }
  pubsub::StreamingPullResponse expected;
  for (const core::DeliveredMessage& message : pulled.messages) {
    EncodeReceived(ids, pulled.subscription, message, expected.add_received_messages());
  }
  std::string wire(ReceivedWireBytes(pulled), '?');
  EXPECT_EQ(WriteReceivedWire(ids, pulled, wire.data()), wire.data() + wire.size());
  EXPECT_TRUE(wire == expected.SerializeAsString());
}

TEST(StoredMessages, HaveAttributesForTheirSchema) {
  const core::AcceptedSchema stamp{"projects/p/schemas/s", core::MessageEncoding::kBinary, {"r1"}};
  const auto stored = StoredMessages(Of({MessageOf("a"), MessageOf("b")}), stamp, {"r1", "r0"});
  for (std::size_t i = 0; i < 2; ++i) {
    pubsub::PubsubMessage out;
    EncodeMessage(DeliveredOf(stored, i), &out);
    EXPECT_THAT(out.attributes(),
                UnorderedElementsAre(Pair("googclient_schemaencoding", "BINARY"),
                                     Pair("googclient_schemaname", "projects/p/schemas/s"),
                                     Pair("googclient_schemarevisionid", i == 0 ? "r1" : "r0")));
  }
}

TEST(StoredMessages, ReplaceSchemaAttributesOfThePublisher) {
  pubsub::PubsubMessage forged = MessageOf("a");
  (*forged.mutable_attributes())["googclient_schemaname"] = "projects/p/schemas/other";
  const core::AcceptedSchema stamp{"projects/p/schemas/s", core::MessageEncoding::kJson, {"r"}};
  const auto stored = StoredMessages(Of({forged}), stamp, {"r"});
  EXPECT_EQ(stored->At(0).FindAttribute("googclient_schemaname"), "projects/p/schemas/s")
      << "filters see what subscribers see";
  pubsub::PubsubMessage out;
  EncodeMessage(DeliveredOf(stored, 0), &out);
  EXPECT_EQ(out.attributes().at("googclient_schemaname"), "projects/p/schemas/s");
}

TEST(Received, HasASealedIdAndItsAttempt) {
  const AckIdSealer ids(1);
  pubsub::ReceivedMessage out;
  EncodeReceived(ids, 77, DeliveredOf(StoredMessages(Of({MessageOf("a")}), {}, {}), 0), &out);
  EXPECT_EQ(out.delivery_attempt(), 3);
  EXPECT_EQ(out.message().data(), "a");
  const auto id = ids.Open(out.ack_id());
  ASSERT_TRUE(id.ok());
  EXPECT_EQ(id->subscription, 77u);
  EXPECT_EQ(id->token, (core::LeaseToken{41, 9}));
}

}  // namespace
}  // namespace sluice::api
