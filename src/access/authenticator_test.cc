// SPDX-License-Identifier: Apache-2.0
#include "access/authenticator.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "access/roles.h"
#include "access/testing/token_signer.h"

namespace sluice::access {
namespace {

using ::testing::HasSubstr;
using Json = nlohmann::json;

constexpr const char* kIssuer = "https://issuer.example";
constexpr Permission kPublish("pubsub.topics.publish");
constexpr std::int64_t kStart = 1'800'000'000;

class AuthenticatorTest : public ::testing::Test {
 protected:
  AuthenticatorTest() { Bind("sender", "serviceAccount:shop"); }

  void Bind(std::string_view role, std::string member) {
    bindings_.push_back({FindRole(role)->permissions,
                         {std::move(member)},
                         {*ResourcePattern::Parse("projects/p")}});
    authenticator_.SetBindings(bindings_);
  }
  static NewToken Token(char seed) {
    std::array<char, kTokenRandomBytes> random{};
    random.fill(seed);
    return *MakeToken("shop", {}, random);
  }
  StatusOr<CallerPtr> Show(const std::string& authorization, const std::string& certificate = "") {
    return authenticator_.Authenticate({authorization, certificate}, now_);
  }
  std::string Refusal(const std::string& authorization) {
    const StatusOr<CallerPtr> caller = Show(authorization);
    return caller.ok() ? "accepted" : std::string(Message(caller.status()));
  }

  Time now_ = absl::FromUnixSeconds(kStart);
  std::vector<Binding> bindings_;
  Authenticator authenticator_{{kIssuer}, {"sluice"}, {.has_client_ca = true}};
};

TEST_F(AuthenticatorTest, TokensOfTheFileCountUntilItChanges) {
  const NewToken first = Token('1');
  const NewToken second = Token('2');
  authenticator_.SetTokens(*TokenTable::Parse(first.line));
  const auto caller = Show("bearer " + first.token);
  ASSERT_TRUE(caller.ok()) << Message(caller.status());
  EXPECT_TRUE((*caller)->grants.Allow(kPublish, "projects/p/topics/t"));
  EXPECT_EQ(*Show("bearer " + first.token), *caller) << "it is verified once";
  EXPECT_EQ(Refusal("Bearer " + second.token), "the token is unknown");

  authenticator_.SetTokens(*TokenTable::Parse(first.line + "\n" + second.line));
  const CallerPtr renewed = authenticator_.Renewed(*caller, now_);
  ASSERT_NE(renewed, nullptr) << "the line is still there";
  EXPECT_TRUE(Show("Bearer " + second.token).ok());

  authenticator_.SetTokens(*TokenTable::Parse(second.line));
  EXPECT_EQ(Refusal("bearer " + first.token), "the token is unknown");
  EXPECT_EQ(authenticator_.Renewed(renewed, now_), nullptr);
}

TEST_F(AuthenticatorTest, NewBindingsCountAtOnce) {
  authenticator_.SetTokens(*TokenTable::Parse(Token('1').line));
  const auto caller = Show("Bearer " + Token('1').token);
  ASSERT_TRUE(caller.ok());
  authenticator_.SetBindings({});
  EXPECT_TRUE((*Show("Bearer " + Token('1').token))->grants.empty());
  EXPECT_TRUE(authenticator_.Renewed(*caller, now_)->grants.empty());
}

TEST_F(AuthenticatorTest, ACachedWebTokenExpires) {
  const testing::TokenSigner signer("ES256");
  authenticator_.SetKeys(kIssuer, *KeySet::Parse(Json{{"keys", {signer.Jwk()}}}.dump()));
  const std::string token =
      "Bearer " +
      signer.Sign({{"iss", kIssuer}, {"sub", "shop"}, {"aud", "sluice"}, {"exp", kStart + 60}});
  const auto caller = Show(token);
  ASSERT_TRUE(caller.ok()) << Message(caller.status());
  EXPECT_TRUE((*caller)->grants.Allow(kPublish, "projects/p"));
  now_ += absl::Seconds(60) + kClockSkew;
  EXPECT_EQ(Refusal(token), "the token has expired");
  EXPECT_EQ(authenticator_.Renewed(*caller, now_), nullptr);
}

TEST_F(AuthenticatorTest, ACallerLastsOnlyAsLongAsItsKey) {
  const testing::TokenSigner signer("ES256", "k");
  const testing::TokenSigner same_id("ES256", "k");
  const testing::TokenSigner other("ES256", "other");
  const auto set_of = [](const std::vector<Json>& keys) {
    return *KeySet::Parse(Json{{"keys", keys}}.dump());
  };
  authenticator_.SetKeys(kIssuer, set_of({signer.Jwk()}));
  const std::string token =
      "Bearer " +
      signer.Sign({{"iss", kIssuer}, {"sub", "shop"}, {"aud", "sluice"}, {"exp", kStart + 60}});
  const auto caller = Show(token);
  ASSERT_TRUE(caller.ok()) << Message(caller.status());
  authenticator_.SetKeys(kIssuer, set_of({other.Jwk(), signer.Jwk()}));
  EXPECT_NE(authenticator_.Renewed(*caller, now_), nullptr) << "a key was added";

  for (const KeySet& keys : {set_of({other.Jwk()}), set_of({same_id.Jwk()}), KeySet::Revoked()}) {
    authenticator_.SetKeys(kIssuer, keys);
    EXPECT_EQ(authenticator_.Renewed(*caller, now_), nullptr);
    EXPECT_TRUE(absl::IsUnauthenticated(Show(token).status()));
  }
  authenticator_.SetKeys(kIssuer, {});
  EXPECT_EQ(authenticator_.Renewed(*caller, now_), nullptr);
  EXPECT_TRUE(absl::IsUnavailable(Show(token).status())) << "expired keys may come back";
}

TEST_F(AuthenticatorTest, AForwardedCertificateCountsOnlyWithAClientCa) {
  Authenticator without_ca({kIssuer}, {"sluice"});
  without_ca.SetBindings(bindings_);
  const StatusOr<CallerPtr> refused = without_ca.Authenticate({"", "shop"}, now_);
  EXPECT_TRUE(absl::IsUnauthenticated(refused.status()));
  EXPECT_THAT(std::string(Message(refused.status())), HasSubstr("access.client_ca"));

  Bind("reader", "allUsers");
  without_ca.SetBindings(bindings_);
  const StatusOr<CallerPtr> anonymous = without_ca.Authenticate({"", "shop"}, now_);
  ASSERT_TRUE(anonymous.ok());
  EXPECT_TRUE((*anonymous)->identity.is_anonymous());
  EXPECT_FALSE((*anonymous)->grants.Allow(kPublish, "projects/p"));
}

TEST_F(AuthenticatorTest, AnUnknownKeyIsReportedOnce) {
  const testing::TokenSigner signer("ES256");
  const std::string token = signer.Sign({{"iss", kIssuer}, {"sub", "shop"}});
  EXPECT_THAT(Refusal("Bearer " + token), HasSubstr("could not be read"));
  EXPECT_TRUE(authenticator_.TakeUnknownKey());
  EXPECT_FALSE(authenticator_.TakeUnknownKey());
}

TEST_F(AuthenticatorTest, ACertificateCountsWithoutATokenOnly) {
  const auto caller = Show("", "shop");
  ASSERT_TRUE(caller.ok());
  EXPECT_EQ((*caller)->identity.member, "serviceAccount:shop");
  EXPECT_FALSE(Show("Bearer wrong", "shop").ok());
  EXPECT_FALSE(Show("shop").ok()) << "a header is not a certificate";
}

TEST_F(AuthenticatorTest, AnonymousClientsNeedABinding) {
  EXPECT_EQ(Refusal(""), "there are no credentials");
  Bind("reader", "allUsers");
  EXPECT_EQ(Refusal(""), "accepted");
  EXPECT_NE(Refusal("Bearer wrong"), "accepted") << "invalid credentials are not anonymous";
}

TEST_F(AuthenticatorTest, OtherHeadersAreRefused) {
  EXPECT_THAT(Refusal("Basic c2hvcDpzaG9w"), HasSubstr("not a bearer token"));
  EXPECT_THAT(Refusal("Bearer"), HasSubstr("not a bearer token"));
  EXPECT_THAT(Refusal("Bearer "), HasSubstr("unknown"));
  EXPECT_THAT(Refusal("Bearer " + std::string(kTokenBytesMax, 'a')), HasSubstr("unknown"));
  EXPECT_THAT(Refusal("Bearer " + std::string(kTokenBytesMax + 1, 'a')), HasSubstr("8193 bytes"));
}

TEST_F(AuthenticatorTest, TheCacheIsBounded) {
  // More clients than it holds, each with a certificate of its own.
  for (int i = 0; i < 40'000; ++i) {
    ASSERT_TRUE(Show("", "client-" + std::to_string(i)).ok());
  }
  EXPECT_LE(authenticator_.cached(), Authenticator::kCallersMax);
}

TEST_F(AuthenticatorTest, TheCacheIsBoundedInBytes) {
  const std::string padding(100'000, 'x');
  for (int i = 0; i < 400; ++i) ASSERT_TRUE(Show("", padding + std::to_string(i)).ok());
  EXPECT_LE(authenticator_.cached() * padding.size(), 16U << 20);
}

TEST_F(AuthenticatorTest, TheCacheConfusesNoCredentials) {
  const std::string end(100, 'x');
  for (const std::string& name : {"a" + end, "b" + end, end + "a", end + "b", end + "B"}) {
    EXPECT_EQ((*Show("", name))->identity.member, "serviceAccount:" + name);
  }
  EXPECT_EQ(Refusal(""), "there are no credentials");

  const std::string header = "Bearer " + Token('1').token;
  authenticator_.SetTokens(*TokenTable::Parse(Token('1').line));
  for (int round = 0; round < 2; ++round) {
    EXPECT_EQ((*Show(header, "guest"))->identity.member, "serviceAccount:shop");
    EXPECT_EQ((*Show("", "guest"))->identity.member, "serviceAccount:guest");
    EXPECT_EQ((*Show("", header))->identity.member, "serviceAccount:" + header);
    EXPECT_NE(Refusal("Digest " + Token('1').token), "accepted");
  }
}

TEST_F(AuthenticatorTest, WhatTheFileStoresIsNoToken) {
  const NewToken token = Token('1');
  authenticator_.SetTokens(*TokenTable::Parse(token.line));
  for (const std::string& text :
       {TokenHash(token.token), token.token + "x", token.token.substr(0, token.token.size() - 1)}) {
    EXPECT_EQ(Refusal("Bearer " + text), "the token is unknown");
  }
}

TEST_F(AuthenticatorTest, ACallerEndsWhenItsLineNamesAnotherMemberOrOtherGroups) {
  const std::string hash = TokenHash(Token('1').token);
  for (const std::string& line : {"guest " + hash + " admins", "shop " + hash}) {
    authenticator_.SetTokens(*TokenTable::Parse("shop " + hash + " admins"));
    const CallerPtr caller = *Show("Bearer " + Token('1').token);
    EXPECT_EQ(authenticator_.Renewed(caller, now_), caller);
    authenticator_.SetTokens(*TokenTable::Parse(line));
    EXPECT_EQ(authenticator_.Renewed(caller, now_), nullptr) << line;
  }
}

TEST_F(AuthenticatorTest, ARenewedCallerStillEndsWithItsTokenAndItsKey) {
  const testing::TokenSigner signer("ES256");
  authenticator_.SetKeys(kIssuer, *KeySet::Parse(Json{{"keys", {signer.Jwk()}}}.dump()));
  const std::string token =
      "Bearer " +
      signer.Sign({{"iss", kIssuer}, {"sub", "shop"}, {"aud", "sluice"}, {"exp", kStart}});
  const CallerPtr caller = *Show(token);
  Bind("reader", "user:other");
  const Time end = now_ + kClockSkew;
  EXPECT_EQ(authenticator_.Renewed(caller, end), nullptr);
  const CallerPtr renewed = authenticator_.Renewed(caller, end - absl::Microseconds(1));
  ASSERT_NE(renewed, nullptr);
  EXPECT_TRUE(renewed->grants.Allow(kPublish, "projects/p"));
  EXPECT_EQ(renewed->version, authenticator_.version());
  EXPECT_EQ(authenticator_.Renewed(renewed, end), nullptr);
  authenticator_.SetKeys(kIssuer, KeySet::Revoked());
  EXPECT_EQ(authenticator_.Renewed(renewed, now_), nullptr);
}

TEST_F(AuthenticatorTest, CallersWithoutATokenLoseTheirRolesAtOnceToo) {
  Bind("sender", "allUsers");
  const CallerPtr anonymous = *Show("");
  const CallerPtr certified = *Show("", "shop");
  authenticator_.SetBindings({});
  EXPECT_EQ(Refusal(""), "there are no credentials");
  EXPECT_TRUE((*Show("", "shop"))->grants.empty());
  for (const CallerPtr& caller : {anonymous, certified}) {
    EXPECT_TRUE(caller->grants.Allow(kPublish, "projects/p"));
    EXPECT_TRUE(authenticator_.Renewed(caller, now_)->grants.empty());
  }
}

}  // namespace
}  // namespace sluice::access
