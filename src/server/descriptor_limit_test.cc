// SPDX-License-Identifier: Apache-2.0
#include "server/descriptor_limit.h"

#include <gtest/gtest.h>
#include <sys/resource.h>

#include <limits>

namespace sluice::server {
namespace {

TEST(DescriptorLimit, TheSoftLimitIsRaisedToTheHardOne) {
  rlimit saved{};
  ASSERT_EQ(::getrlimit(RLIMIT_NOFILE, &saved), 0);
  rlimit lowered = saved;
  lowered.rlim_cur = saved.rlim_max / 2;
  ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &lowered), 0);
  EXPECT_EQ(RaiseDescriptorLimit(), saved.rlim_max);
  rlimit now{};
  ASSERT_EQ(::getrlimit(RLIMIT_NOFILE, &now), 0);
  EXPECT_EQ(now.rlim_cur, saved.rlim_max);
  ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &saved), 0);
}

TEST(DescriptorLimit, EachAdditionalAttemptOrPushNeedsOneAndAHalfDescriptors) {
  config::ServerOptions options;
  const std::uint64_t before = DescriptorsNeeded(options);
  EXPECT_GT(before, 10'000U);  // the connections alone
  options.limits.in_flight_max += 1000;
  EXPECT_EQ(DescriptorsNeeded(options), before + 1500);
  options.message_limits.pushes_max += 1000;
  EXPECT_EQ(DescriptorsNeeded(options), before + 3000);
}

TEST(DescriptorLimit, ConnectionsLeaveRoomForFilesAndRequests) {
  config::ServerOptions options;
  constexpr int kAll = 10'000;
  EXPECT_EQ(ConnectionsMax(0, options), kAll) << "the limit is not known";
  EXPECT_EQ(ConnectionsMax(DescriptorsNeeded(options), options), kAll);
  EXPECT_EQ(ConnectionsMax(std::numeric_limits<std::uint64_t>::max(), options), kAll);
  // 1024 for files, and half of the rest.
  EXPECT_EQ(ConnectionsMax(4096, options), (4096 - 1024) / 2);
  // Files need less than half of a limit so low.
  EXPECT_EQ(ConnectionsMax(1024, options), 1024 / 2 / 2);
  EXPECT_EQ(ConnectionsMax(1, options), 1);
  // With few attempts and pushes, connections get the rest.
  options.limits.in_flight_max = 1;
  options.message_limits.pushes_max = 1;
  EXPECT_EQ(ConnectionsMax(DescriptorsNeeded(options), options), kAll);
}

}  // namespace
}  // namespace sluice::server
