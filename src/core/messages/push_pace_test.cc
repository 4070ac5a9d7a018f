// SPDX-License-Identifier: Apache-2.0
// The pace of pushes without a retry policy, when the endpoint refuses many messages.

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <random>
#include <utility>

#include "core/messages/testing/message_machine_harness.h"

namespace sluice::core::push_pace_test {
namespace {

/// An endpoint that answers every message except "good" with `status`, until `ready_after` has
/// passed since it first saw that message.
struct Endpoint {
  Endpoint(int failure_status, bool has_dead_letters, const MessageLimits& limits = {})
      : status(failure_status), h(limits) {
    h.DisableChecks();
    h.MakeTopic("top");
    h.MakeTopic("dead");
    SubscriptionConfig config;
    config.push = PushTarget{.endpoint = "http://endpoint/"};
    if (has_dead_letters) config.dead_letters = {testing::TestTopic("dead"), 5};
    h.MakeSubscription("sub", "top", std::move(config));
  }

  void RunFor(Duration span) {
    for (const Time end = h.now() + span; h.now() < end; h.Settle()) {
      for (const StartPush& push : std::exchange(h.pushes(), {})) {
        ++requests;
        const Time seen =
            first_seen.try_emplace(push.message.token.sequence, h.now()).first->second;
        const bool is_good = push.message.view().data() == "good" || h.now() - seen >= ready_after;
        h.machine().PushFinished(
            push.id,
            {.kind = is_good ? PushOutcome::Kind::kAcknowledged : PushOutcome::Kind::kRefused,
             .http_status = is_good ? 200 : status},
            h.now());
      }
      h.Skip(std::min(end, h.machine().NextDeadline()) - h.now());
    }
  }

  int status;
  testing::MessageMachineHarness h;
  int requests = 0;
  Duration ready_after = absl::InfiniteDuration();
  std::map<MessageSequence, Time> first_seen;
};

TEST(PushPace, AGoodMessageGetsPastABatchOfBadOnesWithinTenMinutes) {
  for (const int status : {302, 400, 404, 422, 500}) {
    for (const bool has_dead_letters : {false, true}) {
      Endpoint endpoint(status, has_dead_letters);
      endpoint.h.Publish("top", testing::Messages(200));
      endpoint.h.PublishData("top", {"good"});
      endpoint.RunFor(absl::Minutes(10));
      EXPECT_EQ(endpoint.h.Stats("sub").acknowledged, 1u) << status;
    }
  }
}

TEST(PushPace, AnOutageCausesNoMoreDeadLettersThanWithOnePauseForAllAttempts) {
  MessageLimits one_pause;
  one_pause.push.first_attempt_pause_max = one_pause.push.pause_max;
  for (unsigned seed = 0; seed < 100; ++seed) {
    std::mt19937 random(seed);
    const int status = seed % 10 == 0 ? 503 : 500;
    const int backlog = 1 + static_cast<int>(random() % (4u << random() % 11));
    const int arrivals = 1 + static_cast<int>(random() % (1u << random() % 10));
    Endpoint ours(status, true);
    Endpoint other(status, true, one_pause);
    for (Endpoint* each : {&ours, &other}) {
      for (int n = 0; n < arrivals; ++n) {
        each->h.Publish("top", testing::Messages(n == 0 ? backlog : 1));
        each->RunFor(absl::Seconds(3600 / arrivals));
      }
    }
    SCOPED_TRACE(fmt::format("{} messages, and then {}", backlog, arrivals - 1));
    EXPECT_LE(ours.h.Stats("sub").dead_lettered, other.h.Stats("sub").dead_lettered);
    EXPECT_LE(ours.requests, status == 500 ? 3600 : other.requests);
  }
}

TEST(PushPace, NewMessagesDoNotStarveRetriesThatWouldSucceed) {
  MessageLimits one_pause;
  one_pause.push.first_attempt_pause_max = one_pause.push.pause_max;
  for (const int ready_seconds : {30, 60, 120, 300}) {
    for (const int gap_seconds : {1, 3, 10}) {
      Endpoint ours(409, false);
      Endpoint other(409, false, one_pause);
      for (Endpoint* each : {&ours, &other}) {
        each->ready_after = absl::Seconds(ready_seconds);
        for (int n = 0; n < 1800 / gap_seconds; ++n) {
          each->h.Publish("top", testing::Messages(1));
          each->RunFor(absl::Seconds(gap_seconds));
        }
      }
      EXPECT_GE(10 * ours.h.Stats("sub").acknowledged, 9 * other.h.Stats("sub").acknowledged)
          << "ready after " << ready_seconds << " s, with a message every " << gap_seconds << " s";
    }
  }
}

}  // namespace
}  // namespace sluice::core::push_pace_test
