// SPDX-License-Identifier: Apache-2.0
#include "dispatch/http_date.h"

#include <gtest/gtest.h>

#include <optional>

namespace sluice::dispatch {
namespace {

TEST(HttpDate, TheFormatsOfTheStandardAndOfCommonLanguagesAreRead) {
  for (const char* text : {
           "Fri, 15 Jan 2027 08:00:00 GMT",
           "Friday, 15-Jan-27 08:00:00 GMT",
           "Fri Jan 15 08:00:00 2027",
           "Fri, 15-Jan-2027 08:00:00 UTC",
           "fri, 15 jan 2027 8:00 z",
           "Thu, 14 Jan 2027 22:00:00 HST",
           "Fri, 15 Jan 2027 00:00:00 PST",
           "Fri, 15 Jan 2027 13:30:00 +0530",
           "15 January 2027 06:30:00 -01:30",
           "Fri Jan 15 09:00:00 CET 2027",
           "Fri Jan 15 03:00:00 -0500 2027",
           "Fri Jan 15 2027 09:00:00 GMT+0100 (Central European Standard Time)",
           "2027 Jan 15 08:00:00",
           "Fri, 15 Jan 2027 08:00:00 GMT, Fri, 15 Jan 2027 09:00:00 GMT",
       }) {
    EXPECT_EQ(ParseHttpDate(text), absl::FromUnixSeconds(1'800'000'000)) << text;
  }
}

TEST(HttpDate, ADateWithAMissingOrUnknownPartIsNotGuessed) {
  for (const char* text :
       {"", "Fri, 15 Jan 2027", "Fri, 15 Jan 08:00:00 GMT", "15 01 2027 08:00:00 GMT",
        "Jan 15, 2027 8:00:00 PM", "Fri, 15 Jan 2027 08:00:00 IST", "Fri, 15 Jan 2027 25:00:00 GMT",
        "Fri, 15 Jan 99999999999 08:00:00 GMT"}) {
    EXPECT_EQ(ParseHttpDate(text), std::nullopt) << text;
  }
}

}  // namespace
}  // namespace sluice::dispatch
