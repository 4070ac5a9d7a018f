// SPDX-License-Identifier: Apache-2.0
#include "access/resource_pattern.h"

#include <gtest/gtest.h>

namespace sluice::access {
namespace {

bool Covers(std::string_view pattern, std::string_view resource) {
  const StatusOr<ResourcePattern> parsed = ResourcePattern::Parse(pattern);
  EXPECT_TRUE(parsed.ok()) << pattern;
  return parsed.ok() && parsed->Covers(resource);
}

TEST(ResourcePattern, CoversTheResourceAndAllBelowIt) {
  EXPECT_TRUE(Covers("projects/shop", "projects/shop"));
  EXPECT_TRUE(Covers("projects/shop", "projects/shop/topics/orders"));
  EXPECT_FALSE(Covers("projects/shop", "projects/shop2"));
  EXPECT_FALSE(Covers("projects/shop", "projects"));
  EXPECT_FALSE(Covers("projects/shop/topics/orders", "projects/shop"));
  EXPECT_FALSE(Covers("projects/shop", ""));
}

TEST(ResourcePattern, AWildcardStaysWithinItsSegment) {
  EXPECT_TRUE(Covers("projects/*/topics/orders-*", "projects/a/topics/orders-eu"));
  EXPECT_FALSE(Covers("projects/*/topics/orders-*", "projects/a/topics/mail"));
  EXPECT_FALSE(Covers("projects/a*", "projects"));
  EXPECT_FALSE(Covers("projects/*/queues/q", "projects/p/locations/l/queues/q"));
  EXPECT_TRUE(Covers("projects/shop-*", "projects/shop-eu/locations/l/queues/q/tasks/t"));
  EXPECT_FALSE(Covers("projects/*", "")) << "the server is not a project";
}

TEST(ResourcePattern, AStarAloneIsEverything) {
  EXPECT_TRUE(Covers("*", ""));
  EXPECT_TRUE(Covers("*", "projects/p"));
}

TEST(ResourcePattern, OtherTextIsRefused) {
  for (const std::string_view text :
       {"", "shop", "projects/", "projects//topics", "project/p", "projects/p/", "**"}) {
    EXPECT_FALSE(ResourcePattern::Parse(text).ok()) << text;
  }
}

TEST(FitsWildcards, MatchesAsShellsDo) {
  EXPECT_TRUE(FitsWildcards("", "*"));
  EXPECT_FALSE(FitsWildcards("ab", "a?")) << "no other character is special";
  EXPECT_TRUE(FitsWildcards("aXbXc", "a*b*c"));
  EXPECT_TRUE(FitsWildcards("aabab", "a*ab"));
  EXPECT_FALSE(FitsWildcards("aaba", "a*ab"));
  EXPECT_FALSE(FitsWildcards("a", ""));
  EXPECT_TRUE(FitsWildcards("", ""));
}

TEST(ResourcePattern, AWildcardCoversNothingAboveIt) {
  EXPECT_TRUE(Covers("projects/p/topics/*", "projects/p/topics/t"));
  for (const char* above : {"projects/p/topics", "projects/p", "projects", ""}) {
    EXPECT_FALSE(Covers("projects/p/topics/*", above)) << above;
    EXPECT_FALSE(Covers("projects/*/*/*", above)) << above;
  }
  EXPECT_FALSE(Covers("projects/p/topics/*", "projects/p2/topics/t"));
  EXPECT_FALSE(Covers("projects/*/topics/t", "projects/p/topics/t2"));
}

TEST(ResourcePattern, AStarInANameIsNoWildcard) {
  EXPECT_FALSE(Covers("projects/shop", "projects/*"));
  EXPECT_FALSE(Covers("projects/shop-*", "projects/*"));
  EXPECT_FALSE(ResourcePattern::Of("projects/*").Covers("projects/shop"));
  EXPECT_TRUE(ResourcePattern::Of("projects/*").Covers("projects/*/topics/t"));
}

}  // namespace
}  // namespace sluice::access
