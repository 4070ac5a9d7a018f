// SPDX-License-Identifier: Apache-2.0
#include "front/json/message_json.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <limits>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "front/json/json_reader.h"
#include "front/json/testing/comparison.h"
#include "front/json/testing/random_message.h"
#include "google/cloud/location/locations.pb.h"
#include "google/cloud/tasks/v2/cloudtasks.pb.h"
#include "google/cloud/tasks/v2beta3/cloudtasks.pb.h"
#include "google/iam/v1/iam_policy.pb.h"
#include "google/longrunning/operations.pb.h"
#include "google/pubsub/v1/pubsub.pb.h"
#include "google/pubsub/v1/schema.pb.h"
#include "listener/request_fields.h"

namespace sluice::front::message_json_test {
namespace {

namespace v2 = google::cloud::tasks::v2;
using google::protobuf::Descriptor;
using google::protobuf::Message;
using testing::ParseDifference;
using testing::PrintDifference;
using testing::RandomMessage;

constexpr std::uint64_t kSeed = 20'331;

/// The requests and responses of all served methods.
std::vector<const Message*> ServedTypes() {
  std::set<const Descriptor*> types;
  std::vector<const Message*> prototypes;
  const auto add = [&](const Descriptor* type) {
    if (!types.insert(type).second) return;
    prototypes.push_back(google::protobuf::MessageFactory::generated_factory()->GetPrototype(type));
  };
  for (const Descriptor* each :
       {v2::CreateTaskRequest::descriptor(),
        google::cloud::tasks::v2beta3::CreateTaskRequest::descriptor(),
        google::pubsub::v1::PublishRequest::descriptor(), google::pubsub::v1::Schema::descriptor(),
        google::cloud::location::ListLocationsRequest::descriptor(),
        google::iam::v1::SetIamPolicyRequest::descriptor(),
        google::longrunning::GetOperationRequest::descriptor()}) {
    for (int s = 0; s < each->file()->service_count(); ++s) {
      const auto& service = *each->file()->service(s);
      for (int m = 0; m < service.method_count(); ++m) {
        add(service.method(m)->input_type());
        add(service.method(m)->output_type());
      }
    }
  }
  return prototypes;
}

std::string Printed(const Message& message, RandomMessage& random) {
  const auto text = PrintProtobufJson(message, {random.Below(4) == 0, random.Below(4) == 0});
  return text.ok() ? *text : "{}";
}

/// Replaces, removes, repeats or inserts a part of a text, at the borders of JSON's tokens.
std::string Mutate(std::string text, RandomMessage& random) {
  static const std::vector<std::string> kParts = {
      "null",
      "true",
      "false",
      "0",
      "-0",
      "1.0",
      "1e2",
      "-1",
      "1.5",
      "01",
      "4294967296",
      "9223372036854775808",
      "18446744073709551616",
      "1e400",
      "-",
      "NaN",
      "Infinity",
      "\"NaN\"",
      "\"-Infinity\"",
      "\"1\"",
      "\" 1\"",
      "\"01\"",
      "\"+1\"",
      "\"-0\"",
      "\"1e2\"",
      "\"1.0\"",
      "\"\"",
      "\"POST\"",
      "\"post\"",
      "\"3s\"",
      "\"3.5s\"",
      "\"-0.5s\"",
      "\"3.s\"",
      "\".5s\"",
      "\"s\"",
      "\"3.1234567891s\"",
      "\"315576000001s\"",
      "\"2024-02-29T01:02:03Z\"",
      "\"2023-02-29T01:02:03Z\"",
      "\"2024-02-29T01:02:03.5Z\"",
      "\"2024-02-29T01:02:03+01:00\"",
      "\"2024-02-29T24:00:60Z\"",
      "\"0000-01-01T00:00:00Z\"",
      "\"2024-02-29T01:02:03.Z\"",
      "\"2024-2-9T1:2:3.0123456789-1:30\"",
      "\"0001-01-01T00:00:00+01:00\"",
      "\"2024-02-29T01:02:03+24:00\"",
      "\"2024-02-29t01:02:03z\"",
      "\"-_8=\"",
      "\"+/8=\"",
      "\"+_8=\"",
      "\"QQ\"",
      "\"QQ=\"",
      "\"QQ==\"",
      "\"QQ===\"",
      "\"QR==\"",
      "\"Q\"",
      "\"QUI\"",
      "\"QUJD\"",
      "\"QU JD\"",
      "\"Q=Q=\"",
      "\"====\"",
      "\"\\ud83d\\ude00\"",
      "\"\\ud83d\"",
      "\"\\ude00\"",
      "\"\\ud83d\\u0041\"",
      "\"\\u0000\"",
      "\"\\x\"",
      "\"\\v\"",
      "'a'",
      "\"\x01\"",
      "\"\xff\"",
      "\"\xed\xa0\x80\"",
      "\xef\xbb\xbf",
      "{}",
      "[]",
      "[null]",
      "[[]]",
      "{\"a\":1}",
      "{\"\":\"\"}",
      "{\"a\":null}",
      "{\"a\":\"b\",\"a\":\"c\"}",
      "{\"seconds\":1}",
      "{",
      "}",
      "[",
      "]",
      ",",
      ":",
      "\"",
      " ",
      "\n",
      "\v",
      "/**/",
      "name",
      "\"name\":\"x\",",
      "\"http_request\":{},",
      "\"httpRequest\":{},",
      "\"schedule_time\":null,",
      "\"labels\":{},",
      "\"@type\":\"type.googleapis.com/google.protobuf.Duration\","};
  std::vector<std::size_t> borders = {0};
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (std::string_view("{}[],:\n").find(text[i]) == std::string_view::npos) continue;
    borders.push_back(i);
    borders.push_back(i + 1);
  }
  const std::size_t at = random.Below(borders.size());
  const std::size_t begin = borders[at];
  const std::size_t end = borders[std::min(at + random.Below(4), borders.size() - 1)];
  const std::string taken = text.substr(begin, end - begin);
  switch (random.Below(8)) {
    case 0:
      return text.erase(begin, end - begin);
    case 1:
      return text.insert(end, taken);
    case 2:
      return text.insert(begin, kParts[random.Below(kParts.size())]);
    case 3:
      if (!text.empty()) text[random.Below(text.size())] = static_cast<char>(random.Below(256));
      return text;
    default:
      return text.replace(begin, end - begin, kParts[random.Below(kParts.size())]);
  }
}

class MessageJson : public ::testing::Test {
 protected:
  // Protobuf logs much of what it refuses.
  MessageJson() : log_handler_(google::protobuf::SetLogHandler(nullptr)) {}
  ~MessageJson() override { google::protobuf::SetLogHandler(log_handler_); }

 private:
  google::protobuf::LogHandler* const log_handler_;
};

TEST_F(MessageJson, MessagesArePrintedLikeProtobufDoes) {
  RandomMessage random(kSeed);
  for (const Message* type : ServedTypes()) {
    for (int i = 0; i < 60; ++i) {
      const std::unique_ptr<Message> message(type->New());
      random.Fill(message.get());
      ASSERT_EQ(PrintDifference(*message), "") << type->GetTypeName();
    }
  }
}

TEST_F(MessageJson, TextsAreAcceptedAndRefusedLikeProtobufDoes) {
  RandomMessage random(kSeed);
  for (const Message* type : ServedTypes()) {
    for (int i = 0; i < 30; ++i) {
      const std::unique_ptr<Message> message(type->New());
      random.Fill(message.get());
      const std::string text = Printed(*message, random);
      ASSERT_EQ(ParseDifference(*type, text), "") << type->GetTypeName();
      for (int n = 0; n < 5; ++n) {
        std::string mutated = Mutate(text, random);
        if (random.Below(2) == 0) mutated = Mutate(std::move(mutated), random);
        ASSERT_EQ(ParseDifference(*type, mutated), "") << type->GetTypeName();
      }
    }
  }
}

TEST_F(MessageJson, StringsThatAreNotUtf8ArePrintedLikeProtobufDoes) {
  v2::Task task;
  task.set_name("a\xff\xc3(b");
  EXPECT_EQ(PrintDifference(task), "");
}

TEST_F(MessageJson, DurationsAtAndBeyondTheirLimitsArePrintedLikeProtobufDoes) {
  constexpr std::int64_t kSecondsMax = 315'576'000'000;
  for (const std::int64_t seconds :
       {kSecondsMax, kSecondsMax + 1, -kSecondsMax, -kSecondsMax - 1,
        std::numeric_limits<std::int64_t>::max(), std::numeric_limits<std::int64_t>::min()}) {
    v2::Task task;
    task.mutable_dispatch_deadline()->set_seconds(seconds);
    EXPECT_EQ(PrintDifference(task), "");
  }
  for (const std::int32_t nanos : {999'999'999, -999'999'999, 1'000'000'000, -1'000'000'000,
                                   std::numeric_limits<std::int32_t>::min()}) {
    v2::Task task;
    task.mutable_dispatch_deadline()->set_nanos(nanos);
    EXPECT_EQ(PrintDifference(task), "");
  }
}

TEST_F(MessageJson, DurationsDoNotWrapAround) {
  const auto parse = [](std::string_view duration) {
    v2::Task task;
    return ParseJson(fmt::format(R"({{"dispatchDeadline": "{}"}})", duration), &task);
  };
  for (const char* text :
       {"18446744073709551615.5s", "0018446744073709551615s", "-18446744073709551556s"})
    EXPECT_TRUE(absl::IsInvalidArgument(parse(text))) << text;
  for (const char* text : {"315576000000s", "0000000000000000000000060s", "+60s"})
    EXPECT_TRUE(parse(text).ok()) << text;
}

TEST_F(MessageJson, TheLimitOfFieldsIsTheSame) {
  std::string many = R"({"permissions":[""})";
  many.pop_back();
  for (int i = 1; i < listener::kRequestFieldsMax; ++i) many += R"(,"")";
  const google::iam::v1::TestIamPermissionsRequest request;
  EXPECT_EQ(ParseDifference(request, many + "]}"), "");
  EXPECT_EQ(ParseDifference(request, many + R"(,""]})"), "");
}

// Protobuf's conversion takes twenty times as long.
TEST_F(MessageJson, CommonRequestsAreNotLeftToProtobuf) {
  const auto is_read = [](const Descriptor& type, const std::string& json) {
    const JsonType* const table = FindJsonType(type);
    return table != nullptr && JsonToWire(json, *table, listener::kRequestFieldsMax).has_value();
  };
  EXPECT_TRUE(is_read(*v2::CreateTaskRequest::descriptor(), R"({"task": {
      "httpRequest": {"url": "http://h/", "httpMethod": "POST", "headers": {"A": "b", "C": "\u00e4"},
                      "body": "aGVsbG8=", "oidcToken": {"serviceAccountEmail": "a@b"}},
      "scheduleTime": "2033-05-18T03:41:40.123Z", "dispatchDeadline": "15s", "name": null}})"));
  EXPECT_TRUE(is_read(*google::pubsub::v1::PublishRequest::descriptor(),
                      R"({"messages": [{"data": "aGVsbG8", "attributes": {"a": "b"}}, {}]})"));
  EXPECT_TRUE(
      is_read(*google::pubsub::v1::AcknowledgeRequest::descriptor(), R"({"ack_ids": ["a", "b"]})"));
  EXPECT_TRUE(is_read(*v2::Queue::descriptor(),
                      R"({"rateLimits": {"maxDispatchesPerSecond": 7, "maxBurstSize": "3"}})"));
}

TEST_F(MessageJson, CommonResponsesAreNotLeftToProtobuf) {
  v2::Task task;
  task.set_name("n");
  task.mutable_schedule_time()->set_seconds(2'000'000'000);
  (*task.mutable_http_request()->mutable_headers())["A"] = "b";
  EXPECT_TRUE(MessageToJson(task, {}).has_value());
  google::pubsub::v1::PullResponse pull;
  pull.add_received_messages()->mutable_message()->set_data("d");
  EXPECT_TRUE(MessageToJson(pull, {}).has_value());
}

}  // namespace
}  // namespace sluice::front::message_json_test
