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
  for (const char* name : {"Content-Type", "Sluice-Key", "Idempotency-Key"})
    EXPECT_FALSE(IsCredentialHeader(name)) << name;
}

TEST(Redact, OnlyAHeaderThatIsClearlyNoSecretLeavesItsOrigin) {
  for (const char* name :
       {"Idempotency-Key", "X-Idempotence-Key", "X-Partition-Key", "X-PartitionKey",
        "x_routing_key", "x-goog-pubsub-ordering-key", "X-Tenant-Key", "X-Key-Id", "X-Keyspace",
        "X-Page-Token", "X-Max-Tokens", "X-Token-Count", "X-Authored-By", "X-Keywords",
        "X-Keycloak-Realm", "X-Api-Key-Id"})
    EXPECT_FALSE(StaysAtOrigin(name, /*is_strict=*/false)) << name;
  for (const char* name :
       {"Authorization", "X-Auth", "Cookie", "X-Event-Api-Key", "apikey", "X-Partition-Key-Secret",
        "X-Cache-Authorization", "X-Order-Token", "Ocp-Apim-Subscription-Key", "X-AccessKey",
        "X-Session-Id", "Signature", "X-Key2", "X-Api-Primary-Key"})
    EXPECT_TRUE(StaysAtOrigin(name, /*is_strict=*/false)) << name;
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
  EXPECT_EQ(HideCredentialsInUrl("?X-Goog-Signature=s&pwd=p"),
            "?X-Goog-Signature=[hidden]&pwd=[hidden]");
  EXPECT_FALSE(CheckNotHidden("/x?token=%5Bhidden%5D&n=2", "url").ok());
  for (const char* token : {"/3f2504e0-4f89-11d3-9a0c-0305e82c3301", "/QxTbLwZrKpVnHsJdMcFgYe",
                            "/ciqjppl3irrdrdwxlzeoqhjwih"})
    EXPECT_EQ(HideCredentialsInUrl(token), "/[hidden]");
}

TEST(Redact, LeavesAnOrdinaryUrlAlone) {
  for (const char* url :
       {"https://a.test/orders?id=7&code=DE&max_tokens=5", "/sendOrderConfirmationEmail",
        "/sync-s3-bucket-to-warehouse", "/report_2027_01_09_final.csv", "/?filter[hidden]=true"}) {
    EXPECT_EQ(HideCredentialsInUrl(url), url);
    EXPECT_TRUE(CheckNotHidden(url, "url").ok()) << url;
  }
}

}  // namespace
}  // namespace sluice::redact_test
