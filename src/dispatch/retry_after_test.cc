// SPDX-License-Identifier: Apache-2.0
#include "dispatch/retry_after.h"

#include <gtest/gtest.h>

#include <map>
#include <string>

namespace sluice::dispatch {
namespace {

TEST(RetryAfter, IsUnderstoodOrIgnoredButNeverMisread) {
  const Time now = absl::FromUnixSeconds(1'800'000'000);  // 2027-01-15 08:00:00
  const std::map<std::string, int> seconds = {{"120", 120},
                                              {" 7\r", 7},
                                              {"0.9", 1},
                                              {"2.0", 2},
                                              {"500ms", 1},
                                              {"1m30s", 90},
                                              {"5, 5", 5},
                                              {"30 seconds", 30},
                                              {"1800000003", 3},
                                              {"1800000002.5", 3},
                                              {"1800000003000", 3},
                                              {"1800000003000000", 3},
                                              {"Fri, 15 Jan 2027 08:00:09 GMT", 9},
                                              {"Friday, 15-Jan-27 08:00:09 GMT", 9},
                                              {"Fri Jan 15 08:00:09 2027", 9},
                                              {"2027-01-15T09:00:04+01:00", 4},
                                              {"1799999999", 0},
                                              {"Fri, 15 Jan 2027 07:00:00 GMT", 0},
                                              {"2027-01-15", 0},
                                              {"", 0},
                                              {"-5", 0},
                                              {"soon", 0},
                                              {"inf", 0},
                                              {"nan", 0},
                                              {"1e999", 0},
                                              {"9999999999", 0}};
  for (const auto& [text, expected] : seconds) {
    EXPECT_EQ(ParseRetryAfter(text, now), absl::Seconds(expected)) << text;
  }
}

}  // namespace
}  // namespace sluice::dispatch
