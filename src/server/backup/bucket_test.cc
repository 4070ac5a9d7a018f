// SPDX-License-Identifier: Apache-2.0
#include "server/backup/bucket.h"

#include <gtest/gtest.h>

namespace sluice::server::bucket_test {
namespace {

int AttemptsFor(long http_status, bool is_deletion) {
  const BucketOptions options{.is_cancelled = [] { return false; },
                              .keeps_trying = [](Duration) { return true; }};
  int attempts = 0;
  const auto refuse = [&] {
    ++attempts;
    return ErrorOfResponse(http_status, "");
  };
  EXPECT_FALSE(WithRetries(options, is_deletion, refuse).ok());
  return attempts;
}

TEST(BucketRetries, AnUnknownErrorGetsFiveAttemptsExceptInADeletion) {
  EXPECT_EQ(AttemptsFor(409, /*is_deletion=*/false), 5);
  EXPECT_EQ(AttemptsFor(409, /*is_deletion=*/true), 1);
  for (const long status : {401, 403, 404})
    EXPECT_EQ(AttemptsFor(status, /*is_deletion=*/false), 1);
}

}  // namespace
}  // namespace sluice::server::bucket_test
