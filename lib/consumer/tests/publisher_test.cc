// SPDX-License-Identifier: Apache-2.0
#include "sluice/consumer/publisher.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <optional>
#include <thread>

#include "fake_broker.h"
#include "sluice/consumer/message.h"
#include "sluice/consumer/pubsub.h"
#include "sluice/consumer/task.h"

namespace sluice::consumer {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Pair;
using ::testing::SizeIs;
using ::testing::UnorderedElementsAre;
using Id = StatusOr<std::string>;

std::vector<std::string> TextsOf(const pubsub::PublishRequest& request) {
  std::vector<std::string> texts;
  for (const pubsub::PubsubMessage& each : request.messages()) texts.push_back(each.data());
  return texts;
}

class PublisherTest : public ::testing::Test {
 protected:
  /// Keeps the result of a message.
  std::shared_ptr<std::optional<Id>> Publish(Publisher& publisher, const std::string& text,
                                             const std::string& key = "") {
    auto result = std::make_shared<std::optional<Id>>();
    publisher.Publish("orders", text, {.key = key}).Then([result](Id id) {
      *result = std::move(id);
    });
    return result;
  }

  static void Accept(FakeBroker::Sent sent) {
    pubsub::PublishResponse response;
    for (const pubsub::PubsubMessage& each : sent.request.messages()) {
      response.add_message_ids("id-" + each.data());
    }
    sent.published(std::move(response));
  }
  static absl::StatusCode CodeOf(const std::optional<Id>& result) {
    return result ? result->status().code() : absl::StatusCode::kUnknown;
  }

  const std::shared_ptr<FakeBroker> broker_ = std::make_shared<FakeBroker>();
  ManualTimers& timers_ = broker_->timers();
};

TEST_F(PublisherTest, TheDestructorWarnsOfUnconfirmedMessagesUnlessCloseHasFailedThem) {
  for (const bool closes : {false, true}) {
    ::testing::internal::CaptureStderr();
    {
      Publisher publisher(broker_);
      Publish(publisher, "a");
      Publish(publisher, "b");
      EXPECT_TRUE(!closes || publisher.Close(absl::ZeroDuration()).ok());
    }
    EXPECT_THAT(::testing::internal::GetCapturedStderr(),
                ::testing::MatchesRegex(closes ? "" : ".* 2 unconfirmed messages .*"));
  }
}

/// Publishes eight messages with each form of options, and counts those that succeed.
env::internal::Detached AwaitEachForm(Publisher& publisher, std::string key, int& published) {
  const std::string text = "text";
  const PublishOptions named = {.key = key, .headers = {{"a", "1"}}};
  pubsub::PubsubMessage message;
  message.set_data(text);
  const auto count = [&published](const Id& id) { published += id.ok() ? 1 : 0; };
  count(co_await publisher.Publish("orders", text));
  count(co_await publisher.Publish("orders", "text"));
  count(co_await publisher.Send("orders", message));
  count(co_await publisher.Publish("orders", text, {.key = key}));
  count(co_await publisher.Publish("orders", "text", {.key = key.substr(0)}));
  count(co_await publisher.Send("orders", message, {.key = key, .headers = named.headers}));
  count(co_await publisher.Publish("orders", text, named));
  count(co_await publisher.Publish("orders", text, {.key = key, .headers = {{"a", "1"}}}));
}

// Compilers have destroyed temporaries within `co_await` twice. The allocator of the C library then
// ends this test. jemalloc would hide the fault, but only the `sluice` program links it.
TEST_F(PublisherTest, OptionsSurviveCoAwait) {
  Publisher publisher(broker_, {.messages_max = 1});
  for (const std::string& key : {std::string("short"), std::string(100, 'k')}) {
    int published = 0;
    AwaitEachForm(publisher, key, published);
    for (int i = 0; i < 8; ++i) {
      FakeBroker::Sent sent = broker_->TakeOne();
      EXPECT_EQ(sent.request.messages(0).ordering_key(), i < 3 ? "" : key) << i;
      EXPECT_EQ(sent.request.messages(0).attributes().size(), i < 5 ? 0U : 1U) << i;
      Accept(std::move(sent));
    }
    EXPECT_EQ(published, 8);
  }
}

TEST_F(PublisherTest, TakesAnythingThatInitializesPublishOptions) {
  struct Convertible {
    explicit(false) operator PublishOptions() const { return {.key = "kk"}; }
  };
  Publisher publisher(broker_, {.messages_max = 1});
  const auto expect_key = [this](const Future<Id>& /*result*/) {
    FakeBroker::Sent sent = broker_->TakeOne();
    EXPECT_EQ(sent.request.messages(0).ordering_key(), "kk");
    Accept(std::move(sent));
  };
  const PublishOptions named = {.key = "kk"};
  expect_key(publisher.Publish("orders", "text", named));
  expect_key(publisher.Publish("orders", "text", {named}));
  expect_key(publisher.Publish("orders", "text", PublishOptions{.key = "kk"}));
  expect_key(publisher.Publish("orders", "text", Convertible()));
  expect_key(publisher.Publish("orders", "text", {"kk", {{"a", "1"}}}));
  expect_key(publisher.Publish<std::string>("orders", "text", {.key = {"kkk", 2}}));
}

TEST_F(PublisherTest, SendsARequestWhenItIsFull) {
  Publisher publisher(broker_, {.messages_max = 2});
  const auto a = Publish(publisher, "a");
  EXPECT_THAT(broker_->Take(), IsEmpty());
  const auto b = Publish(publisher, "b");
  const auto c = Publish(publisher, "c");
  FakeBroker::Sent sent = broker_->TakeOne();
  EXPECT_EQ(sent.request.topic(), "projects/p/topics/orders");
  EXPECT_THAT(TextsOf(sent.request), ElementsAre("a", "b"));
  EXPECT_FALSE(a->has_value());
  Accept(std::move(sent));
  EXPECT_EQ(**a, Id("id-a"));
  EXPECT_EQ(**b, Id("id-b"));
  EXPECT_FALSE(c->has_value());
}

TEST_F(PublisherTest, AMessageThatOverflowsABatchIsSentAfterItsWait) {
  Publisher publisher(broker_, {.bytes_max = 10, .wait = absl::Milliseconds(10)});
  Publish(publisher, "first");
  Publish(publisher, "second");
  EXPECT_THAT(TextsOf(broker_->TakeOne().request), ElementsAre("first"));
  timers_.Advance(absl::Milliseconds(10));
  const auto requests = broker_->Take();
  ASSERT_EQ(requests.size(), 1U);
  EXPECT_THAT(TextsOf(requests[0].request), ElementsAre("second"));
}

TEST_F(PublisherTest, SendsARequestAfterItsWait) {
  Publisher publisher(broker_, {.wait = absl::Milliseconds(10)});
  Publish(publisher, "a");
  timers_.Advance(absl::Milliseconds(9));
  Publish(publisher, "b");
  EXPECT_THAT(broker_->Take(), IsEmpty());
  timers_.Advance(absl::Milliseconds(1));
  EXPECT_THAT(TextsOf(broker_->TakeOne().request), ElementsAre("a", "b"));
  Publisher eager(broker_, {.wait = absl::ZeroDuration()});
  Publish(eager, "c");
  EXPECT_THAT(TextsOf(broker_->TakeOne().request), ElementsAre("c"));
}

TEST_F(PublisherTest, LimitsTheBytesOfARequest) {
  Publisher publisher(broker_, {.bytes_max = 1000});
  Publish(publisher, std::string(600, 'a'));
  Publish(publisher, std::string(600, 'b'));
  EXPECT_THAT(TextsOf(broker_->TakeOne().request), ElementsAre(std::string(600, 'a')));
  Publish(publisher, std::string(10'000, 'c'));  // sent alone
  EXPECT_THAT(broker_->Take(), SizeIs(2));
}

TEST_F(PublisherTest, SendsTheMessagesOfAKeyInOrder) {
  Publisher publisher(broker_, {.messages_max = 1});
  Publish(publisher, "1", "k");
  Publish(publisher, "2", "k");
  Publish(publisher, "3", "other");
  Publish(publisher, "4");
  std::vector<FakeBroker::Sent> sent = broker_->Take();
  ASSERT_THAT(sent, SizeIs(3));  // all but the second
  EXPECT_EQ(sent[0].request.messages(0).ordering_key(), "k");
  Accept(std::move(sent[0]));
  EXPECT_THAT(TextsOf(broker_->TakeOne().request), ElementsAre("2"));
}

// Otherwise, a slow service would get ever more requests with few messages.
TEST_F(PublisherTest, FillsTheNextRequestOfAKeyWhileOneIsInFlight) {
  Publisher publisher(broker_);
  Publish(publisher, "1", "k");
  timers_.Advance(absl::Milliseconds(10));
  FakeBroker::Sent first = broker_->TakeOne();
  Publish(publisher, "2", "k");
  timers_.Advance(absl::Seconds(1));
  Publish(publisher, "3", "k");
  EXPECT_THAT(broker_->Take(), IsEmpty());
  Accept(std::move(first));
  EXPECT_THAT(TextsOf(broker_->TakeOne().request), ElementsAre("2", "3"));
}

TEST_F(PublisherTest, RetriesTransientErrorsUntilTheTimeout) {
  Publisher publisher(broker_, {.messages_max = 1, .timeout = absl::Seconds(60)});
  const auto a = Publish(publisher, "a");
  FakeBroker::Sent sent = broker_->TakeOne();
  EXPECT_EQ(sent.timeout, absl::Seconds(15));
  sent.published(Unavailable("no"));
  EXPECT_THAT(broker_->Take(), IsEmpty());  // not at once
  timers_.Advance(absl::Milliseconds(120));
  sent = broker_->TakeOne();
  EXPECT_THAT(TextsOf(sent.request), ElementsAre("a"));
  Accept(std::move(sent));
  EXPECT_EQ(**a, Id("id-a"));

  const auto b = Publish(publisher, "b");
  const env::MonotonicTime begin = timers_.Now();
  int attempts = 0;
  while (!b->has_value()) {
    for (FakeBroker::Sent& each : broker_->Take()) {
      ++attempts;
      const Duration left = absl::Seconds(60) - absl::FromChrono(timers_.Now() - begin);
      EXPECT_LE(each.timeout, std::min(left + absl::Milliseconds(100), absl::Seconds(15)));
      each.published(Unavailable("still no"));
    }
    timers_.Advance(absl::Milliseconds(100));
  }
  EXPECT_EQ(CodeOf(*b), absl::StatusCode::kUnavailable);
  EXPECT_GE(timers_.Now() - begin, std::chrono::seconds(40));
  EXPECT_LE(timers_.Now() - begin, std::chrono::seconds(61));
  EXPECT_GT(attempts, 8);
}

TEST_F(PublisherTest, FailureOfAKeyFailsWhatWaitsBehindItButNothingLater) {
  Publisher publisher(broker_, {.messages_max = 1});
  const auto first = Publish(publisher, "1", "k");
  const auto second = Publish(publisher, "2", "k");
  const auto other = Publish(publisher, "3", "other");
  std::vector<FakeBroker::Sent> sent = broker_->Take();
  ASSERT_THAT(sent, SizeIs(2));
  sent[0].published(NotFound("no topic"));
  EXPECT_EQ(CodeOf(*first), absl::StatusCode::kNotFound);
  ASSERT_EQ(CodeOf(*second), absl::StatusCode::kNotFound);
  EXPECT_THAT(sluice::Message((*second)->status()), HasSubstr("earlier message"));
  EXPECT_FALSE(other->has_value());
  Publish(publisher, "4", "k");
  EXPECT_THAT(TextsOf(broker_->TakeOne().request), ElementsAre("4"));
}

// The service refuses a whole request when one message does not match the topic's schema.
TEST_F(PublisherTest, RefusedMessageDoesNotFailTheOthersOfItsRequest) {
  for (const std::string key : {"", "k"}) {
    Publisher publisher(broker_, {.messages_max = 5});
    std::vector<std::shared_ptr<std::optional<Id>>> results;
    for (const char* text : {"1", "2", "bad", "4", "5"}) {
      results.push_back(Publish(publisher, text, key));
    }
    for (std::vector<FakeBroker::Sent> sent; !(sent = broker_->Take()).empty();) {
      EXPECT_TRUE(key.empty() || sent.size() == 1);
      for (FakeBroker::Sent& each : sent) {
        const std::vector<std::string> texts = TextsOf(each.request);
        if (std::find(texts.begin(), texts.end(), "bad") == texts.end()) {
          Accept(std::move(each));
        } else {
          each.published(InvalidArgument("it does not match"));
        }
      }
    }
    EXPECT_EQ(**results[0], Id("id-1"));
    EXPECT_EQ(**results[1], Id("id-2"));
    EXPECT_EQ(CodeOf(*results[2]), absl::StatusCode::kInvalidArgument);
    // In order, those behind it would overtake it.
    EXPECT_EQ((*results[4])->ok(), key.empty());
    EXPECT_TRUE(publisher.Flush(absl::ZeroDuration()).ok());
  }
}

TEST_F(PublisherTest, RefusesWhatTheServiceWouldRefuse) {
  Publisher publisher(broker_, {.messages_max = 1});
  const auto refusal = [&](const std::string& data, PublishOptions options) {
    const Id id = publisher.Publish("orders", data, std::move(options)).Get();
    EXPECT_EQ(id.status().code(), absl::StatusCode::kInvalidArgument);
    return std::string(sluice::Message(id.status()));
  };
  const auto header = [](std::string name, std::string value) {
    return PublishOptions{.headers = {{std::move(name), std::move(value)}}};
  };
  EXPECT_THAT(refusal("", {}), HasSubstr("neither data nor headers"));
  EXPECT_THAT(refusal("x", header("a", std::string(1025, 'v'))), HasSubstr("1025 bytes"));
  EXPECT_THAT(refusal("x", header(std::string(257, 'n'), "v")), HasSubstr("257 bytes"));
  EXPECT_THAT(refusal("x", header("", "v")), HasSubstr("0 bytes"));
  EXPECT_THAT(refusal("x", header("goog-x", "v")), HasSubstr("reserved"));
  EXPECT_THAT(refusal("x", header("a", "\xff\xfe")), HasSubstr("not UTF-8"));
  EXPECT_THAT(refusal("x", {.key = std::string(1025, 'k')}), HasSubstr("1025 bytes"));
  EXPECT_THAT(refusal(std::string(10 << 20, 'x'), {}), HasSubstr("the limit is 10485760"));
  PublishOptions many;
  for (int i = 0; i < 101; ++i) many.headers[std::to_string(i)] = "";
  EXPECT_THAT(refusal("x", many), HasSubstr("101 headers"));
  EXPECT_EQ(publisher.Publish("1orders", "x").Get().status().code(),
            absl::StatusCode::kInvalidArgument);
  EXPECT_THAT(broker_->Take(), IsEmpty());

  many.headers.erase("0");
  many.headers["1"] = std::string(1024, 'v');
  Publish(publisher, "x", std::string(1024, 'k'));
  publisher.Publish("orders", "x", many).Then([](const Id& /*id*/) {});
  EXPECT_THAT(broker_->Take(), SizeIs(2));
}

TEST_F(PublisherTest, ABatchFitsGooglesLimitWithItsTopicAndFraming) {
  Publisher publisher(broker_, {.bytes_max = 10 << 20});
  const std::string half(5'000'000 - 5, 'x');  // 5 MB as a message
  Publish(publisher, half);
  Publish(publisher, half);
  timers_.Advance(absl::Seconds(1));
  const auto requests = broker_->Take();
  EXPECT_EQ(requests.size(), 2U);
  for (const auto& each : requests) EXPECT_LE(each.request.ByteSizeLong(), 10'000'000U);
}

TEST_F(PublisherTest, GooglesStricterLimitsApplyOnlyAtGoogle) {
  Publisher publisher(broker_, {.messages_max = 1});
  // The size of the request; zero if the message is rejected.
  const auto sent = [&](std::size_t data_bytes, const std::string& header = "") -> std::size_t {
    PublishOptions options;
    if (!header.empty()) options.headers[header] = "1";
    auto result = publisher.Publish("orders", std::string(data_bytes, 'x'), std::move(options));
    const auto requests = broker_->Take();
    if (!requests.empty()) return requests[0].request.ByteSizeLong();
    EXPECT_EQ(std::move(result).Get().status().code(), absl::StatusCode::kInvalidArgument);
    return 0;
  };
  constexpr std::size_t kLargest = 10'000'000 - 36;  // topic and framing
  EXPECT_EQ(sent(kLargest + 1), 10'000'001U);
  EXPECT_NE(sent(1, "Google-Id"), 0U);
  EXPECT_NE(sent(1, "googclient_deliveryattempt"), 0U);

  broker_->ActAsGoogle();
  EXPECT_EQ(sent(kLargest), 10'000'000U);
  EXPECT_EQ(sent(kLargest + 1), 0U);
  EXPECT_EQ(sent(1, "Google-Id"), 0U);
  EXPECT_EQ(sent(1, "googclient_deliveryattempt"), 0U);
  EXPECT_NE(sent(1, "googclient_traceparent"), 0U);
}

// Neither broker connects.
TEST(PublishLimits, GoogleIsRecognizedByItsHost) {
  const auto at = [](const char* address) { return PubSub({.service = {.host_port = address}}); };
  EXPECT_TRUE(at("us-east1-pubsub.googleapis.com:443")->is_google());
  EXPECT_FALSE(at("127.0.0.1:1")->is_google());
}

TEST_F(PublisherTest, OptionsThatNoRequestCanHaveRefuseEveryMessage) {
  for (const PublisherOptions& options :
       {PublisherOptions{.messages_max = 0}, PublisherOptions{.messages_max = 1001},
        PublisherOptions{.bytes_max = 0}, PublisherOptions{.timeout = absl::ZeroDuration()}}) {
    Publisher publisher(broker_, options);
    EXPECT_EQ(publisher.Publish("orders", "x").Get().status().code(),
              absl::StatusCode::kInvalidArgument);
  }
}

TEST_F(PublisherTest, TheMostSpecificKeyWins) {
  Publisher publisher(broker_, {.messages_max = 1});
  const auto sent = [&](pubsub::PubsubMessage message, PublishOptions options) {
    message.set_data("x");
    publisher.Send("orders", std::move(message), std::move(options)).Then([](const Id& /*id*/) {});
    return broker_->TakeOne().request.messages(0);
  };
  const std::map<std::string, std::string> forwarded = {
      {std::string(kKeyHeader), "header"}, {std::string(kAttemptHeader), "3"}, {"a", "1"}};
  pubsub::PubsubMessage keyed;
  keyed.set_ordering_key("message");
  keyed.set_message_id("7");
  EXPECT_EQ(sent(keyed, {.key = "option", .headers = forwarded}).ordering_key(), "option");
  EXPECT_EQ(sent(keyed, {.headers = forwarded}).ordering_key(), "message");
  const pubsub::PubsubMessage last = sent({}, {.headers = forwarded});
  EXPECT_EQ(last.ordering_key(), "header");
  EXPECT_THAT(last.attributes(), UnorderedElementsAre(Pair("a", "1")));
  EXPECT_EQ(sent({}, {}).ordering_key(), "");
}

TEST_F(PublisherTest, WaitsForRoom) {
  Publisher publisher(broker_, {.messages_max = 1, .pending_bytes_max = 1000});
  Publish(publisher, std::string(900, 'a'));
  std::atomic<bool> has_passed = false;
  std::thread blocked([&] {
    Publish(publisher, std::string(900, 'b'));
    has_passed = true;
  });
  FakeBroker::Sent first = broker_->TakeOne();
  EXPECT_FALSE(has_passed);
  Accept(std::move(first));
  blocked.join();
  EXPECT_THAT(broker_->Take(), SizeIs(1));
}

TEST_F(PublisherTest, FlushSendsWhatWaitsAndReturnsAfterTheResponse) {
  Publisher publisher(broker_);
  const auto a = Publish(publisher, "a");
  Status flushed = Internal("not yet");
  std::thread flushing([&] { flushed = publisher.Flush(absl::Seconds(5)); });
  timers_.WaitFor(2);  // the wait of the request, and the limit
  Publish(publisher, "later");
  Accept(broker_->TakeOne());
  flushing.join();
  EXPECT_TRUE(flushed.ok()) << flushed;
  EXPECT_EQ(**a, Id("id-a"));
}

TEST_F(PublisherTest, FlushEndsAtItsLimit) {
  Publisher publisher(broker_, {.messages_max = 1});
  Publish(publisher, "a");
  Status flushed;
  std::thread flushing([&] { flushed = publisher.Flush(absl::Seconds(5)); });
  timers_.WaitFor(1);
  timers_.Advance(absl::Seconds(5));
  flushing.join();
  EXPECT_EQ(flushed.code(), absl::StatusCode::kDeadlineExceeded);
}

TEST_F(PublisherTest, CloseSendsWhatWaitsAndRefusesMore) {
  Publisher publisher(broker_);
  const auto a = Publish(publisher, "a");
  std::thread closing([&] { EXPECT_TRUE(publisher.Close().ok()); });
  timers_.WaitFor(2);
  Accept(broker_->TakeOne());
  closing.join();
  EXPECT_EQ(**a, Id("id-a"));
  EXPECT_EQ(publisher.Publish("orders", "b").Get().status().code(),
            absl::StatusCode::kFailedPrecondition);
}

// Publishers from several threads, and a service of which every fifth response is a failure.
TEST_F(PublisherTest, MessagesOfAKeyStayInOrderUnderLoad) {
  constexpr int kThreads = 4;
  constexpr int kMessages = 1000;
  std::map<std::string, std::vector<std::string>> arrived;  // by key
  std::atomic<bool> is_over = false;
  std::thread service([&] {
    for (int responses = 0; !is_over;) {
      timers_.Advance(absl::Milliseconds(5));
      for (FakeBroker::Sent& each : broker_->Take()) {
        if (++responses % 5 == 0) {
          each.published(Unavailable("busy"));
          continue;
        }
        const std::string key = each.request.messages(0).ordering_key();
        for (const std::string& text : TextsOf(each.request)) arrived[key].push_back(text);
        Accept(std::move(each));
      }
    }
  });
  std::atomic<int> failures = 0;
  {
    Publisher publisher(
        broker_,
        {.messages_max = 10, .pending_bytes_max = 2000, .timeout = absl::InfiniteDuration()});
    std::vector<std::thread> threads;
    threads.reserve(kThreads);
    for (int thread = 0; thread < kThreads; ++thread) {
      threads.emplace_back([&, key = std::to_string(thread)] {
        for (int i = 0; i < kMessages; ++i) {
          publisher.Publish("orders", std::to_string(i), {.key = key}).Then([&](const Id& id) {
            if (!id.ok()) ++failures;
          });
        }
      });
    }
    for (std::thread& each : threads) each.join();
    EXPECT_TRUE(publisher.Close(absl::InfiniteDuration()).ok());
  }
  is_over = true;
  service.join();
  EXPECT_EQ(failures, 0);
  std::vector<std::string> expected;
  expected.reserve(kMessages);
  for (int i = 0; i < kMessages; ++i) expected.push_back(std::to_string(i));
  ASSERT_THAT(arrived, SizeIs(kThreads));
  for (const auto& [key, texts] : arrived) EXPECT_EQ(texts, expected) << key;
}

TEST_F(PublisherTest, MessagesWithoutAResponseFailWhenThePublisherIsDestroyed) {
  std::vector<std::shared_ptr<std::optional<Id>>> results;
  std::vector<FakeBroker::Sent> sent;
  {
    Publisher publisher(broker_, {.messages_max = 2});
    for (const char* text : {"1", "2", "3", "4", "5"}) {
      results.push_back(Publish(publisher, text, "k"));
    }
    sent = broker_->Take();
  }
  for (const auto& each : results) EXPECT_EQ(CodeOf(*each), absl::StatusCode::kUnavailable);
  ASSERT_THAT(sent, SizeIs(1));
  Accept(std::move(sent.front()));  // too late
  timers_.Advance(absl::Minutes(5));
  EXPECT_THAT(broker_->Take(), IsEmpty());
}

}  // namespace
}  // namespace sluice::consumer
