// SPDX-License-Identifier: Apache-2.0
#include "sluice/status.h"

#include <gtest/gtest.h>

#include "absl/strings/cord.h"

namespace sluice {
namespace {

TEST(ErrorContext, KeepsTheCodeAndTheDetails) {
  Status cause = ResourceExhausted("the disk is full");
  cause.SetPayload("full", absl::Cord("/data"));
  const Status error = WithPrefix("key a", WithMessage(cause, "nothing was stored"));
  EXPECT_EQ(error.code(), absl::StatusCode::kResourceExhausted);
  EXPECT_EQ(Message(error), "key a: nothing was stored");
  EXPECT_EQ(error.GetPayload("full"), absl::Cord("/data"));
  EXPECT_EQ(WithPrefix("key a", Status()), Status());
}

}  // namespace
}  // namespace sluice
