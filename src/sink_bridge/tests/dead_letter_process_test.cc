// SPDX-License-Identifier: Apache-2.0
// Runs the helper process as a dead-letter queue against a Publisher in this process.
#include <gmock/gmock.h>
#include <google/pubsub/v1/pubsub.pb.h>
#include <gtest/gtest.h>

#include <mutex>
#include <vector>

#include "base/codec.h"
#include "bridge_process.h"
#include "net/testing/test_server.h"

namespace sluice::sink_bridge::testing {
namespace {

using google::pubsub::v1::PublishRequest;
using net::testing::TestCall;
using ::testing::HasSubstr;
using ::testing::IsSupersetOf;
using ::testing::Pair;

constexpr std::uint64_t kDeadLetterQueue = 3;

std::string DeadLetter(const std::string& payload) {
  std::string request;
  ByteWriter out(&request);
  for (const std::string& field :
       {std::string("cloudtasks"), std::string("the queue"), std::string("refused"), payload}) {
    out.Bytes(field);
  }
  return request;
}

/// Refuses messages whose data begin with "refuse".
class DeadLetterProcessTest : public ::testing::Test {
 protected:
  DeadLetterProcessTest() {
    service_.Add("/google.pubsub.v1.Publisher/Publish", [this](TestCall& call) {
      PublishRequest request;
      if (!request.ParseFromString(call.request())) return call.ResetStream();
      const std::lock_guard lock(mutex_);
      requests_.push_back(request);
      if (request.messages(0).data().starts_with("refuse")) {
        call.Fail({absl::StatusCode::kNotFound, "no such topic"});
      } else {
        call.Reply("");
      }
    });
    service_.Start();
  }
  ~DeadLetterProcessTest() override { service_.Stop(); }

  [[nodiscard]] Options With(Options more) const {
    more.emplace_back("topic", "projects/p/topics/dead");
    more.emplace_back("emulator-endpoint", "127.0.0.1:" + std::to_string(service_.port()));
    return more;
  }
  std::vector<PublishRequest> requests() {
    const std::lock_guard lock(mutex_);
    return requests_;
  }

 private:
  std::mutex mutex_;
  std::vector<PublishRequest> requests_;
  net::testing::TestServer service_;
};

TEST_F(DeadLetterProcessTest, AFlushedDeadLetterIsAMessageWithItsOrigin) {
  BridgeProcess queue;
  queue.Open(kDeadLetterQueue, With({{"subtask", "3"}}));
  EXPECT_EQ(queue.Receive().kind, Kind::kOpened);
  const std::string large(5'000'000, 'x');
  queue.Send(Kind::kDeadLetter, DeadLetter(large));
  EXPECT_EQ(queue.Receive().kind, Kind::kWritten);
  queue.Send(Kind::kFlush);
  EXPECT_EQ(queue.Receive().kind, Kind::kFlushed);
  ASSERT_EQ(requests().size(), 1U);
  EXPECT_EQ(requests()[0].topic(), "projects/p/topics/dead");
  const google::pubsub::v1::PubsubMessage message = requests()[0].messages(0);
  EXPECT_EQ(message.data(), large);
  EXPECT_EQ(message.attributes_size(), 5);
  EXPECT_THAT(
      message.attributes(),
      IsSupersetOf({Pair("dlq-connector", "cloudtasks"), Pair("dlq-destination", "the queue"),
                    Pair("dlq-error", "refused"), Pair("dlq-subtask", "3")}));
  queue.Send(Kind::kClose);
  EXPECT_EQ(queue.Receive().kind, Kind::kClosed);
}

TEST_F(DeadLetterProcessTest, WithoutALimitInFlightEachIsPublishedBeforeItsResponse) {
  BridgeProcess queue;
  queue.Open(kDeadLetterQueue, With({{"max-in-flight-messages", "0"}}));
  EXPECT_EQ(queue.Receive().kind, Kind::kOpened);
  queue.Send(Kind::kDeadLetter, DeadLetter(""));
  EXPECT_EQ(queue.Receive().kind, Kind::kWritten);
  ASSERT_EQ(requests().size(), 1U);
  EXPECT_EQ(requests()[0].messages(0).data(), "");
  queue.Send(Kind::kDeadLetter, DeadLetter("refuse it"));
  EXPECT_THAT(queue.ReceiveError(), HasSubstr("no such topic"));
}

TEST_F(DeadLetterProcessTest, InvalidOptionsAndRequestsAreErrors) {
  const std::vector<std::pair<Options, std::string>> cases = {
      {{{"colour", "red"}}, "unknown option 'colour'"},
      {{{"sink.in-flight.max-tasks", "1"}}, "unknown option"},
      {{{"topic", "dead"}}, "option 'topic'"},
      {{{"subtask", "x"}}, "option 'subtask'"},
      {{{"max-in-flight-messages", "-2"}}, "max_in_flight_messages"},
      {{{"flush-timeout", "0"}}, "flush_timeout"},
      {{{"shutdown-timeout", "-1"}}, "shutdown_timeout"},
      {{{"service-account-key-file", "k"}}, "mutually exclusive"},
  };
  for (const auto& [options, error] : cases) {
    BridgeProcess queue;
    queue.Open(kDeadLetterQueue, With(options));
    EXPECT_THAT(queue.ReceiveError(), HasSubstr(error));
  }
  BridgeProcess nowhere;
  nowhere.Open(kDeadLetterQueue, {});
  EXPECT_THAT(nowhere.ReceiveError(), HasSubstr("topic must be set"));
  for (const auto& [kind, error] : {std::pair(Kind::kWrite, "not support request 2"),
                                    std::pair(Kind::kDeadLetter, "not a dead letter")}) {
    BridgeProcess queue;
    queue.Open(kDeadLetterQueue, With({}));
    EXPECT_EQ(queue.Receive().kind, Kind::kOpened);
    queue.Send(kind, "\1");
    EXPECT_THAT(queue.ReceiveError(), HasSubstr(error));
  }
}

}  // namespace
}  // namespace sluice::sink_bridge::testing
