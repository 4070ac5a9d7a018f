// SPDX-License-Identifier: Apache-2.0
#include "admin/faults/injector.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <future>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>

#include "env/virtual_clock.h"
#include "responses/json.h"

namespace sluice::admin {
namespace {

using ::testing::HasSubstr;
using Json = nlohmann::json;

constexpr std::uint64_t kSeed = 7;
constexpr front::Method kCreateTask{"google.cloud.tasks.v2.CloudTasks", "CreateTask"};
constexpr front::Method kGet{"google.cloud.tasks.v2.CloudTasks", "GetTask"};
/// Far longer than the test runs: a call with this delay does not continue by itself.
constexpr std::string_view kLong = "1h";

/// Advances only when a test moves it.
env::VirtualClock& Clock() {
  static env::VirtualClock clock(absl::FromUnixSeconds(2'000'000'000));
  return clock;
}

FaultRule Rule(const std::string& json) {
  StatusOr<FaultRule> rule = FaultRuleFromJson(Json::parse(json));
  EXPECT_TRUE(rule.ok()) << rule.status();
  return rule.value_or(FaultRule{});
}

std::string Refusal(const std::string& json) {
  const Status status = FaultRuleFromJson(Json::parse(json)).status();
  EXPECT_TRUE(absl::IsInvalidArgument(status)) << json;
  return std::string(Message(status));
}

/// The status with which a call continues; nothing while it is delayed.
using Outcome = std::shared_ptr<std::optional<Status>>;

front::CallGate::Continue Into(const Outcome& outcome) {
  return [outcome](Status status) { *outcome = std::move(status); };
}

Outcome Before(FaultInjector& faults, const front::Method& method,
               std::string_view resource = "projects/p") {
  const auto outcome = std::make_shared<std::optional<Status>>();
  faults.Before({&method, resource}, Into(outcome));
  return outcome;
}

Outcome After(FaultInjector& faults, const front::Method& method, const Status& result = {}) {
  const auto outcome = std::make_shared<std::optional<Status>>();
  faults.After({&method, "projects/p"}, result, Into(outcome));
  return outcome;
}

TEST(Faults, WithoutRulesEveryCallPasses) {
  FaultInjector faults(&Clock(), kSeed);
  EXPECT_TRUE(Before(faults, kCreateTask)->value().ok());
  EXPECT_TRUE(After(faults, kCreateTask)->value().ok());
}

TEST(Faults, ARuleHitsOnlyItsMethodBeforeOrAfterTheCommit) {
  FaultInjector faults(&Clock(), kSeed);
  ASSERT_TRUE(faults
                  .Add(Rule(R"({"method":"CreateTask","when":"before_commit","action":"fail",
                                "code":"ABORTED","message":"no"})"))
                  .ok());
  const Status status = Before(faults, kCreateTask)->value();
  EXPECT_TRUE(absl::IsAborted(status));
  EXPECT_EQ(Message(status), "no");
  EXPECT_TRUE(After(faults, kCreateTask)->value().ok());
  EXPECT_TRUE(Before(faults, kGet)->value().ok());
  EXPECT_EQ(faults.List()[0].hits, 1u);
}

TEST(Faults, AStarMatchesAllMethodsAndACountEndsTheRule) {
  FaultInjector faults(&Clock(), kSeed);
  ASSERT_TRUE(
      faults.Add(Rule(R"({"method":"*","when":"after_commit","action":"fail","count":2})")).ok());
  EXPECT_TRUE(absl::IsUnavailable(After(faults, kCreateTask)->value()));
  EXPECT_TRUE(absl::IsUnavailable(After(faults, kGet)->value()));
  EXPECT_TRUE(After(faults, kGet)->value().ok());
  EXPECT_EQ(faults.List()[0].hits, 2u);
}

TEST(Faults, AfterCommitRulesIgnoreFailedCalls) {
  FaultInjector faults(&Clock(), kSeed);
  ASSERT_TRUE(
      faults.Add(Rule(R"({"method":"*","when":"after_commit","action":"fail","count":1})")).ok());
  EXPECT_TRUE(After(faults, kCreateTask, NotFound("x"))->value().ok());
  EXPECT_EQ(faults.List()[0].hits, 0u);
}

TEST(Faults, ARuleForAResourceAppliesToResourcesInsideIt) {
  FaultInjector faults(&Clock(), kSeed);
  const std::string queue = "projects/p/locations/l/queues/q";
  ASSERT_TRUE(faults
                  .Add(Rule(R"({"method":"*","when":"before_commit","action":"fail","resource":")" +
                            queue + "\"}"))
                  .ok());
  EXPECT_FALSE(Before(faults, kCreateTask, queue)->value().ok());
  EXPECT_FALSE(Before(faults, kGet, queue + "/tasks/t")->value().ok());
  for (const std::string& other : {queue + "2", queue.substr(0, queue.size() - 1),
                                   std::string("projects/p/locations/l"), std::string()}) {
    EXPECT_TRUE(Before(faults, kGet, other)->value().ok()) << other;
  }
}

TEST(Faults, ARuleWithADurationEndsAfterItsFirstHit) {
  FaultInjector faults(&Clock(), kSeed);
  ASSERT_TRUE(
      faults.Add(Rule(R"({"method":"*","when":"before_commit","action":"fail","lasts":"5m"})"))
          .ok());
  Clock().Advance(absl::Hours(24));  // without a hit the time does not start
  EXPECT_FALSE(Before(faults, kGet)->value().ok());
  Clock().Advance(absl::Minutes(5) - absl::Microseconds(1));
  EXPECT_FALSE(Before(faults, kGet)->value().ok());
  Clock().Advance(absl::Microseconds(1));
  EXPECT_TRUE(Before(faults, kGet)->value().ok());
  EXPECT_EQ(faults.List()[0].hits, 2u);
}

std::string HitPattern(std::uint64_t seed) {
  FaultInjector faults(&Clock(), seed);
  EXPECT_TRUE(
      faults.Add(Rule(R"({"method":"*","when":"before_commit","action":"fail","probability":0.3})"))
          .ok());
  std::string pattern;
  for (int i = 0; i < 1000; ++i) pattern += Before(faults, kGet)->value().ok() ? '.' : 'x';
  return pattern;
}

TEST(Faults, TheSeedDeterminesWhichCallsAProbabilityHits) {
  const std::string pattern = HitPattern(kSeed);
  const auto hits = std::count(pattern.begin(), pattern.end(), 'x');
  EXPECT_GT(hits, 250);
  EXPECT_LT(hits, 350);
  EXPECT_EQ(pattern, HitPattern(kSeed));
  EXPECT_NE(pattern, HitPattern(kSeed + 1));
}

TEST(Faults, ProbabilityZeroNeverHitsAndOneAlways) {
  FaultInjector faults(&Clock(), kSeed);
  ASSERT_TRUE(faults
                  .Add(Rule(R"({"method":"GetTask","when":"before_commit","action":"fail",
                                  "probability":0})"))
                  .ok());
  ASSERT_TRUE(faults
                  .Add(Rule(R"({"method":"CreateTask","when":"before_commit","action":"fail",
                                  "probability":1})"))
                  .ok());
  for (int i = 0; i < 100; ++i) {
    EXPECT_TRUE(Before(faults, kGet)->value().ok());
    EXPECT_FALSE(Before(faults, kCreateTask)->value().ok());
  }
}

TEST(Faults, ADelayedCallContinuesLater) {
  FaultInjector faults(&Clock(), kSeed);
  ASSERT_TRUE(faults
                  .Add(Rule(R"({"method":"*","when":"before_commit","action":"delay",
                                  "duration":"1ms"})"))
                  .ok());
  std::promise<Status> went_on;
  faults.Before({&kCreateTask, ""}, [&](Status status) { went_on.set_value(std::move(status)); });
  EXPECT_TRUE(went_on.get_future().get().ok());
}

TEST(Faults, ADroppedCallStaysOpenUntilStopCancelsIt) {
  FaultInjector faults(&Clock(), kSeed);
  ASSERT_TRUE(
      faults.Add(Rule(R"({"method":"*","when":"after_commit","action":"drop_reply"})")).ok());
  const Outcome outcome = After(faults, kCreateTask);
  EXPECT_FALSE(outcome->has_value());
  EXPECT_EQ(faults.held_count(), 1u);
  faults.Stop();
  EXPECT_EQ(faults.held_count(), 0u);
  EXPECT_TRUE(front::IsDropCall(outcome->value()));
  EXPECT_TRUE(After(faults, kCreateTask)->value().ok());
}

TEST(Faults, ADroppedCallWithoutADurationIsCancelledAtOnce) {
  FaultInjector faults(&Clock(), kSeed);
  ASSERT_TRUE(faults
                  .Add(Rule(R"({"method":"*","when":"after_commit","action":"drop_reply",
                                  "duration":"0s"})"))
                  .ok());
  EXPECT_TRUE(front::IsDropCall(After(faults, kCreateTask)->value()));
}

TEST(Faults, TheNumberOfDelayedCallsIsLimited) {
  FaultInjector faults(&Clock(), kSeed);
  ASSERT_TRUE(faults
                  .Add(Rule(fmt::format(
                      R"({{"method":"*","when":"before_commit","action":"delay","duration":"{}"}})",
                      kLong)))
                  .ok());
  for (std::size_t i = 0; i < kCallsHeldMax; ++i) Before(faults, kGet);
  EXPECT_EQ(faults.held_count(), kCallsHeldMax);
  EXPECT_TRUE(absl::IsResourceExhausted(Before(faults, kGet)->value()));
}

TEST(Faults, RemovedRulesHaveNoEffect) {
  FaultInjector faults(&Clock(), kSeed);
  const FaultRule rule =
      faults.Add(Rule(R"({"method":"*","when":"before_commit","action":"fail"})")).value();
  EXPECT_TRUE(faults.Remove(rule.id).ok());
  EXPECT_TRUE(absl::IsNotFound(faults.Remove(rule.id)));
  EXPECT_TRUE(Before(faults, kGet)->value().ok());
}

TEST(Faults, TheNumberOfRulesIsLimitedAndMethodsAreChecked) {
  FaultInjector faults(&Clock(), kSeed, {"CreateTask", "GetTask"});
  const FaultRule rule = Rule(R"({"method":"*","when":"before_commit","action":"fail"})");
  for (std::size_t i = 0; i < kFaultRulesMax; ++i) ASSERT_TRUE(faults.Add(rule).ok());
  EXPECT_TRUE(absl::IsResourceExhausted(faults.Add(rule).status()));
  EXPECT_EQ(faults.RemoveAll(), kFaultRulesMax);
  const Status status =
      faults.Add(Rule(R"({"method":"CreateTsk","when":"before_commit","action":"fail"})")).status();
  EXPECT_THAT(std::string(Message(status)), HasSubstr("did you mean CreateTask?"));
}

TEST(FaultRule, JsonIsParsedToTheSameRule) {
  for (const std::string json :
       {R"({"method":"*","when":"before_commit","action":"delay","duration":"2s"})",
        R"({"method":"GetTask","when":"after_commit","action":"drop_reply","count":3})",
        R"({"method":"*","when":"before_commit","action":"fail","lasts":"90m",
            "resource":"projects/p/locations/l/queues/q"})",
        R"({"method":"*","when":"before_commit","action":"fail","code":"INTERNAL",
            "message":"m","probability":0.5})"}) {
    Json shown = responses::ToJson(FaultResponse(Rule(json)));
    const Json given = Json::parse(json);
    for (const auto& [member, value] : given.items()) {
      EXPECT_EQ(shown[member], value) << member;
    }
    shown.erase("id");
    shown.erase("hits");
    EXPECT_EQ(responses::ToJson(FaultResponse(FaultRuleFromJson(shown).value())),
              responses::ToJson(FaultResponse(Rule(json))));
  }
}

TEST(Faults, AResetEndsDelayedCallsAndStartsAgain) {
  FaultInjector faults(&Clock(), kSeed);
  const FaultRule delay =
      Rule(R"({"method":"*","when":"before_commit","action":"delay","duration":"1h"})");
  ASSERT_TRUE(faults.Add(delay).ok());
  const Outcome held = Before(faults, kCreateTask);
  faults.Reset();
  EXPECT_EQ(*held, Unavailable("the server was reset"));
  EXPECT_EQ(*Before(faults, kCreateTask), Status());
  EXPECT_EQ(faults.Add(delay)->id, 1U);
  EXPECT_EQ(*Before(faults, kCreateTask), std::nullopt);
  EXPECT_EQ(faults.held_count(), 1U);
}

TEST(FaultRule, ErrorsNameTheMemberAndWhatIsAllowed) {
  const std::string ok = R"("method":"*","when":"before_commit")";
  EXPECT_THAT(Refusal("[]"), HasSubstr("must be a JSON object"));
  EXPECT_THAT(Refusal(R"({"when":"before_commit","action":"fail"})"),
              HasSubstr("method: required"));
  EXPECT_THAT(Refusal("{" + ok + R"(,"action":"explode"})"),
              HasSubstr(R"(action: "explode" is not one of fail, delay, drop_reply)"));
  EXPECT_THAT(Refusal("{" + ok + R"(,"action":"fail","code":"OK"})"), HasSubstr("code: \"OK\""));
  EXPECT_THAT(Refusal("{" + ok + R"(,"action":"fail","duration":"1s"})"),
              HasSubstr("duration: not allowed with action fail"));
  EXPECT_THAT(Refusal("{" + ok + R"(,"action":"delay"})"), HasSubstr("duration: required"));
  EXPECT_THAT(Refusal("{" + ok + R"(,"action":"delay","duration":1})"),
              HasSubstr("duration: must be a string"));
  EXPECT_THAT(Refusal("{" + ok + R"(,"action":"delay","duration":"2h"})"),
              HasSubstr("duration: 2h is outside 0s to 1h"));
  EXPECT_THAT(Refusal("{" + ok + R"(,"action":"fail","probability":1.5})"),
              HasSubstr("probability"));
  EXPECT_THAT(Refusal("{" + ok + R"(,"action":"fail","count":0})"), HasSubstr("count"));
  EXPECT_THAT(Refusal("{" + ok + R"(,"action":"fail","resource":"q"})"), HasSubstr("resource"));
  EXPECT_THAT(Refusal("{" + ok + R"(,"action":"fail","lasts":"0s"})"), HasSubstr("lasts: 0s"));
  EXPECT_THAT(Refusal("{" + ok + R"(,"action":"fail","probabilty":1})"),
              HasSubstr("did you mean probability?"));
}

}  // namespace
}  // namespace sluice::admin
