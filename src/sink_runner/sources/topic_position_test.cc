// SPDX-License-Identifier: Apache-2.0
#include "sink_runner/sources/topic_position.h"

#include <gtest/gtest.h>

namespace sluice::sink_runner {
namespace {

TEST(TopicPosition, HasTheDocumentedFormat) {
  const TopicPosition position{"id", {{3, {2, 64}}, {1, {}}}};
  const std::string bytes = "\x02id\x06\x04\x80\x01\x02\x01\x01";
  EXPECT_EQ(position.Encode(), bytes);
  EXPECT_EQ(TopicPosition::Decode(bytes).value(), position);
  EXPECT_TRUE(absl::IsDataLoss(TopicPosition::Decode(bytes.substr(0, bytes.size() - 1)).status()));
}

}  // namespace
}  // namespace sluice::sink_runner
