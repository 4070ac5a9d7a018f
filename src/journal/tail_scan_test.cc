// SPDX-License-Identifier: Apache-2.0
#include "journal/tail_scan.h"

#include <gtest/gtest.h>

namespace sluice::journal::tail_scan_test {
namespace {

Header FrameOf(std::uint64_t cluster, Offset predecessor) {
  return {Kind::kFrame, cluster, 99, {98, predecessor}};
}

TEST(TailScan, ANodeWithoutDataLearnsTheClusterAndThenRefusesAnother) {
  TailScan scan(/*cluster_id=*/0, /*from=*/10, {});
  EXPECT_TRUE(scan.Identify(10, FrameOf(1, 9)).value_or(false));
  EXPECT_TRUE(scan.is_identified());
  EXPECT_EQ(scan.cluster_id(), 1u);
  EXPECT_TRUE(absl::IsFailedPrecondition(scan.Identify(11, FrameOf(2, 10)).status()));
}

TEST(TailScan, StrayRecordsProveNothing) {
  for (const std::uint64_t cluster : {1u, 2u}) {
    TailScan scan(/*cluster_id=*/1, /*from=*/0, {});
    const Header founder{Kind::kClaim, cluster, cluster};
    EXPECT_FALSE(scan.Identify(1, founder).value_or(true));
    EXPECT_FALSE(scan.Identify(2, FrameOf(cluster, 2)).value_or(true));
    EXPECT_FALSE(scan.is_identified());
    EXPECT_EQ(scan.Identify(0, founder).ok(), cluster == 1) << "the first founder is not a stray";
    EXPECT_EQ(scan.is_identified(), cluster == 1);
  }
}

TEST(TailScan, WhatItKnowsOfRecoveriesNeverGoesBack) {
  TailScan scan(1, 0, {2, 20, 10});
  scan.Learn({1, 5, 5});
  EXPECT_EQ(scan.recoveries(), (Recoveries{2, 20, 10}));
  scan.Learn({3, 30, 25});
  EXPECT_EQ(scan.recoveries(), (Recoveries{3, 30, 25}));
}

TEST(TailScan, ARecoveryAppliesOnlyIfItsWriterCannotHaveMissedAnother) {
  const auto applies = [](TailScan& scan, Offset offset, Offset read_to) {
    const Recoveries before = scan.recoveries();
    const bool is_applied = scan.Learn(offset, {.count = 9, .read_to = read_to, .base_id = 7});
    EXPECT_EQ(scan.recoveries(), is_applied ? (Recoveries{9, offset, offset}) : before);
    return is_applied;
  };
  TailScan complete(1, /*from=*/10, {});
  EXPECT_TRUE(applies(complete, 15, 10));
  EXPECT_FALSE(applies(complete, 16, 15));
  EXPECT_TRUE(applies(complete, 17, 16)) << "the one that it missed is void";

  TailScan partial(1, /*from=*/10, {});
  EXPECT_FALSE(applies(partial, 15, 9)) << "one may lie before the scan";
  EXPECT_FALSE(applies(partial, 16, 15)) << "the one at 15 may be valid";
  EXPECT_TRUE(applies(partial, 17, 17));

  TailScan informed(1, /*from=*/10, {.count = 1, .last = 12});
  EXPECT_FALSE(applies(informed, 15, 12));
  EXPECT_TRUE(applies(informed, 16, 13));
}

}  // namespace
}  // namespace sluice::journal::tail_scan_test
