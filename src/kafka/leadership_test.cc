// SPDX-License-Identifier: Apache-2.0
#include "kafka/leadership.h"

#include <gtest/gtest.h>

#include <vector>

namespace sluice::kafka {
namespace {

BrokerId LeaderOf(const std::vector<Leadership>& reports) { return Prevailing(reports).leader; }

TEST(Leadership, TheMajorityPrevails) {
  // Broker 2 was partitioned before broker 1 caught up and was elected.
  const Leadership stale{.leader = 0, .in_sync = {0, 2}};
  const Leadership current{.leader = 1, .in_sync = {0, 1}};
  EXPECT_EQ(LeaderOf({stale, current, current}), 1);
  EXPECT_EQ(LeaderOf({current, current, stale}), 1);
  EXPECT_EQ(LeaderOf({stale}), 0);
  EXPECT_EQ(LeaderOf({stale, {}, {}}), kNoBroker);
}

TEST(Leadership, InATieTheSuccessorPrevails) {
  const Leadership stale{.leader = 0, .in_sync = {0, 1, 2}};
  const Leadership current{.leader = 1, .in_sync = {1, 2}};
  EXPECT_EQ(LeaderOf({stale, current}), 1);
  EXPECT_EQ(LeaderOf({current, stale}), 1);
}

TEST(Leadership, OnlyLiveInSyncReplicasAreContacted) {
  Leadership report{
      .leader = 1, .in_sync = {1, 2, 3}, .addresses = {{0, "a:1"}, {1, "b:1"}, {2, "[::1]:2"}}};
  EXPECT_EQ(InSyncAddresses(report), "b:1,[::1]:2");
  report.in_sync.clear();
  EXPECT_EQ(InSyncAddresses(report), "b:1");
  EXPECT_EQ(InSyncAddresses({}), "");
}

}  // namespace
}  // namespace sluice::kafka
