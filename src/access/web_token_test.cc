// SPDX-License-Identifier: Apache-2.0
#include "access/web_token.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "access/testing/token_signer.h"
#include "base/rs256.h"

namespace sluice::access::web_token_test {
namespace {

using ::testing::HasSubstr;
using testing::TokenSigner;
using Json = nlohmann::json;

constexpr std::int64_t kNow = 1'800'000'000;
constexpr const char* kTokenIssuer = "https://issuer.example";
constexpr const char* kAccount = "shop@p.iam.gserviceaccount.com";
constexpr const char* kAudience = "https://pubsub.googleapis.com/";

KeySet SetOf(const std::vector<Json>& keys) {
  const StatusOr<KeySet> set = KeySet::Parse(Json{{"keys", keys}}.dump());
  EXPECT_TRUE(set.ok()) << Message(set.status());
  return set.value_or(KeySet());
}

class WebTokenTest : public ::testing::Test {
 protected:
  static void SetUpTestSuite() {
    rsa_ = new TokenSigner("RS256", "r");
    ec_ = new TokenSigner("ES256", "e");
  }
  static void TearDownTestSuite() {
    delete rsa_;
    delete ec_;
  }

  static Json Claims(const Json& other = Json::object()) {
    Json claims = {{"iss", kTokenIssuer},   {"aud", kAudience},   {"email", "alice@example.com"},
                   {"iat", kNow - 10},      {"exp", kNow + 3600}, {"sub", "1234"},
                   {"email_verified", true}};
    claims.update(other, /*merge_objects=*/false);
    return claims;
  }
  static Json Without(const char* member) {
    Json claims = Claims();
    claims.erase(member);
    return claims;
  }

  StatusOr<Verified> Verify(const std::string& token) {
    unknown_key_.reset();
    return VerifyWebToken(token, rules_, absl::FromUnixSeconds(kNow), &unknown_key_);
  }
  std::string Refusal(const std::string& token) {
    const StatusOr<Verified> verified = Verify(token);
    return verified.ok() ? "accepted" : std::string(Message(verified.status()));
  }

  static TokenSigner* rsa_;
  static TokenSigner* ec_;
  TokenRules rules_{
      {{kTokenIssuer, SetOf({rsa_->Jwk(), ec_->Jwk()})}, {kAccount, SetOf({rsa_->Jwk()})}},
      {kAudience, "https://www.googleapis.com/auth/cloud-platform"}};
  std::optional<UnknownKey> unknown_key_;
};
TokenSigner* WebTokenTest::rsa_ = nullptr;
TokenSigner* WebTokenTest::ec_ = nullptr;

TEST_F(WebTokenTest, BothAlgorithmsAreVerified) {
  for (const TokenSigner* signer : {rsa_, ec_}) {
    const StatusOr<Verified> verified = Verify(signer->Sign(Claims({{"groups", {"billing"}}})));
    ASSERT_TRUE(verified.ok()) << Message(verified.status());
    EXPECT_EQ(verified->identity, (Identity{"user:alice@example.com", {"billing"}}));
    EXPECT_EQ(verified->expires, absl::FromUnixSeconds(kNow + 3600) + kClockSkew);
  }
}

TEST_F(WebTokenTest, UnsignedAndForgedTokensAreRefused) {
  EXPECT_THAT(Refusal(rsa_->Sign(Claims(), {{"alg", "none"}})), HasSubstr("no key"));
  EXPECT_THAT(Refusal(rsa_->Sign(Claims(), {{"alg", "HS256"}})), HasSubstr("no key"));
  EXPECT_THAT(Refusal(rsa_->Sign(Claims(), {{"alg", "ES256"}, {"kid", "e"}})),
              HasSubstr("signature"));
  EXPECT_THAT(Refusal(TokenSigner("RS256", "r").Sign(Claims())), HasSubstr("signature"));
  EXPECT_THAT(Refusal(rsa_->Sign(Claims(), {{"crit", {"exp"}}})), HasSubstr("extension"));
  const std::string token = rsa_->Sign(Claims());
  const std::string other = Base64Url(Claims({{"email", "root@example.com"}}).dump());
  EXPECT_THAT(
      Refusal(token.substr(0, token.find('.') + 1) + other + token.substr(token.rfind('.'))),
      HasSubstr("signature"));
  EXPECT_THAT(Refusal(token.substr(0, token.rfind('.') + 1)), HasSubstr("signature"));
  for (const char* text : {"..", "a.b.c", "e30.e30.", "W10.W10.W10"}) {
    EXPECT_NE(Refusal(text), "accepted") << text;
  }
}

TEST_F(WebTokenTest, TimesAllowForClockSkew) {
  const auto at = [this](const char* claim, std::int64_t offset) {
    return Refusal(rsa_->Sign(Claims({{claim, kNow + offset}})));
  };
  EXPECT_EQ(at("exp", -59), "accepted");
  EXPECT_THAT(at("exp", -60), HasSubstr("expired"));
  EXPECT_EQ(at("iat", 60), "accepted");
  EXPECT_THAT(at("iat", 61), HasSubstr("not valid yet"));
  EXPECT_THAT(at("nbf", 61), HasSubstr("not valid yet"));
  EXPECT_THAT(Refusal(rsa_->Sign(Without("exp"))), HasSubstr("expiration time"));
  for (const Json& time : {Json("9999999999"), Json(1e300), Json(-1)}) {
    EXPECT_THAT(Refusal(rsa_->Sign(Claims({{"exp", time}}))), HasSubstr("expiration time")) << time;
  }
}

TEST_F(WebTokenTest, TheAudienceMustBeOurs) {
  EXPECT_EQ(Refusal(rsa_->Sign(Claims({{"aud", "https://pubsub.googleapis.com"}}))), "accepted");
  EXPECT_EQ(Refusal(rsa_->Sign(Claims({{"aud", {"x", kAudience}}}))), "accepted");
  EXPECT_THAT(Refusal(rsa_->Sign(Claims({{"aud", "https://other.example"}}))),
              HasSubstr("audience"));
  EXPECT_THAT(Refusal(rsa_->Sign(Without("aud"))), HasSubstr("audience"));
  Json scoped = Without("aud");
  scoped["scope"] = "openid https://www.googleapis.com/auth/cloud-platform";
  EXPECT_EQ(Refusal(rsa_->Sign(scoped)), "accepted");
  scoped["aud"] = "https://other.example";
  EXPECT_THAT(Refusal(rsa_->Sign(scoped)), HasSubstr("audience")) << "the audience counts";
}

TEST_F(WebTokenTest, AnAccountThatSignsItselfSpeaksForNoOther) {
  const StatusOr<Verified> verified = Verify(
      rsa_->Sign(Claims({{"iss", kAccount}, {"sub", "root@example.com"}, {"groups", {"admins"}}})));
  ASSERT_TRUE(verified.ok()) << Message(verified.status());
  EXPECT_EQ(verified->identity, (Identity{"serviceAccount:" + std::string(kAccount), {}}));
}

TEST_F(WebTokenTest, AnUnverifiedEmailIsNotTheName) {
  for (const Json& value : {Json(false), Json("false"), Json(nullptr)}) {
    const auto verified = Verify(rsa_->Sign(Claims({{"email_verified", value}})));
    ASSERT_TRUE(verified.ok());
    EXPECT_EQ(verified->identity.member, "serviceAccount:1234") << value;
  }
}

TEST_F(WebTokenTest, AMissingEmailVerifiedCountsOnlyForATrustedIssuer) {
  const auto member = [this](const Json& claims) {
    const StatusOr<Verified> verified = Verify(rsa_->Sign(claims));
    return verified.ok() ? verified->identity.member : std::string(Message(verified.status()));
  };
  Json claims = Without("email_verified");
  rules_.trusted_email_issuers = {"https://other.example"};
  EXPECT_EQ(member(claims), "serviceAccount:1234");
  claims.erase("sub");
  EXPECT_THAT(member(claims), HasSubstr("access.trusted_email_issuers"));
  rules_.trusted_email_issuers = {kTokenIssuer};
  EXPECT_EQ(member(claims), "user:alice@example.com");
  EXPECT_EQ(member(Claims({{"email_verified", false}})), "serviceAccount:1234");
}

TEST_F(WebTokenTest, TokensOfGoogleServiceAccountsNeedNoSetting) {
  Json self_signed = Claims({{"iss", kAccount}, {"sub", kAccount}, {"email", kAccount}});
  self_signed.erase("email_verified");
  const Json id_token = Claims({{"email", kAccount}});  // these have email_verified
  for (const Json& claims : {self_signed, id_token}) {
    const StatusOr<Verified> verified = Verify(rsa_->Sign(claims));
    ASSERT_TRUE(verified.ok()) << claims;
    EXPECT_EQ(verified->identity.member, "serviceAccount:" + std::string(kAccount));
  }
}

TEST_F(WebTokenTest, AnUnknownKeyOfAKnownIssuerIsReported) {
  EXPECT_THAT(Refusal(rsa_->Sign(Claims(), {{"kid", "new"}})), HasSubstr("no key"));
  EXPECT_TRUE(unknown_key_.has_value());
  EXPECT_THAT(Refusal(rsa_->Sign(Claims({{"iss", "https://other"}}))), HasSubstr("issuer"));
  EXPECT_FALSE(unknown_key_.has_value());
}

}  // namespace
}  // namespace sluice::access::web_token_test
