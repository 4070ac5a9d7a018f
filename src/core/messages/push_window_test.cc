// SPDX-License-Identifier: Apache-2.0
#include "core/messages/push_window.h"

#include <gtest/gtest.h>

namespace sluice::core {
namespace {

const Time kOpened = absl::FromUnixSeconds(1'800'000'000);

TEST(PushWindow, GrowsWithQuickSuccessesUpToItsLimit) {
  PushWindow window({.first = 2, .most = 4});
  EXPECT_EQ(window.Allowed(kOpened), 2);
  window.OnSuccess(absl::Milliseconds(5));
  EXPECT_EQ(window.Allowed(kOpened), 3);
  window.OnSuccess(absl::Seconds(2));  // slow: no more at once
  EXPECT_EQ(window.Allowed(kOpened), 3);
  for (int i = 0; i < 9; ++i) window.OnSuccess(absl::Milliseconds(5));
  EXPECT_EQ(window.Allowed(kOpened), 4);
}

TEST(PushWindow, PausesLongerWithEachFailure) {
  PushWindow window({.first = 8});
  Time now = kOpened;
  window.OnFailure(now, true);
  EXPECT_EQ(window.Allowed(now), 0);
  EXPECT_EQ(window.paused_until(), now + absl::Milliseconds(100));
  window.OnFailure(now, true);  // of the same moment
  EXPECT_EQ(window.paused_until(), now + absl::Milliseconds(100));
  now = window.paused_until();
  EXPECT_EQ(window.Allowed(now), 4);
  window.OnFailure(now, true);
  EXPECT_EQ(window.paused_until(), now + absl::Milliseconds(200));
  for (int i = 0; i < 20; ++i) {
    now = window.paused_until();
    window.OnFailure(now, true);
  }
  EXPECT_EQ(window.paused_until(), now + absl::Seconds(60));
  window.OnSuccess(absl::Milliseconds(5));
  EXPECT_EQ(window.Allowed(now), 2);
}

TEST(PushWindow, DoesNotPauseWithARetryPolicy) {
  PushWindow window({.first = 8});
  window.OnFailure(kOpened, false);
  EXPECT_EQ(window.Allowed(kOpened), 4);
}

}  // namespace
}  // namespace sluice::core
