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

}  // namespace
}  // namespace sluice::redact_test
