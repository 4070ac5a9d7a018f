// SPDX-License-Identifier: Apache-2.0
#include "sink_runner/run/failure_policies.h"

#include <gtest/gtest.h>

namespace sluice::sink_runner {
namespace {

TEST(FailurePolicies, ARunThatDroppedAllRecordsFails) {
  EXPECT_TRUE(CheckNotAllDropped(0, 0).ok()) << "an input that did not grow";
  EXPECT_TRUE(CheckNotAllDropped(3, 2).ok());
  EXPECT_TRUE(absl::IsFailedPrecondition(CheckNotAllDropped(3, 3)));
}

}  // namespace
}  // namespace sluice::sink_runner
