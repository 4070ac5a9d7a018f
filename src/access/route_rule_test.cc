// SPDX-License-Identifier: Apache-2.0
#include "access/route_rule.h"

#include <gtest/gtest.h>

namespace sluice::access::route_rule_test {
namespace {

TEST(RouteRule, MatchesItsOwnVerbAndHeadForGet) {
  constexpr RouteRule kGet{"GET", "/a"};
  constexpr RouteRule kPost{"POST", "/a"};
  EXPECT_TRUE(kGet.MatchesVerb("GET") && kGet.MatchesVerb("HEAD") && kPost.MatchesVerb("POST"));
  EXPECT_FALSE(kGet.MatchesVerb("POST") || kPost.MatchesVerb("GET") || kPost.MatchesVerb("HEAD"));
}

TEST(RouteRule, MatchesLongerPathsOnlyWithAStar) {
  constexpr RouteRule kExact{"GET", "/health"};
  EXPECT_TRUE(kExact.MatchesPath("/health"));
  for (const char* path : {"/health/", "/healthy", "/healt", "/x/health"}) {
    EXPECT_FALSE(kExact.MatchesPath(path)) << path;
  }
  constexpr RouteRule kBelow{"GET", "/ui/*"};
  EXPECT_TRUE(kBelow.MatchesPath("/ui/") && kBelow.MatchesPath("/ui/a/b"));
  for (const char* path : {"/ui", "/uix", "/x/ui/a"})
    EXPECT_FALSE(kBelow.MatchesPath(path)) << path;
}

TEST(RouteRule, IsOpenOnlyIfItNeedsNeitherAPermissionNorACaller) {
  EXPECT_TRUE((RouteRule{"GET", "/a"}.is_open_to_all()));
  EXPECT_FALSE((RouteRule{"GET", "/a", Permission("sluice.time.get")}.is_open_to_all()));
  EXPECT_FALSE((RouteRule{"GET", "/a", {}, RouteRule::Resource::kCaller}.is_open_to_all()));
}

}  // namespace
}  // namespace sluice::access::route_rule_test
