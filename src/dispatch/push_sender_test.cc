// SPDX-License-Identifier: Apache-2.0
// Tests over real sockets what a push endpoint receives and which responses acknowledge a message.
#include "dispatch/push_sender.h"

#include <gtest/gtest.h>

#include <condition_variable>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "dispatch/testing/http_target.h"
#include "dispatch/testing/timeouts.h"
#include "nlohmann/json.hpp"

namespace sluice::dispatch {
namespace {

constexpr auto kPushTimeout = std::chrono::seconds(60);

class PushSenderTest : public testing::Test {
 protected:
  PushSenderTest() : target_(HttpTarget::Start()) {
    push_.id = 1;
    push_.subscription = {"p", "sub"};
    push_.target.endpoint = target_->Url("/push");
    push_.timeout = absl::Seconds(30);
    SetAttributes({{"a", "1"}, {"not a header", "x"}});
    push_.message.token = {7, 1};
    push_.message.id = 7;
    push_.message.attempt = 3;
  }

  void SetAttributes(const std::vector<std::pair<std::string, std::string>>& attributes) {
    core::MessageWriter writer;
    writer.Begin("key");
    for (const auto& [key, value] : attributes) writer.Attribute(key, value);
    writer.End("hi");
    push_.message.batch = {7, absl::FromUnixMicros(1'700'000'000'500'000), writer.Take()};
  }

  bool Send() {
    std::mutex mutex;
    std::condition_variable changed;
    std::optional<core::PushOutcome> outcome;
    PushSender sender({});
    sender.Start(push_, [&](core::PushOutcome result) {
      const std::lock_guard lock(mutex);
      outcome = result;
      changed.notify_one();
    });
    std::unique_lock lock(mutex);
    EXPECT_TRUE(changed.wait_for(lock, kPushTimeout, [&] { return outcome.has_value(); }));
    last_ = outcome.value_or(core::PushOutcome{});
    return last_.is_acknowledged();
  }

  std::unique_ptr<HttpTarget> target_;
  core::StartPush push_;
  core::PushOutcome last_;
};

TEST_F(PushSenderTest, AWrappedMessageHasBothSpellingsOfItsFields) {
  EXPECT_TRUE(Send());
  const ReceivedRequest request = target_->requests().at(0);
  EXPECT_EQ(request.method, "POST");
  EXPECT_EQ(request.Header("Content-Type"), "application/json");
  const auto body = nlohmann::json::parse(request.body);
  EXPECT_EQ(body["subscription"], "projects/p/subscriptions/sub");
  EXPECT_EQ(body["deliveryAttempt"], 3);
  const auto& message = body["message"];
  EXPECT_EQ(message["data"], "aGk=");
  EXPECT_EQ(message["attributes"]["a"], "1");
  EXPECT_EQ(message["messageId"], "7");
  EXPECT_EQ(message["message_id"], "7");
  EXPECT_EQ(message["publishTime"], "2023-11-14T22:13:20.500Z");
  EXPECT_EQ(message["publish_time"], message["publishTime"]);
  EXPECT_EQ(message["orderingKey"], "key");
}

TEST_F(PushSenderTest, WithoutDeadLettersThereIsNoDeliveryAttempt) {
  push_.message.attempt = 0;
  EXPECT_TRUE(Send());
  EXPECT_FALSE(nlohmann::json::parse(target_->requests().at(0).body).contains("deliveryAttempt"));
}

TEST_F(PushSenderTest, AnUnwrappedMessageIsItsData) {
  push_.target.is_unwrapped = true;
  EXPECT_TRUE(Send());
  EXPECT_EQ(target_->requests().at(0).body, "hi");
  EXPECT_FALSE(target_->requests().at(0).Header("x-goog-pubsub-message-id").has_value());
}

TEST_F(PushSenderTest, MetadataAreSentAsHeadersIfValid) {
  push_.target.is_unwrapped = true;
  push_.target.writes_metadata = true;
  EXPECT_TRUE(Send());
  const ReceivedRequest request = target_->requests().at(0);
  EXPECT_EQ(request.Header("x-goog-pubsub-subscription-name"), "projects/p/subscriptions/sub");
  EXPECT_EQ(request.Header("x-goog-pubsub-message-id"), "7");
  EXPECT_EQ(request.Header("x-goog-pubsub-publish-time"), "2023-11-14T22:13:20.500Z");
  EXPECT_EQ(request.Header("x-goog-pubsub-ordering-key"), "key");
  EXPECT_EQ(request.Header("a"), "1");
}

TEST_F(PushSenderTest, ThePublishersTraceIsPropagated) {
  const std::string trace = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";
  SetAttributes({{"googclient_traceparent", trace}});
  EXPECT_TRUE(Send());
  SetAttributes({{"googclient_traceparent", "not valid"}});
  EXPECT_TRUE(Send());
  EXPECT_EQ(target_->requests().at(0).Header("traceparent"), trace);
  EXPECT_EQ(target_->requests().at(1).CountHeader("traceparent"), 0u);
}

// With its own Content-Length, a message could end early and continue as another request.
TEST_F(PushSenderTest, AttributesCannotSetFramingOrHostHeaders) {
  push_.target.is_unwrapped = true;
  push_.target.writes_metadata = true;
  SetAttributes({{"content-length", "1"},
                 {"Transfer-Encoding", "chunked"},
                 {"Host", "elsewhere"},
                 {"Connection", "close"},
                 {"b", "2"}});
  EXPECT_TRUE(Send());
  const ReceivedRequest request = target_->requests().at(0);
  EXPECT_EQ(request.body, "hi");
  EXPECT_EQ(request.Header("Content-Length"), "2");
  EXPECT_NE(request.Header("Host"), "elsewhere");
  EXPECT_FALSE(request.Header("Transfer-Encoding").has_value());
  EXPECT_FALSE(request.Header("Connection").has_value());
  EXPECT_EQ(request.Header("b"), "2");
}

TEST_F(PushSenderTest, OnlySomeStatusesAcknowledge) {
  for (const int status : {200, 201, 202, 204}) {
    target_->Script({{.status = status}});
    EXPECT_TRUE(Send()) << status;
  }
  for (const int status : {203, 301, 404, 500}) {
    target_->Script({{.status = status, .headers = {{"Location", target_->Url("/other")}}}});
    EXPECT_FALSE(Send()) << status;
    EXPECT_EQ(last_.kind, core::PushOutcome::Kind::kRefused);
    EXPECT_EQ(last_.http_status, status);
  }
}

TEST_F(PushSenderTest, AHangingEndpointTimesOut) {
  push_.timeout = kShortDeadline;
  target_->Script({{.form = ScriptedResponse::Form::kHang}});
  EXPECT_FALSE(Send());
  EXPECT_EQ(last_.kind, core::PushOutcome::Kind::kTimedOut);
}

TEST_F(PushSenderTest, WithoutAnIssuerAPushWithATokenFails) {
  push_.target.has_token = true;
  EXPECT_FALSE(Send());
  EXPECT_EQ(last_.kind, core::PushOutcome::Kind::kConnectionFailed);
  EXPECT_EQ(last_.message,
            "this server issues no tokens; this attempt does not count, because the cause is on "
            "the server's side");
  EXPECT_TRUE(target_->requests().empty());
}

}  // namespace
}  // namespace sluice::dispatch
