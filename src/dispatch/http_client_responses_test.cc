// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>

#include "dispatch/testing/http_client_fixture.h"

// The responses that the client keeps for operators.

namespace sluice::dispatch::responses_test {
namespace {

class KeptResponseTest : public HttpClientTest {
 protected:
  KeptResponseTest() { options_.transfer.keeps_private_responses = true; }

  core::SharedResponse ResponseTo(ScriptedResponse response) {
    target_->SetDefault(std::move(response));
    return Send({.url = target_->Url("/")}).response;
  }
};

TEST_F(KeptResponseTest, AFailureKeepsTheStartOfItsBodyAndTwoHeaders) {
  const std::string limit(options_.transfer.kept_body_bytes_max, 'x');
  const core::SharedResponse redirect = ResponseTo(
      {.status = 302, .headers = {{"location", "/login"}, {"Content-Type", "a/b"}}, .body = limit});
  ASSERT_NE(redirect, nullptr);
  EXPECT_EQ(*redirect,
            (core::KeptResponse{.content_type = "a/b", .location = "/login", .body = limit}));
  EXPECT_EQ(*ResponseTo({.status = 500, .body = limit + "y"}),
            (core::KeptResponse{.is_truncated = true, .body = limit}));
  EXPECT_EQ(*ResponseTo({.status = 404}), core::KeptResponse{}) << "nothing of the earlier ones";
  EXPECT_TRUE(
      ResponseTo({.status = 500, .body = "abcd", .form = ScriptedResponse::Form::kTruncatedBody})
          ->is_truncated);
  EXPECT_LT(ResponseTo({.status = 302, .headers = {{"Location", std::string(9000, 'l')}}})->bytes(),
            2000U);
}

TEST_F(KeptResponseTest, ASuccessKeepsNothing) {
  for (const int status : {200, 203, 299}) {
    EXPECT_EQ(ResponseTo({.status = status, .body = "secret"}), nullptr);
  }
}

TEST_F(KeptResponseTest, ALimitOfZeroKeepsNothing) {
  options_.transfer.kept_body_bytes_max = 0;
  EXPECT_EQ(ResponseTo({.status = 302, .headers = {{"Location", "/a"}}, .body = "b"}), nullptr);
}

TEST_F(KeptResponseTest, ThatOfAPrivateTargetIsWithheldUnlessARuleNamesIt) {
  options_.transfer.keeps_private_responses = false;
  options_.policy = OutboundPolicy({*HostPattern::Parse("localhost")}, {});
  target_->SetDefault({.status = 500, .headers = {{"Location", "/a"}}, .body = "secret"});
  for (int request = 0; request < 2; ++request) {  // a new connection, then a reused one
    EXPECT_EQ(*Send({.url = target_->Url("/")}).response, core::KeptResponse{.is_withheld = true});
  }
  const std::string by_name = "http://localhost:" + std::to_string(target_->port());
  EXPECT_EQ(Send({.url = by_name}).response->body, "secret");
}

TEST_F(KeptResponseTest, TheAddressOfANameDecidesAndSoDoesTheLastHopOfARedirect) {
  options_.transfer.keeps_private_responses = false;
  options_.transfer.redirects_max = 1;
  const std::unique_ptr<HttpTarget> named = HttpTarget::Start();
  options_.policy =
      OutboundPolicy({*HostPattern::Parse("127.0.0.1:" + std::to_string(named->port()))}, {});
  const std::string by_name = "http://localhost:" + std::to_string(target_->port());
  named->SetDefault({.status = 307, .headers = {{"Location", by_name}}});
  target_->SetDefault({.status = 500, .body = "secret"});
  EXPECT_EQ(*Send({.url = named->Url("/")}).response, core::KeptResponse{.is_withheld = true});
}

TEST(ExposedResponses, PrivateAddressesNeedARuleThatNamesThem) {
  const auto exposes = [](const char* rule, const char* address) {
    const Destination name = Destination::Of("db.corp.example", 80);
    return OutboundPolicy({*HostPattern::Parse(rule)}, {})
        .ExposesResponses(*address != '\0' ? name.At(*IpAddress::Parse(address)) : name);
  };
  for (const char* address : {"127.0.0.2", "0.0.0.0", "10.1.2.3", "172.31.0.1", "192.168.0.1",
                              "100.64.0.1", "::1", "fd12::1", "::ffff:10.0.0.1", ""}) {
    EXPECT_TRUE(exposes("db.corp.example", address)) << address;
    for (const char* wide : {"*", "*:80", "*.example", "0.0.0.0/0", "0.0.0.0/1", "::/0"}) {
      EXPECT_FALSE(exposes(wide, address)) << wide << " " << address;
    }
  }
  EXPECT_TRUE(exposes("10.0.0.0/8", "10.1.2.3"));
  EXPECT_FALSE(exposes("10.0.0.0/8:443", "10.1.2.3"));
  EXPECT_FALSE(exposes("*", "168.63.129.16"));
  EXPECT_TRUE(exposes("other.example", "172.32.0.1"));
  EXPECT_TRUE(exposes("other.example", "2a00::1"));
}

}  // namespace
}  // namespace sluice::dispatch::responses_test
