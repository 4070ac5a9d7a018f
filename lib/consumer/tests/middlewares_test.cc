// SPDX-License-Identifier: Apache-2.0
#include "sluice/consumer/middlewares.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "fake_broker.h"

namespace sluice::consumer {
namespace {

using ::testing::HasSubstr;
using ::testing::MatchesRegex;
using ::testing::Not;
using ::testing::SizeIs;

Message ReceivedWithId(const std::string& id, std::map<std::string, std::string> headers = {},
                       int attempt = 0,
                       std::string_view subscription = "projects/p/subscriptions/s") {
  pubsub::PubsubMessage raw;
  raw.set_message_id(id);
  raw.mutable_attributes()->insert(headers.begin(), headers.end());
  return {subscription, std::move(raw), attempt, {}};
}

TEST(LogOutcomes, WritesALineForEachMessageThatIsNotAcknowledged) {
  std::vector<std::string> lines;
  const auto write = [&](std::string_view line) { lines.emplace_back(line); };
  const auto log = [&](const std::shared_ptr<Middleware>& middleware, Outcome outcome) {
    middleware->After(ReceivedWithId("7", {}, 2), absl::Milliseconds(12), outcome);
  };
  const auto some = LogOutcomes({.write = write});
  log(some, Ack());
  log(some, RetryAfter(absl::Seconds(5), "a\nb"));
  ASSERT_THAT(lines, SizeIs(1));
  EXPECT_EQ(lines[0],
            "retry message=7 subscription=projects/p/subscriptions/s elapsed=12ms attempt=2 "
            "delay=5s reason=\"a\\nb\"");
  log(LogOutcomes({.has_all = true, .write = write}), Ack());
  ASSERT_THAT(lines, SizeIs(2));
  EXPECT_THAT(lines[1], HasSubstr("ack message=7"));
}

TEST(Throttle, LetsABurstPassAndThenKeepsTheRate) {
  ManualTimers timers;
  const auto throttle = Throttle(10, 3, timers);
  Message message = ReceivedWithId("1");
  const auto wait = [&] { return throttle->Before(message).wait; };
  for (int i = 0; i < 3; ++i) EXPECT_EQ(wait(), absl::ZeroDuration());
  EXPECT_EQ(wait(), absl::Milliseconds(100));
  EXPECT_EQ(wait(), absl::Milliseconds(200));
  timers.Advance(absl::Milliseconds(300));
  EXPECT_EQ(wait(), absl::ZeroDuration());
  EXPECT_EQ(wait(), absl::Milliseconds(100));
  timers.Advance(absl::Hours(1));  // no more than the burst is saved
  for (int i = 0; i < 3; ++i) EXPECT_EQ(wait(), absl::ZeroDuration());
  EXPECT_EQ(wait(), absl::Milliseconds(100));
}

class DeduplicateTest : public ::testing::Test {
 protected:
  /// What a consumer does with a message whose handler returns `outcome`. Returns whether the
  /// handler ran.
  static bool Handle(Middleware& middleware, Message message, Outcome outcome,
                     bool is_confirmed = true) {
    const Decision decision = middleware.Before(message);
    if (decision.outcome) outcome = *decision.outcome;
    middleware.After(message, absl::ZeroDuration(), outcome);
    if (is_confirmed && outcome.then) outcome.then();
    return !decision.outcome;
  }

  ManualTimers timers_;
};

TEST_F(DeduplicateTest, SkipsWhatWasAcknowledgedForSomeTime) {
  const auto middleware = Deduplicate({.time_max = absl::Minutes(1)}, timers_);
  int followed = 0;
  EXPECT_TRUE(Handle(*middleware, ReceivedWithId("1"), Ack().Then([&] { ++followed; })));
  EXPECT_EQ(followed, 1);
  EXPECT_FALSE(Handle(*middleware, ReceivedWithId("1"), Ack()));
  EXPECT_FALSE(Handle(*middleware, ReceivedWithId("1"), Ack()));  // skipping it leaves it known
  EXPECT_TRUE(Handle(*middleware, ReceivedWithId("2"), Ack()));
  EXPECT_TRUE(Handle(*middleware, ReceivedWithId("1", {}, 0, "projects/p/subscriptions/t"), Ack()));
  Message again = ReceivedWithId("1");
  EXPECT_EQ(middleware->Before(again).outcome->kind, Outcome::Kind::kAck);
  timers_.Advance(absl::Minutes(1));
  EXPECT_TRUE(Handle(*middleware, ReceivedWithId("1"), Ack()));
}

TEST_F(DeduplicateTest, ForgetsWhatEndedInAnotherWay) {
  const auto middleware = Deduplicate({}, timers_);
  for (const Outcome& outcome : {Retry(), Drop(), DeadLetter("bad"), Retry("threw")}) {
    EXPECT_TRUE(Handle(*middleware, ReceivedWithId("1"), outcome));
  }
}

// An acknowledgement that never reached the service, or whose reply was not published.
TEST_F(DeduplicateTest, HandlesAMessageAgainWhoseAcknowledgementFailed) {
  const auto middleware = Deduplicate({.busy_delay = absl::Seconds(30)}, timers_);
  EXPECT_TRUE(Handle(*middleware, ReceivedWithId("1"), Ack(), /*is_confirmed=*/false));
  timers_.Advance(absl::Seconds(30));
  EXPECT_TRUE(Handle(*middleware, ReceivedWithId("1"), Ack()));
  EXPECT_FALSE(Handle(*middleware, ReceivedWithId("1"), Ack()));
}

TEST_F(DeduplicateTest, DelaysAMessageWhileAnEqualOneIsHandled) {
  const auto middleware = Deduplicate({.header = "id", .busy_delay = absl::Seconds(3)}, timers_);
  Message first = ReceivedWithId("1", {{"id", "a"}});
  EXPECT_FALSE(middleware->Before(first).outcome);
  Message second = ReceivedWithId("2", {{"id", "a"}});
  const Decision decision = middleware->Before(second);
  ASSERT_TRUE(decision.outcome);
  EXPECT_EQ(decision.outcome->kind, Outcome::Kind::kRetry);
  EXPECT_EQ(decision.outcome->delay, absl::Seconds(3));
  Outcome delayed = *decision.outcome;
  middleware->After(second, absl::ZeroDuration(), delayed);  // the first is still being handled
  EXPECT_FALSE(Handle(*middleware, ReceivedWithId("3", {{"id", "a"}}), Ack()));
  Outcome failed = Retry();
  middleware->After(first, absl::ZeroDuration(), failed);
  EXPECT_TRUE(Handle(*middleware, ReceivedWithId("2", {{"id", "a"}}), Ack()));
  for (int i = 0; i < 2; ++i)
    EXPECT_TRUE(Handle(*middleware, ReceivedWithId("4"), Ack()));  // no header
}

TEST_F(DeduplicateTest, RemembersALimitedNumber) {
  const auto middleware = Deduplicate({.count_max = 10}, timers_);
  for (int i = 0; i < 100; ++i) Handle(*middleware, ReceivedWithId(std::to_string(i)), Ack());
  EXPECT_FALSE(Handle(*middleware, ReceivedWithId("99"), Ack()));
  EXPECT_TRUE(Handle(*middleware, ReceivedWithId("1"), Ack()));
}

constexpr const char* kParent = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";

class TraceTest : public ::testing::Test {
 protected:
  Span Handle(Message message) {
    middleware_->Before(message);
    header_ = std::string(message.Header(kTraceHeader).value());
    has_state_ = message.Header("tracestate").has_value();
    Outcome outcome = Retry("busy");
    middleware_->After(message, absl::Seconds(2), outcome);
    return spans_.empty() ? Span{} : spans_.back();
  }

  std::vector<Span> spans_;
  std::shared_ptr<Middleware> middleware_ =
      Trace([this](const Span& span) { spans_.push_back(span); });
  std::string header_;
  bool has_state_ = false;
};

TEST_F(TraceTest, TheSpanIsAChildOfTheMessages) {
  for (const char* header : {"traceparent", "googclient_traceparent"}) {
    const Span span = Handle(ReceivedWithId("7", {{header, kParent}, {"tracestate", "a=1"}}));
    EXPECT_EQ(span.trace_id, "0af7651916cd43dd8448eb211c80319c");
    EXPECT_EQ(span.parent_id, "b7ad6b7169203331");
    EXPECT_THAT(span.span_id, MatchesRegex("[0-9a-f]{16}"));
    EXPECT_EQ(header_, "00-" + span.trace_id + "-" + span.span_id + "-01");
    EXPECT_TRUE(has_state_);
    EXPECT_EQ(span.message_id, "7");
    EXPECT_EQ(span.subscription, "projects/p/subscriptions/s");
    EXPECT_EQ(span.duration, absl::Seconds(2));
    EXPECT_EQ(span.outcome, Outcome::Kind::kRetry);
    EXPECT_EQ(span.reason, "busy");
  }
  EXPECT_NE(spans_[0].span_id, spans_[1].span_id);
}

TEST_F(TraceTest, MessagesThatAreNotSampledStaySo) {
  std::string parent = kParent;
  parent.back() = '0';
  EXPECT_FALSE(Handle(ReceivedWithId("1", {{"traceparent", parent}})).is_sampled);
  EXPECT_THAT(header_, ::testing::EndsWith("-00"));
}

TEST_F(TraceTest, InvalidHeadersBeginANewTrace) {
  const std::string parent = kParent;
  for (const std::string& header :
       {std::string(), "ff" + parent.substr(2), parent + "-x", parent.substr(1),
        "00-" + std::string(32, '0') + parent.substr(35), "00-0AF7" + parent.substr(7)}) {
    const Span span = Handle(ReceivedWithId("1", {{"traceparent", header}, {"tracestate", "a=1"}}));
    EXPECT_EQ(span.parent_id, "") << header;
    EXPECT_THAT(span.trace_id, MatchesRegex("[0-9a-f]{32}"));
    EXPECT_THAT(header_, Not(HasSubstr("0af7651916cd43dd")));
    EXPECT_FALSE(has_state_);
  }
  EXPECT_EQ(
      Handle(ReceivedWithId("1", {{"traceparent", "01" + parent.substr(2) + "-x"}})).parent_id,
      "b7ad6b7169203331");  // a later version
}

}  // namespace
}  // namespace sluice::consumer
