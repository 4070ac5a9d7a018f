// SPDX-License-Identifier: Apache-2.0
#include "access/key_set.h"

#include <gtest/gtest.h>

#include "access/testing/token_signer.h"
#include "base/rs256.h"

namespace sluice::access::key_set_test {
namespace {

using testing::TokenSigner;
using Json = nlohmann::json;

std::size_t KeysIn(const std::vector<Json>& keys) {
  const StatusOr<KeySet> set = KeySet::Parse(Json{{"keys", keys}}.dump());
  return set.ok() ? set->size() : 0;
}

TEST(KeySet, KeysThatCannotVerifyTokensAreLeftOut) {
  const Json rsa = TokenSigner("RS256").Jwk();
  const Json ec = TokenSigner("ES256").Jwk();
  const auto with = [](Json key, const char* member, const Json& value) {
    key[member] = value;
    return key;
  };
  EXPECT_EQ(KeysIn({rsa, ec}), 2u);
  for (const Json& key :
       {with(rsa, "use", "enc"), with(rsa, "alg", "RS512"), with(rsa, "n", "AQAB"),
        with(rsa, "n", 7), with(rsa, "e", "Ag"), with(ec, "crv", "P-384"), with(ec, "x", "AA"),
        with(ec, "y", ec["x"]), with(ec, "kty", "oct"), Json("text"), Json::object()}) {
    EXPECT_EQ(KeysIn({key}), 0u) << key;
    EXPECT_EQ(KeysIn({key, rsa}), 1u) << "one bad key must not hide the others";
  }
}

TEST(KeySet, OtherDocumentsAreRefused) {
  for (const std::string_view text : {"", "[]", "{}", R"({"keys":{}})", R"({"keys":null})", "{"}) {
    EXPECT_TRUE(absl::IsInvalidArgument(KeySet::Parse(text).status())) << text;
  }
}

// The server takes this for a revocation, whereas it keeps the old keys after other errors.
TEST(KeySet, ASetWithoutAUsableKeyIsNotFound) {
  for (const std::string_view text : {R"({"keys":[]})", R"({"keys":[{"kty":"oct"}]})"}) {
    EXPECT_TRUE(absl::IsNotFound(KeySet::Parse(text).status())) << text;
  }
}

TEST(KeySet, ItsSizeAndItsNumberOfKeysAreLimited) {
  const Json key = TokenSigner("ES256").Jwk();
  std::string text = Json{{"keys", {key}}}.dump();
  text.resize(kKeySetBytesMax, ' ');
  EXPECT_TRUE(KeySet::Parse(text).ok());
  EXPECT_TRUE(absl::IsInvalidArgument(KeySet::Parse(text + " ").status()));
  EXPECT_EQ(KeysIn(std::vector<Json>(kKeysMax + 1, key)), kKeysMax);
}

TEST(KeySet, AnRsaKeyHas2048To8192BitsAndAnExponentOfAtMost64) {
  const auto ones = [](std::size_t bits) {
    return Base64Url(static_cast<char>((1U << bits % 8) - 1) + std::string(bits / 8, '\xff'));
  };
  const auto keys = [&ones](std::size_t modulus_bits, std::size_t exponent_bits) {
    return KeysIn({Json{{"kty", "RSA"}, {"n", ones(modulus_bits)}, {"e", ones(exponent_bits)}}});
  };
  EXPECT_EQ(keys(2047, 17), 0u);
  EXPECT_EQ(keys(2048, 17), 1u);
  EXPECT_EQ(keys(8192, 64), 1u);
  EXPECT_EQ(keys(8193, 17), 0u);
  EXPECT_EQ(keys(2048, 65), 0u);
}

TEST(KeySet, AKeyMayStateItsUseAndItsAlgorithm) {
  Json key = TokenSigner("ES256").Jwk();
  key.update({{"use", "sig"}, {"alg", "ES256"}});
  EXPECT_EQ(KeysIn({key}), 1u);
  key["alg"] = "RS256";
  EXPECT_EQ(KeysIn({key}), 0u);
}

TEST(KeySet, AKeyCountsOnlyUnderItsOwnId) {
  Json key = TokenSigner("ES256", "old").Jwk();
  const KeySet before = *KeySet::Parse(Json{{"keys", {key}}}.dump());
  key["kid"] = "new";
  const KeySet after = *KeySet::Parse(Json{{"keys", {key}}}.dump());
  EXPECT_EQ(after.Find("old", "ES256"), nullptr);
  ASSERT_NE(before.Find("old", "ES256"), nullptr);
  EXPECT_TRUE(before.Has(*before.Find("old", "ES256")));
  EXPECT_FALSE(after.Has(*before.Find("old", "ES256")));
}

TEST(KeySet, ATokenWithoutAKeyIdFitsTheOnlyKeyOfItsAlgorithm) {
  const Json a = TokenSigner("RS256", "a").Jwk();
  const Json b = TokenSigner("RS256", "b").Jwk();
  const Json ec = TokenSigner("ES256", "c").Jwk();
  const auto set = KeySet::Parse(Json{{"keys", {a, b, ec}}}.dump());
  ASSERT_TRUE(set.ok());
  EXPECT_EQ(set->Find("", "RS256"), nullptr);
  ASSERT_NE(set->Find("", "ES256"), nullptr);
  EXPECT_EQ(set->Find("", "ES256")->id, "c");
  EXPECT_EQ(set->Find("a", "ES256"), nullptr);
}

}  // namespace
}  // namespace sluice::access::key_set_test
