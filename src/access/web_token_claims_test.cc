// SPDX-License-Identifier: Apache-2.0
//
// Tokens that a known issuer has signed, but whose claims are unusual or nearly right.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "access/authenticator.h"
#include "access/testing/token_signer.h"

namespace sluice::access::web_token_claims_test {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using Json = nlohmann::json;

constexpr std::int64_t kNow = 1'800'000'000;
constexpr const char* kOurs = "https://issuer.example";
constexpr const char* kTrusted = "https://trusted.example";
constexpr const char* kShop = "serviceAccount:shop";

class TokenClaims : public ::testing::Test {
 protected:
  TokenClaims() {
    authenticator_.SetKeys(kOurs, *KeySet::Parse(Json{{"keys", {signer_.Jwk()}}}.dump()));
    authenticator_.SetKeys(kTrusted, *KeySet::Parse(Json{{"keys", {trusted_.Jwk()}}}.dump()));
  }

  /// Valid claims with these changes. A null removes a claim.
  static Json Claims(const Json& changes = Json::object()) {
    Json claims = {{"iss", kOurs}, {"aud", "sluice"}, {"exp", kNow + 60}, {"sub", "shop"}};
    claims.merge_patch(changes);
    return claims;
  }
  StatusOr<CallerPtr> Show(const std::string& token) {
    return authenticator_.Authenticate({"Bearer " + token, ""}, absl::FromUnixSeconds(kNow));
  }
  /// The member that the token stands for, or the reason for its refusal.
  std::string ResultOf(const std::string& token) {
    const StatusOr<CallerPtr> caller = Show(token);
    if (caller.ok()) return (*caller)->identity.member;
    EXPECT_TRUE(absl::IsUnauthenticated(caller.status())) << caller.status();
    return std::string(Message(caller.status()));
  }
  std::string With(const Json& changes) { return ResultOf(signer_.Sign(Claims(changes))); }
  Identity IdentityWith(const Json& changes) {
    const StatusOr<CallerPtr> caller = Show(signer_.Sign(Claims(changes)));
    return caller.ok() ? (*caller)->identity : Identity{};
  }

  const testing::TokenSigner signer_{"ES256"};
  const testing::TokenSigner trusted_{"ES256"};  // with the same key id
  Authenticator authenticator_{{kOurs, kTrusted}, {"sluice"}, {.email_issuers = {kTrusted}}};
};

TEST_F(TokenClaims, AKeySpeaksOnlyForItsOwnIssuer) {
  EXPECT_THAT(With({{"iss", kTrusted}}), HasSubstr("signature"));
  EXPECT_THAT(ResultOf(trusted_.Sign(Claims())), HasSubstr("signature"));
  EXPECT_EQ(ResultOf(trusted_.Sign(Claims({{"iss", kTrusted}}))), kShop);
  for (const Json& issuer : {Json("https://issuer.example.org"), Json("https://issuer.exampl"),
                             Json(""), Json(nullptr), Json::array({kOurs})}) {
    EXPECT_THAT(With({{"iss", issuer}}), HasSubstr("unknown issuer")) << issuer;
  }
}

TEST_F(TokenClaims, ASignatureHasExactlyItsLength) {
  const std::string token = signer_.Sign(Claims());
  EXPECT_EQ(ResultOf(token), kShop);
  const std::string unsigned_token = token.substr(0, token.rfind('.') + 1);
  for (const std::string& other : {token + "AA", token.substr(0, token.size() - 2), unsigned_token,
                                   unsigned_token + std::string(86, 'A')}) {
    EXPECT_THAT(ResultOf(other), HasSubstr("signature")) << other;
  }
  EXPECT_THAT(ResultOf(token + "!"), HasSubstr("malformed"));
  EXPECT_THAT(ResultOf(token + ".e30"), HasSubstr("unknown"));
  EXPECT_THAT(ResultOf(signer_.Sign(Json::array({Claims()}))), HasSubstr("malformed"));
}

TEST_F(TokenClaims, AnAudienceOrAScopeMustMatchAsAWhole) {
  for (const Json& audience :
       {Json("sluice2"), Json("sluic"), Json("x/sluice"), Json("sluice/x"), Json(""), Json(true),
        Json::array(), Json::object({{"a", "sluice"}})}) {
    EXPECT_THAT(With({{"aud", audience}}), HasSubstr("audience")) << audience;
    EXPECT_THAT(With({{"aud", audience}, {"scope", "sluice"}}), HasSubstr("audience")) << audience;
    EXPECT_THAT(With({{"aud", nullptr}, {"scope", audience}}), HasSubstr("audience")) << audience;
  }
  EXPECT_EQ(With({{"aud", "sluice/"}}), kShop);
  EXPECT_EQ(With({{"aud", nullptr}, {"scope", "sluice other"}}), kShop);
}

TEST_F(TokenClaims, AStartThatCannotBeReadIsNotIgnored) {
  for (const char* claim : {"nbf", "iat"}) {
    for (const Json& time : {Json("0"), Json(-1), Json(1e300), Json(kNow + 61)}) {
      EXPECT_THAT(With({{claim, time}}), HasSubstr("not valid yet")) << claim << time;
    }
    for (const Json& time : {Json(0), Json(kNow + 60)}) EXPECT_EQ(With({{claim, time}}), kShop);
  }
  EXPECT_THAT(With({{"nbf", kNow}, {"iat", kNow + 61}}), HasSubstr("not valid yet"));
}

TEST_F(TokenClaims, ANameHasOneTo512Bytes) {
  const std::string longest(512, 'n');
  EXPECT_EQ(With({{"sub", longest}}), "serviceAccount:" + longest);
  for (const Json& name : {Json(longest + "n"), Json(""), Json(nullptr), Json(7)}) {
    EXPECT_THAT(With({{"sub", name}}), HasSubstr("no subject")) << name;
  }
  EXPECT_THAT(With({{"email", longest + "@b"}, {"email_verified", true}}), HasSubstr("no subject"));
}

TEST_F(TokenClaims, OnlyTrueVerifiesAnEmail) {
  for (const Json& yes : {Json(true), Json("true")}) {
    EXPECT_EQ(IdentityWith({{"email", "a@b"}, {"email_verified", yes}}), (Identity{"user:a@b"}));
  }
  for (const Json& other : {Json(1), Json("yes"), Json(""), Json::array({true}), Json(nullptr)}) {
    EXPECT_EQ(IdentityWith({{"email", "a@b"}, {"email_verified", other}}),
              (Identity{.member = kShop, .has_unverified_email = true}))
        << other;
  }
  EXPECT_EQ(IdentityWith({{"email_verified", false}}), Identity{kShop}) << "it has no email";
  EXPECT_EQ(ResultOf(trusted_.Sign(Claims({{"iss", kTrusted}, {"email", "a@b"}}))), "user:a@b");
}

TEST_F(TokenClaims, TheFirst200GroupsCountIfTheyAreTexts) {
  EXPECT_THAT(IdentityWith({{"groups", "a"}}).groups, ElementsAre("a"));
  EXPECT_THAT(IdentityWith({{"groups", {1, "a", Json::array({"b"})}}}).groups, ElementsAre("a"));
  EXPECT_EQ(IdentityWith({{"groups", {{"role", "admins"}}}}), Identity{kShop});
  std::vector<std::string> groups(201, "g");
  const Identity identity = IdentityWith({{"groups", groups}});
  groups.pop_back();
  EXPECT_EQ(identity.groups, groups);
}

TEST_F(TokenClaims, ARefusalQuotesNothingOfTheToken) {
  const Json secret = "secret";
  for (const std::string& token :
       {signer_.Sign(Claims({{"iss", secret}})), signer_.Sign(Claims({{"aud", secret}})),
        signer_.Sign(Claims({{"exp", secret}})), signer_.Sign(Claims(), {{"kid", secret}}),
        trusted_.Sign(Claims({{"sub", secret}})), std::string("secret.secret.secret"),
        std::string("secret")}) {
    const std::string refusal = ResultOf(token);
    EXPECT_NE(refusal, kShop);
    for (const std::string& part :
         {std::string("secret"), token.substr(0, 6), token.substr(token.size() - 6)}) {
      EXPECT_THAT(refusal, ::testing::Not(HasSubstr(part)));
    }
  }
}

}  // namespace
}  // namespace sluice::access::web_token_claims_test
