// SPDX-License-Identifier: Apache-2.0
#include "access/key_set.h"

#include <gtest/gtest.h>

#include "access/testing/token_signer.h"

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
  for (const std::string_view text : {"", "[]", "{}", R"({"keys":{}})", R"({"keys":[]})", "{"}) {
    EXPECT_FALSE(KeySet::Parse(text).ok()) << text;
  }
  EXPECT_FALSE(KeySet::Parse(std::string(kKeySetBytesMax + 1, ' ')).ok());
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
