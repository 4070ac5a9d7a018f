// SPDX-License-Identifier: Apache-2.0
#include "listener/authority.h"

#include <gtest/gtest.h>

namespace sluice::listener {
namespace {

std::string Read(std::string_view text) {
  const std::optional<Authority> authority = Authority::Parse(text);
  if (!authority) return "none";
  return authority->ToString() + (authority->is_address ? " address" : " name");
}

TEST(Authority, HostsAreNormalized) {
  EXPECT_EQ(Read("localhost"), "localhost name");
  EXPECT_EQ(Read("LocalHost.:8085"), "localhost:8085 name");
  EXPECT_EQ(Read("my_service-1.ns.svc"), "my_service-1.ns.svc name");
  EXPECT_EQ(Read("sluice.example:"), "sluice.example name");
}

TEST(Authority, AddressesAreRecognizedInAllFormsThatBrowsersAccept) {
  EXPECT_EQ(Read("127.0.0.1:8085"), "127.0.0.1:8085 address");
  EXPECT_EQ(Read("127.1"), "127.1 address");
  EXPECT_EQ(Read("0x7f000001"), "0x7f000001 address");
  EXPECT_EQ(Read("[::1]:8085"), "[::1]:8085 address");
  EXPECT_EQ(Read("[FE80::1%eth0]"), "[fe80::1] address");
  EXPECT_EQ(Read("127.0.0.1.evil.example"), "127.0.0.1.evil.example name");
  EXPECT_EQ(Read("1.2.3.4.5"), "1.2.3.4.5 name");
}

TEST(Authority, InvalidAuthoritiesAreRejected) {
  for (const std::string_view text :
       {"", ".", ":80", "a b", "a/b", "user@localhost", "localhost:80x", "::1", "[::1", "[]",
        "[localhost]", "[::1]x", "h\xc3\xa9", "localhost:80:80"}) {
    EXPECT_EQ(Read(text), "none") << text;
  }
}

TEST(Authority, OnlyLocalhostAndItsSubdomainsAreLocal) {
  EXPECT_TRUE(Authority::Parse("localhost.")->IsLocalhost());
  EXPECT_TRUE(Authority::Parse("a.b.LOCALHOST:1")->IsLocalhost());
  EXPECT_FALSE(Authority::Parse("notlocalhost")->IsLocalhost());
  EXPECT_FALSE(Authority::Parse("localhost.evil.example")->IsLocalhost());
}

TEST(WebOrigin, TheDefaultPortIsOmitted) {
  EXPECT_EQ(WebOrigin::Parse("HTTP://H:80")->ToString(), "http://h");
  EXPECT_EQ(WebOrigin::Parse("https://h:443")->ToString(), "https://h");
  EXPECT_EQ(WebOrigin::Parse("https://h:80")->ToString(), "https://h:80");
  EXPECT_EQ(WebOrigin::Parse("chrome-extension://abc")->ToString(), "chrome-extension://abc");
  for (const std::string_view text :
       {"", "null", "h:80", "://h", "http://", "http://h/", "a b://h"})
    EXPECT_FALSE(WebOrigin::Parse(text)) << text;
}

TEST(WebOrigin, SameOriginMeansSameHostAndPort) {
  const auto is_of = [](std::string_view page, std::string_view served) {
    return WebOrigin::Parse(page)->IsSameOrigin(*Authority::Parse(served));
  };
  EXPECT_TRUE(is_of("http://localhost:8085", "LOCALHOST:8085"));
  EXPECT_TRUE(is_of("http://h", "h:80"));
  EXPECT_TRUE(is_of("https://h", "h"));
  EXPECT_FALSE(is_of("http://localhost:4200", "localhost:8085"));
  EXPECT_FALSE(is_of("http://h", "h:8085"));
  EXPECT_FALSE(is_of("http://a", "b"));
}

}  // namespace
}  // namespace sluice::listener
