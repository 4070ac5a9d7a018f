// SPDX-License-Identifier: Apache-2.0
// Records and frames with messages decode to what was encoded, truncated ones are refused, and the
// stored locations of messages lead to them.
#include "engine/records/message_records.h"

#include <gtest/gtest.h>

#include <functional>
#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "engine/records/frame.h"

namespace sluice::engine {
namespace {

const Time kPublished = absl::FromUnixMicros(1'800'000'000'123'456);

core::Topic SomeTopic() {
  core::Topic topic;
  topic.name = {"p", "topic"};
  topic.incarnation = 9;
  topic.config.retention = absl::Hours(3);
  topic.config.schema = core::SchemaSettings{
      {"p", "schema"}, core::MessageEncoding::kBinary, "00000001", "00000002", true};
  topic.config.shown = "labels";
  topic.policy = {"policy", 4};
  return topic;
}

core::Subscription SomeSubscription() {
  core::Subscription s;
  s.name = {"p", "sub"};
  s.incarnation = 10;
  s.delivery = 11;
  s.topic = {"q", "topic"};
  s.topic_incarnation = 9;
  s.is_topic_deleted = true;
  s.is_detached = true;
  s.config.ack_deadline_seconds = 77;
  s.config.retains_acked = true;
  s.config.retention = absl::Hours(5);
  s.config.expiration = std::nullopt;
  s.config.is_ordered = true;
  s.config.is_exactly_once = true;
  s.config.filter = "attributes:a";
  s.config.dead_letters = core::DeadLetterPolicy{{"p", "dead"}, 7};
  s.config.retry = core::MessageRetryPolicy{absl::Milliseconds(10), absl::Seconds(2)};
  s.config.push = core::PushTarget{"https://e", true, true, true, "a@b", "aud", "v1"};
  s.config.shown = "labels";
  s.policy = {"policy", 4};
  s.last_active = kPublished;
  s.topic_retention = absl::Hours(3);
  s.retained_from = 12;
  s.sought_at = kPublished - absl::Hours(1);
  return s;
}

core::Snapshot SomeSnapshot() {
  core::Snapshot s;
  s.name = {"p", "snap"};
  s.topic = {"p", "topic"};
  s.topic_incarnation = 9;
  s.expire_time = kPublished;
  s.topic_end = 30;
  s.done = {{1, 4}, {7, 7}};
  s.shown = "labels";
  s.policy = {"policy", 4};
  return s;
}

core::Schema SomeSchema() {
  core::Schema s;
  s.name = "projects/p/schemas/s";
  s.type = core::SchemaType::kProtocolBuffer;
  s.revisions = {{"00000001", "one", kPublished}, {"00000002", "two", kPublished}};
  s.next_id = 3;
  s.policy = {"policy", 4};
  return s;
}

TEST(MessageRecords, ReadBackAsWritten) {
  EXPECT_EQ(*DecodeTopic(EncodeTopic(SomeTopic())), SomeTopic());
  EXPECT_EQ(*DecodeSubscription(EncodeSubscription(SomeSubscription())), SomeSubscription());
  EXPECT_EQ(*DecodeSnapshot(EncodeSnapshot(SomeSnapshot())), SomeSnapshot());
  EXPECT_EQ(*DecodeSchema(EncodeSchema(SomeSchema())), SomeSchema());
  const core::TopicExtent extent{8, kPublished, 3};
  EXPECT_EQ(*DecodeExtent(EncodeExtent(extent)), extent);
  const core::DeliveryProgress progress{"key", 2, 1u << 30, kPublished};
  EXPECT_EQ(*DecodeDeliveryProgress(EncodeDeliveryProgress(progress)), progress);
  const core::DeliveryProgress kept{"key", 0, 5, absl::UnixEpoch()};
  EXPECT_TRUE(DecodeDeliveryProgress(EncodeDeliveryProgress(kept))->is_acknowledged());
  EXPECT_EQ(*DecodeDoneThrough(EncodeDoneThrough(1234)), 1234u);
  const LogLocation location{3, kPublished, kPublished + absl::Seconds(1), 99, 17, 200, 0xABCDEF01};
  EXPECT_EQ(*DecodeLogLocation(EncodeLogLocation(location)), location);
}

// Older nodes of a cluster must read these bytes. They would ignore a new flag, and drop it when
// they next write the record, so even a flag needs a new feature in base/cluster_format.h.
TEST(MessageRecords, ASubscriptionHasOnlyTheFieldsAndFlagsThatOlderNodesKnow) {
  core::Subscription full = SomeSubscription();
  full.config.expiration = absl::Hours(48);
  const auto hex_with = [](const std::string& flags, const std::string& push_flags) {
    return "010170037375620a0b017105746f70696309" + flags +
           "9a0180d0918e8601018080f6ba870a0c617474726962757465733a6101017004646561640e01a09c018092f"
           "401010968747470733a2f2f65" +
           push_flags +
           "0361406203617564027631066c6162656c7306706f6c696379048089d389e5c5b2060180b0d7bb500c80f9b"
           "5a0cac5b206";
  };
  std::string bytes = EncodeSubscription(full);
  ASSERT_EQ(absl::BytesToHexString(bytes), hex_with("1f", "07"));
  // This finds a new flag even if SomeSubscription does not set it.
  const std::string marked = hex_with("**", "**");
  bytes[marked.find("**") / 2] = '\xff';
  bytes[marked.rfind("**") / 2] = '\xff';
  const auto with_all_bits = DecodeSubscription(bytes);
  ASSERT_TRUE(with_all_bits.ok()) << with_all_bits.status();
  EXPECT_EQ(*with_all_bits, full);
}

TEST(MessageRecords, ATruncationIsRefused) {
  const auto status = [](const auto& decode) {
    return [decode](std::string_view bytes) { return decode(bytes).status(); };
  };
  const std::vector<std::pair<std::string, std::function<Status(std::string_view)>>> samples = {
      {EncodeTopic(SomeTopic()), status(DecodeTopic)},
      {EncodeSubscription(SomeSubscription()), status(DecodeSubscription)},
      {EncodeSnapshot(SomeSnapshot()), status(DecodeSnapshot)},
      {EncodeSchema(SomeSchema()), status(DecodeSchema)},
      {EncodeExtent({8, kPublished, 3}), status(DecodeExtent)},
      {EncodeDeliveryProgress({"key", 2, 5, kPublished}), status(DecodeDeliveryProgress)},
      {EncodeDoneThrough(1234), status(DecodeDoneThrough)},
      {EncodeLogLocation({3, kPublished, kPublished, 99, 17, 200, 5}), status(DecodeLogLocation)},
  };
  for (const auto& [bytes, decode] : samples) {
    for (std::size_t n = 0; n < bytes.size(); ++n) {
      EXPECT_TRUE(absl::IsDataLoss(decode(std::string_view(bytes).substr(0, n)))) << n;
    }
    EXPECT_TRUE(absl::IsDataLoss(decode(bytes + "x")));
    EXPECT_TRUE(absl::IsFailedPrecondition(decode("\x7F" + bytes.substr(1))));
  }
}

core::MessageBatch BatchAt(core::MessageSequence first, std::string_view data, Time time) {
  core::MessageWriter writer;
  writer.Begin("");
  writer.End(data);
  return {first, time, writer.Take()};
}

Frame FrameWithMessages() {
  Frame frame;
  frame.checkpoint = {kPublished, 2, 3, kPublished, 4, 5, 6};
  frame.batch.Put("key", "value");
  frame.messages = {
      {7, {BatchAt(1, "one", kPublished), BatchAt(2, "two", kPublished + absl::Seconds(1))}},
      {8, {BatchAt(5, "five", kPublished)}}};
  return frame;
}

TEST(Frame, HoldsItsCheckpointAndItsChanges) {
  const std::string payload = EncodeFrame(FrameWithMessages());
  const auto frame = DecodeFrame(payload);
  ASSERT_TRUE(frame.ok()) << frame.status();
  EXPECT_EQ(frame->checkpoint.next_sequence, 3u);
  EXPECT_EQ(frame->checkpoint.epoch, 5u);
  EXPECT_EQ(frame->checkpoint.next_message_incarnation, 6u);
  EXPECT_EQ(frame->batch_bytes, FrameWithMessages().batch.bytes());
}

TEST(Frame, PlacesLeadToMessagesAndAReplayFindsTheSame) {
  std::vector<LogLocation> places;
  const std::string payload = EncodeFrame(FrameWithMessages(), &places);
  const auto frame = DecodeFrame(payload);
  ASSERT_TRUE(frame.ok()) << frame.status();
  ASSERT_EQ(places.size(), 2u);
  ASSERT_EQ(frame->messages.size(), 2u);
  EXPECT_EQ(frame->messages[0].topic, 7u);
  EXPECT_EQ(frame->messages[0].last, 2u);
  EXPECT_EQ(frame->messages[0].location, places[0]);
  EXPECT_EQ(frame->messages[1].location, places[1]);
  EXPECT_EQ(places[0].last_time, kPublished + absl::Seconds(1));
  const auto batches = DecodeMessages(
      places[0], std::string_view(payload).substr(places[0].offset, places[0].bytes));
  ASSERT_TRUE(batches.ok()) << batches.status();
  ASSERT_EQ(batches->size(), 2u);
  EXPECT_EQ((*batches)[1].first, 2u);
  EXPECT_EQ((*batches)[1].publish_time, kPublished + absl::Seconds(1));
  EXPECT_EQ((*batches)[1].At(2).data(), "two");
  EXPECT_EQ(BatchForStore(FrameWithMessages(), places, 50).bytes(),
            BatchForStore(*frame, 50).bytes());
}

TEST(Frame, DamagedMessagesAreNoticed) {
  std::vector<LogLocation> places;
  const std::string payload = EncodeFrame(FrameWithMessages(), &places);
  std::string bytes = payload.substr(places[0].offset, places[0].bytes);
  for (char& byte : bytes) {
    byte = static_cast<char>(byte ^ 1);
    EXPECT_TRUE(absl::IsDataLoss(DecodeMessages(places[0], bytes).status()));
    byte = static_cast<char>(byte ^ 1);
  }
  EXPECT_TRUE(
      absl::IsDataLoss(DecodeMessages(places[0], std::string_view(bytes).substr(1)).status()));
}

}  // namespace
}  // namespace sluice::engine
