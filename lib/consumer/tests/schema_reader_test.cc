// SPDX-License-Identifier: Apache-2.0
#include "schema_reader.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <latch>
#include <thread>

#include "fake_broker.h"
#include "sluice/consumer/json.h"

namespace sluice::consumer {
namespace {

using ::testing::HasSubstr;
using namespace std::string_literals;

struct Note {
  std::string text;
  nlohmann::json size;
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(Note, text, size)

constexpr const char* kNote = R"({"type":"record","name":"Note","fields":[
  {"name":"text","type":"string"},{"name":"size","type":["null","long"]}]})";
const std::string kData = "\x04hi\x02\x06"s;  // "hi", 3

class SchemaReaderTest : public ::testing::Test {
 protected:
  static Message Received(std::string data, const std::string& schema = "projects/p/schemas/notes",
                          const std::string& revision = "r1") {
    pubsub::PubsubMessage raw;
    raw.set_data(std::move(data));
    auto& attributes = *raw.mutable_attributes();
    attributes[std::string(kSchemaEncodingHeader)] = "BINARY";
    attributes[std::string(kSchemaNameHeader)] = schema;
    attributes[std::string(kSchemaRevisionHeader)] = revision;
    return {"projects/p/subscriptions/s", std::move(raw), 0, {}};
  }
  static pubsub::Schema Schema(const char* definition) {
    pubsub::Schema schema;
    schema.set_type(pubsub::Schema::AVRO);
    schema.set_definition(definition);
    return schema;
  }
  StatusOr<Note> Decoded(const Message& message) {
    return Codec<Note>::Decode(message, {.schemas = &reader_});
  }

  FakeBroker broker_;
  std::vector<std::string> warnings_;
  AvroReader reader_{broker_, [this](std::string_view line) { warnings_.emplace_back(line); }};
};

TEST_F(SchemaReaderTest, HandlersGetAvroMessagesAsTheirType) {
  std::vector<std::string> requested;
  broker_.get_schema = [&](const std::string& name) {
    requested.push_back(name);
    return Schema(kNote);
  };
  for (int i = 0; i < 3; ++i) {
    const StatusOr<Note> note = Decoded(Received(kData));
    ASSERT_TRUE(note.ok()) << note.status();
    EXPECT_EQ(note->text, "hi");
    EXPECT_EQ(note->size, 3);
  }
  EXPECT_EQ(Decoded(Received("\x00\x00"s, "projects/p/schemas/notes", "r2"))->size, nullptr);
  EXPECT_EQ(requested, (std::vector<std::string>{"projects/p/schemas/notes@r1",
                                                 "projects/p/schemas/notes@r2"}));
  EXPECT_THAT(sluice::Message(Decoded(Received("\x04h")).status()), HasSubstr("at .text"));
}

TEST_F(SchemaReaderTest, HandlersThatNeedARevisionAtTheSameTimeShareOneRequest) {
  constexpr int kHandlers = 8;
  std::atomic<int> requests = 0;
  std::latch begun(kHandlers);
  broker_.get_schema = [&](const std::string& /*name*/) {
    ++requests;
    begun.wait();  // the others wait for the response, or come after it
    return Schema(kNote);
  };
  std::vector<std::thread> handlers;
  handlers.reserve(kHandlers);
  for (int i = 0; i < kHandlers; ++i) {
    handlers.emplace_back([&] {
      begun.count_down();
      EXPECT_TRUE(Decoded(Received(kData)).ok());
    });
  }
  for (std::thread& each : handlers) each.join();
  EXPECT_EQ(requests, 1);
}

TEST_F(SchemaReaderTest, FailuresAreRetriedLater) {
  int requests = 0;
  broker_.get_schema = [&](const std::string& /*name*/) -> StatusOr<pubsub::Schema> {
    ++requests;
    if (requests == 1) return Unavailable("no");
    return Schema(kNote);
  };
  EXPECT_EQ(Decoded(Received(kData)).status().code(), absl::StatusCode::kUnavailable);
  EXPECT_EQ(Decoded(Received(kData)).status().code(), absl::StatusCode::kUnavailable);
  EXPECT_EQ(requests, 1);
  ASSERT_EQ(warnings_.size(), 1U);
  EXPECT_THAT(warnings_[0], HasSubstr("projects/p/schemas/notes@r1"));
  broker_.timers().Advance(AvroReader::kRetryDelay);
  EXPECT_TRUE(Decoded(Received(kData)).ok());
}

TEST_F(SchemaReaderTest, MessagesWithoutAUsableSchemaAreRefused) {
  const auto refusal = [&](const Message& message) {
    const Status status = Decoded(message).status();
    EXPECT_EQ(status.code(), absl::StatusCode::kInvalidArgument);
    return std::string(sluice::Message(status));
  };
  EXPECT_THAT(refusal(Received(kData)), HasSubstr("projects/p/schemas/notes@r1"));  // NOT_FOUND
  EXPECT_THAT(refusal(Received(kData, "../x")), HasSubstr("names no schema"));
  EXPECT_THAT(refusal(Received(kData, "projects/p/schemas/notes", "")), HasSubstr("no revision"));
  broker_.timers().Advance(AvroReader::kRetryDelay);
  pubsub::Schema protobuf = Schema("syntax = \"proto3\";");
  protobuf.set_type(pubsub::Schema::PROTOCOL_BUFFER);
  broker_.get_schema = [&](const std::string& /*name*/) { return protobuf; };
  EXPECT_THAT(refusal(Received(kData)), HasSubstr("not in Avro"));
  broker_.timers().Advance(AvroReader::kRetryDelay);
  broker_.get_schema = [&](const std::string& /*name*/) { return Schema("{"); };
  refusal(Received(kData));
}

}  // namespace
}  // namespace sluice::consumer
