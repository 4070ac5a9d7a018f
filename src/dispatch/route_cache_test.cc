// SPDX-License-Identifier: Apache-2.0
#include "dispatch/route_cache.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

namespace sluice::dispatch::route_cache_test {
namespace {

TEST(RouteCache, NoSpellingOfADeniedHostIsAllowed) {
  RouteCache routes({{}, {*HostPattern::Parse("denied.example")}}, {});
  for (const char* url :
       {"http://denied.example", "HTTPS://DENIED.example.:8/", "http://%64enied.example/",
        "http://good.example@denied.example/", "http://denied.example?@good.example",
        "http://denied.example#@good.example", "http:///denied.example/", "http:/denied.example/",
        "http:/denied.example//good.example/",
        "http://\xef\xbd\x84"
        "enied.example/"}) {
    EXPECT_TRUE(routes.Find(url)->failure.has_value()) << url;
  }
  EXPECT_FALSE(routes.Find("http://denied.example@good.example/")->failure.has_value());
}

TEST(RouteCache, ThePortDefaultsToThatOfTheScheme) {
  RouteCache routes({}, {});
  EXPECT_EQ(routes.Find("https://a.example/")->destination.ToString(), "a.example:443");
  EXPECT_EQ(routes.Find("http://[::1]/")->destination.ToString(), "[::1]:80");
}

TEST(RouteCache, TheHostHeaderHasAnAddressInItsUsualForm) {
  RouteCache routes({}, {});
  EXPECT_EQ(routes.Find("http://0x7f.1:80/")->authority, "127.0.0.1");
  EXPECT_EQ(routes.Find("http://[2001:db8:0:0:0:0:0:1]:81/")->authority, "[2001:db8::1]:81");
  EXPECT_EQ(routes.Find("http://[::ffff:7f00:1]/")->authority, "[::ffff:7f00:1]");
  EXPECT_EQ(routes.Find("https://[2001:db8::1%25lo]/")->authority, "[2001:db8::1]");
  EXPECT_EQ(routes.Find("https://[2001:db8::1%25lo]/")->host, "2001:db8::1%lo");
  EXPECT_EQ(routes.Find("https://A.example.:80/")->authority, "A.example.:80");
}

TEST(RouteCache, TheUserInAUrlBecomesAnAuthorization) {
  RouteCache routes({}, {});
  EXPECT_EQ(routes.Find("http://a.example/@")->authorization, "");
  EXPECT_EQ(routes.Find("http://ann@a.example/")->authorization, "Basic YW5uOg==");       // ann:
  EXPECT_EQ(routes.Find("http://a:5%%40%@a.example/")->authorization, "Basic YTo1JUAl");  // a:5%@%
}

TEST(RouteCache, DefaultsApplyToTheTargetBehindAProxy) {
  RouteCache routes({}, {.for_http = *HttpProxy::Parse("proxy.example:3128")});
  for (const char* url : {"http://169.254.169.254/", "http://0xa9fea9fe/", "http://[fe80::1%25lo]/",
                          "http://metadata.google.internal/"}) {
    EXPECT_THAT(routes.Find(url)->failure.value_or(""), testing::HasSubstr("default rule")) << url;
  }
  EXPECT_TRUE(routes.Find("http://a.example/")->NeedsLookup());
  EXPECT_FALSE(routes.Find("http://192.0.2.1/")->NeedsLookup());
  EXPECT_FALSE(routes.Find("https://a.example/")->NeedsLookup());
}

TEST(RouteCache, OneOriginHasOneRouteAndTheLeastRecentlyUsedIsEvicted) {
  constexpr std::size_t kRoutesMax = 4;
  RouteCache routes({}, {}, kRoutesMax);
  const auto busy = routes.Find("http://a.example/x");
  const auto quiet = routes.Find("http://b.example/");
  for (std::size_t i = 0; i < kRoutesMax; ++i) {
    EXPECT_NE(routes.Find(fmt::format("http://h{}.example/", i)), nullptr);
    EXPECT_EQ(routes.Find("http://a.example?y"), busy);
  }
  EXPECT_EQ(routes.size(), kRoutesMax);
  EXPECT_NE(routes.Find("http://b.example/"), quiet);
}

}  // namespace
}  // namespace sluice::dispatch::route_cache_test
