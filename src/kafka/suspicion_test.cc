// SPDX-License-Identifier: Apache-2.0
#include "kafka/suspicion.h"

#include <gtest/gtest.h>

namespace sluice::kafka {
namespace {

env::MonotonicTime At(int seconds) { return env::MonotonicTime(std::chrono::seconds(seconds)); }

TEST(Suspicion, OnlyDenialsThatGoOnAreBelieved) {
  Suspicion suspicion;
  for (const int seconds : {0, 2, 6, 9, 10})
    EXPECT_FALSE(suspicion.Confirm(At(seconds))) << seconds;
  EXPECT_TRUE(suspicion.Confirm(At(11)));
  suspicion.Clear();
  EXPECT_FALSE(suspicion.Confirm(At(12)));
}

}  // namespace
}  // namespace sluice::kafka
