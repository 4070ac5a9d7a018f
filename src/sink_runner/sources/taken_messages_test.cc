// SPDX-License-Identifier: Apache-2.0
#include "sink_runner/sources/taken_messages.h"

#include <gtest/gtest.h>

namespace sluice::sink_runner {
namespace {

const Time kNow = FromMicros(1'900'000'000'000'000);

MessageKey Key(const std::string& id, Duration age) {
  return {.id = id, .published_micros = ToMicros(kNow - age)};
}

TEST(TakenMessages, AreRecognizedUntilTheyAreRemoved) {
  TakenMessages messages;
  EXPECT_TRUE(messages.Add(Key("7", absl::Seconds(1))));
  EXPECT_FALSE(messages.Add(Key("7", absl::Seconds(1))));
  EXPECT_TRUE(messages.Add(Key("7", absl::Seconds(2)))) << "a new topic may reuse ids";
  messages.Remove(Key("7", absl::Seconds(1)));
  EXPECT_TRUE(messages.Add(Key("7", absl::Seconds(1))));
}

TEST(TakenMessages, SurviveACheckpointUntilTheMessageRetentionEnds) {
  TakenMessages messages;
  messages.Add(Key("young", absl::Hours(24) * 31));
  messages.Add(Key("old", absl::Hours(24) * 33));
  auto read = TakenMessages::Decode(messages.Encode(kNow));
  ASSERT_TRUE(read.ok());
  EXPECT_EQ(read->size(), 1);
  EXPECT_FALSE(read->Add(Key("young", absl::Hours(24) * 31)));
  EXPECT_EQ(TakenMessages::Decode("")->size(), 0);
  const std::string bytes = messages.Encode(kNow);
  EXPECT_TRUE(absl::IsDataLoss(TakenMessages::Decode(bytes.substr(1)).status()));
  EXPECT_TRUE(absl::IsDataLoss(TakenMessages::Decode(bytes.substr(0, bytes.size() - 1)).status()));
}

}  // namespace
}  // namespace sluice::sink_runner
