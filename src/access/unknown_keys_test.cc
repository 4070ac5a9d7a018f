// SPDX-License-Identifier: Apache-2.0

// Tests UnknownKeys through the authenticator, by the codes that clients get.

#include "access/unknown_keys.h"

#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

#include "access/authenticator.h"
#include "access/testing/token_signer.h"

namespace sluice::access::unknown_keys_test {
namespace {

using Json = nlohmann::json;

constexpr const char* kIssuer = "https://issuer.example";
constexpr std::int64_t kStart = 1'800'000'000;

class UnknownKeysTest : public ::testing::Test {
 protected:
  static constexpr absl::StatusCode kAccepted = absl::StatusCode::kOk;
  static constexpr absl::StatusCode kRetried = absl::StatusCode::kUnavailable;
  static constexpr absl::StatusCode kRefused = absl::StatusCode::kUnauthenticated;

  /// The set with one key, under this id.
  KeySet KeysWith(const std::string& id) const {
    Json key = signer_.Jwk();
    key["kid"] = id;
    return *KeySet::Parse(Json{{"keys", {key}}}.dump());
  }
  void Fetch(KeySet keys) {
    authenticator_.BeginFetch(kIssuer);
    authenticator_.SetKeys(kIssuer, std::move(keys));
    authenticator_.EndFetch(kIssuer);
  }
  absl::StatusCode Use(const std::string& id, const std::string& algorithm = "ES256") {
    const Json claims{{"iss", kIssuer}, {"sub", "shop"}, {"aud", "sluice"}, {"exp", kStart + 60}};
    const std::string header = "Bearer " + signer_.Sign(claims, {{"kid", id}, {"alg", algorithm}});
    return authenticator_.Authenticate({header, {}}, absl::FromUnixSeconds(kStart)).status().code();
  }

  const testing::TokenSigner signer_{"ES256"};
  Authenticator authenticator_{{kIssuer}, {"sluice"}};
};

TEST_F(UnknownKeysTest, ANewKeyIsRetriedUntilItArrives) {
  Fetch(KeysWith("old"));
  EXPECT_EQ(Use("new"), kRetried);
  EXPECT_TRUE(authenticator_.TakeUnknownKey());
  EXPECT_EQ(Use("new"), kRetried);
  Fetch(KeysWith("new"));
  EXPECT_EQ(Use("new"), kAccepted);
}

TEST_F(UnknownKeysTest, OnlyASuccessfulFetchThatBeganAfterItsFirstUseRefusesAKey) {
  Fetch(KeysWith("old"));
  authenticator_.BeginFetch(kIssuer);
  EXPECT_EQ(Use("new"), kRetried);
  authenticator_.EndFetch(kIssuer);
  EXPECT_EQ(Use("new"), kRetried) << "that fetch began too early";
  authenticator_.BeginFetch(kIssuer);
  EXPECT_EQ(Use("new"), kRetried) << "that fetch has failed";
  Fetch(KeysWith("old"));
  EXPECT_EQ(Use("new"), kRefused);
  Fetch(KeysWith("new"));
  EXPECT_EQ(Use("new"), kAccepted);
}

TEST_F(UnknownKeysTest, AKeyThatCannotBeNewIsRefusedAtOnce) {
  authenticator_.SetKeys(kIssuer, KeysWith("removed"));
  EXPECT_EQ(Use("other"), kRefused) << "these keys are from a file";
  authenticator_.SetKeys(kIssuer, {});  // they have expired
  Fetch(KeysWith("current"));
  EXPECT_EQ(Use("removed"), kRefused);
  EXPECT_EQ(Use("current", "RS256"), kRefused);
  EXPECT_EQ(Use("", "RS256"), kRefused);
  EXPECT_EQ(Use("waiting"), kRetried);
  Fetch(KeySet::Revoked());
  for (const char* const id : {"current", "waiting", "other"}) EXPECT_EQ(Use(id), kRefused) << id;
}

TEST_F(UnknownKeysTest, InventedIdsAreBoundedAndDoNotHideARemovedKey) {
  Fetch(KeysWith("removed"));
  Fetch(KeysWith("current"));
  std::size_t next = 0;
  while (next < UnknownKeys::kRememberedMax) {
    for (std::size_t i = 0; i < UnknownKeys::kWaitingMax; ++i) {
      ASSERT_EQ(Use(std::to_string(next++)), kRetried);
    }
    EXPECT_EQ(Use("one too many"), kRefused);
    EXPECT_EQ(Use(std::to_string(next - 1)), kRetried);
    Fetch(KeysWith("current"));
  }
  const auto forgotten = [&] {
    std::size_t count = 0;
    for (std::size_t id = 0; id < next; ++id) count += Use(std::to_string(id)) == kRetried ? 1 : 0;
    return count;
  };
  EXPECT_EQ(forgotten(), 0U);
  EXPECT_EQ(Use("another"), kRetried);
  Fetch(KeysWith("current"));
  EXPECT_EQ(forgotten(), 1U);
  EXPECT_EQ(Use("removed"), kRefused);
}

}  // namespace
}  // namespace sluice::access::unknown_keys_test
