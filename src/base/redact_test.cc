// SPDX-License-Identifier: Apache-2.0
#include "base/redact.h"

#include "gtest/gtest.h"

namespace sluice::redact_test {
namespace {

TEST(Redact, HidesEachEchoOfACredentialEvenIfItIsTruncated) {
  std::string text = "Bearer abcdefgh-2222, abcdefgh-1111 or abcdefgh-2";
  RedactCredential("Bearer abcdefgh-1111; id=abcdefgh-2222", &text);
  EXPECT_EQ(text, "Bearer [hidden], [hidden] or [hidden]");
}

TEST(Redact, KnowsCredentialsByTheirNames) {
  for (const char* name : {"Authorization", "cookie", "X-API-Key", "X-Gitlab-Token", "X-JWT",
                           "X-Session-Id", "Key", "X-AccessKey", "X-Passwd", "Signature"})
    EXPECT_TRUE(IsCredentialHeader(name)) << name;
  for (const char* name : {"Content-Type", "Sluice-Key", "Idempotency-Key", "X-Partition-Key",
                           "X-PartitionKey", "x_routing_key", "X-Event-Key",
                           "x-goog-pubsub-ordering-key", "X-Page-Token", "X-Author", "X-Keywords"})
    EXPECT_FALSE(IsCredentialHeader(name)) << name;
}

TEST(Redact, AHarmlessWordExcusesOnlyTheKeyThatFollowsIt) {
  for (const char* name : {"X-Event-Api-Key", "X-Partition-Key-Secret", "X-Cache-Authorization",
                           "Ocp-Apim-Subscription-Key"})
    EXPECT_TRUE(IsCredentialHeader(name)) << name;
}

TEST(Redact, InStrictModeOnlyTwoHeadersStayAtTheirOrigin) {
  EXPECT_TRUE(StaysAtOrigin("x-api-key", /*is_strict=*/false));
  EXPECT_FALSE(StaysAtOrigin("x-api-key", /*is_strict=*/true));
  EXPECT_TRUE(StaysAtOrigin("cookie", /*is_strict=*/true));
}

TEST(Redact, HidesTheCredentialsOfAUrlAndRefusesTheResult) {
  const std::string shown =
      HideCredentialsInUrl("https://me:pw@a.test/hooks/x7Kq29fmZp01LwTT8c3v?page=2&api_key=k");
  EXPECT_EQ(shown, "https://[hidden]@a.test/hooks/[hidden]?page=2&api_key=[hidden]");
  EXPECT_FALSE(CheckNotHidden(shown, "url").ok());
  EXPECT_EQ(HideCredentialsInUrl("?to=http://a/&sig=s"), "?to=http://a/&sig=[hidden]");
  EXPECT_EQ(HideCredentialsInUrl("https://a.test/orders?id=7"), "https://a.test/orders?id=7");
}

}  // namespace
}  // namespace sluice::redact_test
