// SPDX-License-Identifier: Apache-2.0
#include "engine/ledger/read_ahead.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "engine/ledger/message_cache.h"

namespace sluice::engine::read_ahead_test {
namespace {

constexpr std::uint64_t kMessageBytes = 1024;

class ReadAheadTest : public ::testing::Test {
 protected:
  ReadAheadTest() {
    core::MessageWriter writer;
    writer.Begin("");
    writer.End(std::string(kMessageBytes - 8, 'x'));
    payload_ = writer.Take();
  }

  void Deliver(core::Incarnation topic, core::MessageSequence sequence) {
    if (cache_.Find(topic, sequence) != nullptr) return;
    core::LoadMessages load{topic, sequence};
    read_ahead_.Plan(&load);
    std::vector<core::MessageBatch> batches;
    do {
      batches.push_back({sequence + batches.size(), {}, payload_});
      cache_.AddStored(topic, batches.back());
    } while ((batches.size() + 1) * kMessageBytes <= load.bytes_max);
    read_ahead_.OnLoaded(load, batches);
    cache_.Trim();
    ++loads_;
    messages_read_ += batches.size();
  }

  std::shared_ptr<const core::MessagePayload> payload_;
  MessageCache cache_{2 * ReadAhead::kBytesMax};
  ReadAhead read_ahead_;
  std::size_t loads_ = 0;
  std::size_t messages_read_ = 0;
};

TEST_F(ReadAheadTest, OneBacklogReachesTheLargestLoadsAfterFourSmallerOnes) {
  for (core::MessageSequence sequence = 1; sequence <= 10'000; ++sequence) Deliver(1, sequence);
  EXPECT_EQ(loads_, 4u + 9u);
}

TEST_F(ReadAheadTest, ManyBacklogsAreNotReadAgainAndAgain) {
  constexpr std::size_t kBacklogs = 40;  // in four topics
  constexpr std::size_t kMessages = 500;
  for (core::MessageSequence sequence = 1; sequence <= kMessages; ++sequence) {
    for (std::size_t i = 0; i < kBacklogs; ++i) Deliver(1 + i % 4, i * 10'000 + sequence);
  }
  EXPECT_LT(messages_read_, 2 * kBacklogs * kMessages);
}

}  // namespace
}  // namespace sluice::engine::read_ahead_test
