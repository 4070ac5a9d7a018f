// SPDX-License-Identifier: Apache-2.0
#include "core/messages/push_window.h"

#include <gtest/gtest.h>

#include <deque>
#include <vector>

namespace sluice::core {
namespace {

const Time kOpened = absl::FromUnixSeconds(1'800'000'000);

const Duration kPushTimeout = absl::Seconds(10);

struct PushRun {
  Duration total;
  Duration latency_max;
};

/// Pushes to a handler that serves `workers` requests at a time and queues the others.
PushRun PushToHandler(PushWindow& window, int messages, std::size_t workers,
                      Duration service_time) {
  std::vector<Time> free_at(workers, kOpened);
  std::deque<std::pair<Time, PushSuccess>> open;
  Time now = kOpened;
  PushRun run;
  while (messages > 0 || !open.empty()) {
    for (; messages > 0 && std::ssize(open) < window.Allowed(now); --messages) {
      Time& end = free_at[static_cast<std::size_t>(messages) % workers];
      end = std::max(end, now) + service_time;
      open.push_back({end, {end - now, kPushTimeout, static_cast<int>(open.size()) + 1}});
    }
    auto [end, push] = open.front();
    push.open_at_end = static_cast<int>(open.size());
    open.pop_front();
    now = end;
    window.OnSuccess(push);
    run = {now - kOpened, std::max(run.latency_max, push.latency)};
  }
  return run;
}

TEST(PushWindow, KeepsRoomBesideALostRequestWhileTheEndpointIsMostlyHealthy) {
  PushWindow window({});
  for (const bool is_mostly_healthy : {true, false}) {
    for (int i = 0; i < 4; ++i)
      window.OnFailure(kOpened, {.started_at = kOpened, .is_mostly_healthy = is_mostly_healthy});
    EXPECT_EQ(window.Allowed(kOpened), is_mostly_healthy ? 2 : 1);
  }
}

TEST(PushWindow, GrowsToItsLimitWhateverTheLatencyAndRecoversAfterFailures) {
  PushWindow window({});
  for (const Duration latency : {absl::Milliseconds(5), absl::Seconds(2), absl::Seconds(9)}) {
    EXPECT_LE(PushToHandler(window, 5000, 1000, latency).total, 16 * latency);
    EXPECT_EQ(window.Allowed(kOpened), 1000);
    for (int i = 0; i < 20; ++i) window.OnFailure(kOpened, {.pauses = false});
  }
}

TEST(PushWindow, KeepsAHandlerWithFewWorkersBusyWithoutTimeouts) {
  for (const Duration latency : {absl::Milliseconds(200), absl::Seconds(2)}) {
    PushWindow window({});
    const PushRun run = PushToHandler(window, 2000, 8, latency);
    EXPECT_LE(run.latency_max, kPushTimeout);
    EXPECT_LT(run.total, 1.1 * 2000 / 8 * latency);
  }
}

TEST(PushWindow, ATrickleDoesNotPrepareABurstForASlowHandler) {
  PushWindow window({});
  for (int i = 0; i < 1000; ++i) PushToHandler(window, 1, 4, absl::Seconds(2));
  EXPECT_LT(window.Allowed(kOpened), 10);
}

TEST(PushWindow, PausesLongerWithEachFailure) {
  PushWindow window({.first = 8});
  Time now = kOpened;
  window.OnFailure(now, {.pauses = true});
  EXPECT_EQ(window.Allowed(now), 0);
  EXPECT_EQ(window.paused_until(), now + absl::Milliseconds(100));
  window.OnFailure(now, {.pauses = true});  // of the same moment
  EXPECT_EQ(window.paused_until(), now + absl::Milliseconds(100));
  now = window.paused_until();
  EXPECT_EQ(window.Allowed(now), 4);
  window.OnFailure(now, {.pauses = true});
  EXPECT_EQ(window.paused_until(), now + absl::Milliseconds(200));
  for (int i = 0; i < 20; ++i) {
    now = window.paused_until();
    window.OnFailure(now, {.pauses = true});
  }
  EXPECT_EQ(window.paused_until(), now + absl::Seconds(60));
  window.OnSuccess({absl::Milliseconds(5), kPushTimeout});
  EXPECT_EQ(window.Allowed(now), 2);
}

TEST(PushWindow, DoesNotPauseWithARetryPolicy) {
  PushWindow window({.first = 8});
  window.OnFailure(kOpened, {.pauses = false});
  EXPECT_EQ(window.Allowed(kOpened), 4);
}

TEST(PushWindow, ASlowResponseNeverClosesTheWindow) {
  PushWindow window({.first = 1});
  const Time now = absl::UnixEpoch();
  const Duration timeout = absl::Seconds(10);
  for (int i = 0; i < 4; ++i) window.OnSuccess({absl::Milliseconds(1), timeout});
  for (int i = 0; i < 2; ++i) window.OnFailure(now, {.pauses = false});
  window.OnSuccess({.latency = timeout, .timeout = timeout, .open_at_start = 2});
  EXPECT_EQ(window.Allowed(now), 1);
}

}  // namespace
}  // namespace sluice::core
