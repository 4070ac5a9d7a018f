// SPDX-License-Identifier: Apache-2.0
#include "dispatch/host_pattern.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

namespace sluice::dispatch::host_pattern_test {
namespace {

bool Matches(std::string_view pattern, std::string_view host, std::uint16_t port = 80) {
  return HostPattern::Parse(pattern).value().Matches(Destination::Of(host, port));
}

TEST(HostPattern, NamesIgnoreCaseAndAFinalDot) {
  EXPECT_TRUE(Matches("Example.COM.", "example.com"));
  EXPECT_TRUE(Matches("example.com", "EXAMPLE.com."));
  EXPECT_FALSE(Matches("example.com", "www.example.com"));
}

TEST(HostPattern, ADomainMatchesOnlyTheNamesBelowIt) {
  EXPECT_TRUE(Matches("*.example.com", "a.b.example.com"));
  EXPECT_FALSE(Matches("*.example.com", "example.com"));
  EXPECT_FALSE(Matches("*.example.com", "badexample.com"));
}

TEST(HostPattern, ARangeEndsAtItsPrefix) {
  EXPECT_FALSE(Matches("172.16.0.0/12", "172.15.255.255"));
  EXPECT_TRUE(Matches("172.16.0.0/12", "172.16.0.0"));
  EXPECT_TRUE(Matches("172.16.0.9/12", "172.31.255.255"));
  EXPECT_FALSE(Matches("172.16.0.0/12", "172.32.0.0"));
  EXPECT_TRUE(Matches("fc00::/7", "[fdff::1]"));
  EXPECT_FALSE(Matches("fc00::/7", "[fe00::1]"));
}

TEST(HostPattern, AddressFamiliesAreSeparate) {
  EXPECT_TRUE(Matches("0.0.0.0/0", "192.0.2.1"));
  EXPECT_FALSE(Matches("0.0.0.0/0", "[2001:db8::1]"));
  EXPECT_FALSE(Matches("::/0", "192.0.2.1"));
  EXPECT_FALSE(Matches("0.0.0.0/0", "unresolved.example"));
}

TEST(HostPattern, EveryNotationOfAnAddressMatches) {
  for (const char* host :
       {"127.0.0.1", "127.0.0.1.", "[::ffff:127.0.0.1]", "[::FFFF:7f00:1]", "[64:ff9b::7f00:1]",
        "0.0.0.0", "[::ffff:0.0.0.0]", "0", "0x7f.1", "2130706433", "0177.0.0.1."}) {
    EXPECT_TRUE(Matches("127.0.0.1", host)) << host;
  }
  EXPECT_TRUE(Matches("::1", "[::]"));
  EXPECT_TRUE(Matches("::ffff:10.0.0.0/104", "10.1.2.3"));
}

TEST(HostPattern, APortNarrowsAnyPattern) {
  for (const auto& [pattern, host] :
       std::vector<std::pair<std::string, std::string>>{{"*:22", "a"},
                                                        {"a:22", "a"},
                                                        {"*.a:22", "b.a"},
                                                        {"10.0.0.0/8:22", "10.0.0.1"},
                                                        {"[::1]:22", "[::1]"},
                                                        {"[fd00::/8]:22", "[fd00::1]"}}) {
    EXPECT_TRUE(Matches(pattern, host, 22)) << pattern;
    EXPECT_FALSE(Matches(pattern, host, 23)) << pattern;
  }
}

TEST(HostPattern, MistakesAreNamed) {
  const std::vector<std::pair<std::string, std::string>> cases = {
      {"https://example.com", "omit the scheme"},
      {"example.com/hooks", "write a host name"},
      {".example.com", "write *.example.com"},
      {"10.*", "write a host name"},
      {"10.0.0.256", "not a valid IPv4 address"},
      {"10.0.0.0/33", "from 0 to 32"},
      {"10.0.0.0/", "from 0 to 32"},
      {"a:0", "port"},
      {"a:http", "port"},
      {"b\xc3\xbc.example", "Punycode"},
      {"", "write a host name"},
      {":80", "write a host name"},
      {"*.", "write a host name"}};
  for (const auto& [text, reason] : cases) {
    EXPECT_THAT(std::string(Message(HostPattern::Parse(text).status())), testing::HasSubstr(reason))
        << text;
  }
}

}  // namespace
}  // namespace sluice::dispatch::host_pattern_test
