// SPDX-License-Identifier: Apache-2.0
#include "dispatch/outbound_policy.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace sluice::dispatch::outbound_policy_test {
namespace {

using testing::HasSubstr;
using Texts = std::vector<std::string>;

OutboundPolicy Policy(const Texts& allow, const Texts& deny = {}, bool is_public_only = false) {
  const auto parse = [](const Texts& texts) {
    std::vector<HostPattern> patterns;
    for (const std::string& text : texts) patterns.push_back(HostPattern::Parse(text).value());
    return patterns;
  };
  return {parse(allow), parse(deny), is_public_only};
}

OutboundPolicy PublicOnly(const Texts& allow = {}) { return Policy(allow, {}, true); }

/// The denial of `host`, which resolves to `address` if that is given.
std::string Verdict(const OutboundPolicy& policy, std::string_view host,
                    std::string_view address = "") {
  const Destination destination = Destination::Of(host, 443);
  return policy.Denial(address.empty() ? destination : destination.At(*IpAddress::Parse(address)))
      .value_or("allowed");
}

const Texts kDeniedByDefault = {"169.254.169.254",
                                "169.254.0.1",
                                "::ffff:169.254.169.254",
                                "64:ff9b::a9fe:a9fe",
                                "fe80::1",
                                "fd00:ec2::254",
                                "fd20:ce::254",
                                "168.63.129.16",
                                "100.100.100.200",
                                "192.0.0.192",
                                "fd00:c1::a9fe:a9fe",
                                "fd00:a9fe:a9fe::1",
                                "fd00:42::42",
                                "metadata.google.internal",
                                "Metadata.Goog."};

TEST(OutboundPolicy, PublicPrivateAndLoopbackTargetsAreAllowedByDefault) {
  for (const char* host : {"192.0.2.1", "10.0.0.1", "192.168.1.1", "100.64.0.1", "127.0.0.1", "::1",
                           "fd00::1", "169.255.0.0", "example.com"}) {
    EXPECT_EQ(Verdict({}, host), "allowed") << host;
  }
}

TEST(OutboundPolicy, EachDefaultDeniesUntilAnAllowRuleNamesTheTarget) {
  for (const std::string& host : kDeniedByDefault) {
    EXPECT_THAT(Verdict({}, host), HasSubstr("default rule")) << host;
    EXPECT_EQ(Verdict(Policy({host}), host), "allowed") << host;
  }
  EXPECT_EQ(Verdict(Policy({"169.254.0.0/16"}), "169.254.1.2"), "allowed");
}

TEST(OutboundPolicy, WideAllowRulesDoNotOverrideTheDefaults) {
  const OutboundPolicy policy = Policy({"*", "0.0.0.0/0", "::/0", "fc00::/7", "*.internal"});
  for (const std::string& host : kDeniedByDefault) {
    EXPECT_THAT(Verdict(policy, host), HasSubstr("default rule")) << host;
  }
}

TEST(OutboundPolicy, AnAllowedNameCannotPointToAMetadataService) {
  EXPECT_EQ(Verdict(Policy({"partner.example"}), "partner.example", "169.254.169.254"),
            "denied by the default rule 169.254.0.0/16 (link-local addresses); to allow it, add "
            "169.254.169.254 to dispatch.allow");
}

TEST(OutboundPolicy, TheMostSpecificRuleDecides) {
  const OutboundPolicy policy = Policy({"*.example", "10.1.0.0/16", "hooks.corp"},
                                       {"*", "10.0.0.0/8", "10.1.1.1", "*.admin.example"});
  EXPECT_EQ(Verdict(policy, "a.example", "192.0.2.1"), "allowed");
  EXPECT_EQ(Verdict(policy, "other.test", "192.0.2.1"), "denied by the rule * in dispatch.deny");
  EXPECT_THAT(Verdict(policy, "a.admin.example", "192.0.2.1"), HasSubstr("*.admin.example"));
  EXPECT_THAT(Verdict(policy, "a.example", "10.2.0.1"), HasSubstr("10.0.0.0/8"));
  EXPECT_EQ(Verdict(policy, "other.test", "10.1.0.1"), "allowed");
  EXPECT_THAT(Verdict(policy, "10.1.1.1"), HasSubstr("rule 10.1.1.1 "));
  EXPECT_EQ(Verdict(policy, "hooks.corp", "10.2.0.1"), "allowed");
  EXPECT_EQ(Verdict(Policy({"*:443"}, {"*"}), "a.example"), "allowed");
}

TEST(OutboundPolicy, DenyWinsATie) {
  EXPECT_THAT(Verdict(Policy({"a.example"}, {"a.example"}), "a.example"), HasSubstr("denied"));
}

const Texts kNotPublic = {"0.0.0.0",
                          "0.1.2.3",
                          "10.0.0.0",
                          "10.255.255.255",
                          "100.64.0.0",
                          "100.127.255.255",
                          "127.0.0.1",
                          "172.16.0.0",
                          "172.31.255.255",
                          "192.0.0.1",
                          "192.0.2.1",
                          "192.168.0.1",
                          "198.19.255.255",
                          "198.51.100.1",
                          "203.0.113.1",
                          "224.0.0.1",
                          "255.255.255.255",
                          "::",
                          "::1",
                          "::10.0.0.1",
                          "::ffff:10.0.0.1",
                          "64:ff9b::10.0.0.1",
                          "64:ff9b:1::1",
                          "100::1",
                          "2001::1",
                          "2001:db8::1",
                          "2002:a00:1::1",
                          "5f00::1",
                          "fc00::1",
                          "fd12::1",
                          "fec0::1",
                          "ff02::1"};

TEST(OutboundPolicy, PublicOnlyDeniesPrivateAddressesInUrlsAndBehindNames) {
  for (const std::string& address : kNotPublic) {
    EXPECT_THAT(Verdict(PublicOnly(), address), HasSubstr("dispatch.public_only")) << address;
    EXPECT_EQ(Verdict(PublicOnly(), "a.example", address),
              "denied by dispatch.public_only, because the host's address is not public; to allow "
              "it, add a.example:443 to dispatch.allow")
        << address;
    EXPECT_EQ(Verdict({}, address), "allowed") << address;
  }
}

TEST(OutboundPolicy, PublicOnlyAllowsTheNeighboursOfPrivateRanges) {
  for (const char* address :
       {"1.0.0.0", "9.255.255.255", "11.0.0.0", "100.63.255.255", "100.128.0.0", "128.0.0.0",
        "172.15.255.255", "172.32.0.0", "192.169.0.0", "198.20.0.0", "223.255.255.255",
        "::ffff:11.0.0.0", "64:ff9b::11.0.0.0", "2001:200::", "2003::", "2a00::"}) {
    EXPECT_EQ(Verdict(PublicOnly(), address), "allowed") << address;
    EXPECT_EQ(Verdict(PublicOnly(), "a.example", address), "allowed") << address;
  }
}

TEST(OutboundPolicy, PublicOnlyYieldsToExplicitRulesButNotToWideOnes) {
  const OutboundPolicy wide = PublicOnly({"*", "*:443", "*.example", "0.0.0.0/0", "::/0"});
  for (const std::string& address : kNotPublic) {
    EXPECT_THAT(Verdict(wide, "a.example", address), HasSubstr("public_only")) << address;
    EXPECT_EQ(Verdict(PublicOnly({address}), "a.example", address), "allowed") << address;
    EXPECT_EQ(Verdict(PublicOnly({"a.example:443"}), "a.example", address), "allowed") << address;
  }
  EXPECT_EQ(Verdict(PublicOnly({"10.1.0.0/16"}), "10.1.2.3"), "allowed");
  EXPECT_THAT(Verdict(PublicOnly({"10.1.0.0/16"}), "10.2.0.1"), HasSubstr("public_only"));
  EXPECT_THAT(Verdict(PublicOnly({"a.example:80"}), "a.example", "10.0.0.1"),
              HasSubstr("public_only"));
}

TEST(OutboundPolicy, PublicOnlyKeepsTheOtherRulesInForce) {
  for (const std::string& host : kDeniedByDefault) {
    EXPECT_THAT(Verdict(PublicOnly(), host), HasSubstr("default rule")) << host;
  }
  EXPECT_THAT(Verdict(PublicOnly({"a.example"}), "a.example", "169.254.0.1"),
              HasSubstr("default rule"));
  EXPECT_THAT(Verdict(Policy({}, {"11.0.0.0/8"}, true), "11.0.0.1"), HasSubstr("dispatch.deny"));
}

TEST(OutboundPolicy, PublicOnlyRecognizesEverySpellingOfAnAddressInAUrl) {
  for (const char* url :
       {"http://127.1/", "http://0x7f.1/", "http://2130706433/", "http://0/", "http://127.0.0.1./",
        "http://a.example@127.0.0.1/", "https://[::1]:8443/", "http://[::ffff:7f00:1]/"}) {
    EXPECT_THAT(PublicOnly().DenialOfUrl(url).value_or(""), HasSubstr("public_only")) << url;
  }
  EXPECT_EQ(PublicOnly().DenialOfUrl("https://a.example/"), std::nullopt);
}

TEST(OutboundPolicy, TheAdminApiNeedsARuleWithHostAndPort) {
  const Destination node = Destination::Of("10.0.0.1", 8085);
  EXPECT_FALSE(
      Policy({"*:8085", "10.0.0.0/8:8085", "10.0.0.1", "10.0.0.1:80"}).AllowsAdminApi(node));
  EXPECT_TRUE(Policy({"10.0.0.1:8085"}).AllowsAdminApi(node));
}

}  // namespace
}  // namespace sluice::dispatch::outbound_policy_test
