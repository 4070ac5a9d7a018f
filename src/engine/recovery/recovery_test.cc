// SPDX-License-Identifier: Apache-2.0
// What a start takes from the store and from the log, and which data it refuses.
#include "engine/recovery/recovery.h"

#include <gtest/gtest.h>

#include <string>

#include "engine/testing/stored_data.h"
#include "store/keys.h"
#include "store/testing/all_rows.h"

namespace sluice::engine::recovery_test {
namespace {

class Recovery : public StoredData {
 protected:
  Recovery() { EXPECT_TRUE(Start().ok()); }

  /// Two such frames do not fit into one segment.
  static Frame FrameWith(const std::string& key, const Checkpoint& checkpoint = {}) {
    Frame frame{.checkpoint = checkpoint};
    frame.batch.Put(key, std::string(3000, 'v'));
    return frame;
  }
};

TEST_F(Recovery, OnlyNewDataGetsTheFreshKeyAndEachStartIsCounted) {
  const Checkpoint first = Start(/*fresh_id_key=*/11)->checkpoint;
  EXPECT_EQ(first.generated_id_key, 11U);
  EXPECT_EQ(first.epoch, 1U);
  Write(FrameWith("row", first));
  store_.Crash();
  for (const char* const source : {"the log", "the store"}) {
    const Checkpoint later = Start(/*fresh_id_key=*/22)->checkpoint;
    EXPECT_EQ(later.generated_id_key, 11U) << source;
    EXPECT_EQ(later.epoch, 2U) << source;
  }
}

TEST_F(Recovery, TheFramesThatTheStoreLacksAreAppliedAndTheLastOneHasTheCounters) {
  Write(FrameWith("row1", {.next_sequence = 10}));
  ASSERT_TRUE(store_.Flush().ok());
  Write(FrameWith("row2", {.next_sequence = 20}));
  Write(FrameWith("row3", {.next_sequence = 30}));
  const store::Rows before = store::AllRows(store_);
  store_.Crash();
  const Recovered recovered = Start().value();
  EXPECT_EQ(recovered.report.frames_replayed, 2U);
  EXPECT_EQ(recovered.checkpoint.next_sequence, 30U);
  EXPECT_EQ(store::AllRows(store_), before);
}

TEST_F(Recovery, AFrameThatCannotBeDecodedStopsTheStart) {
  Append("not a frame");
  EXPECT_FALSE(Start().ok());
}

TEST_F(Recovery, AStoreThatCannotTakeAFrameStopsTheStart) {
  Append(EncodeFrame(FrameWith("row")));
  store_.FailWrites(Internal("broken"));
  EXPECT_TRUE(absl::IsInternal(Start().status()));
}

TEST_F(Recovery, AStoreWithoutSpaceSaysHowMuchTheWholeReplayAndTheReserveNeed) {
  Frame frame;
  frame.batch.Put("row", std::string(900u << 10, 'v'));
  for (int i = 0; i < 3; ++i) Append(EncodeFrame(frame));
  options_.free_bytes_min = 10u << 20;
  disk_.SetCapacity(disk_.used_bytes() + (2u << 20));
  store_.FailWrites(ResourceExhausted("full"));
  const Status status = Start().status();
  EXPECT_TRUE(absl::IsResourceExhausted(status));
  EXPECT_NE(Message(status).find("Add at least 11 MiB"), std::string::npos) << status;
  store_.Crash();
  EXPECT_EQ(Start().value().report.frames_replayed, 3U);
  EXPECT_EQ(store_.unflushed_count(), 0U) << "a start on a full disk proves that the replay fits";
}

TEST_F(Recovery, AnUnreadableMetaRecordIsNotMistakenForNewData) {
  Put(store::kMetaKey, "?");
  EXPECT_FALSE(Start().ok());
}

TEST_F(Recovery, AMissingSegmentStopsTheStartOnlyIfTheStoreNeedsIt) {
  Write(FrameWith("row1"));
  const log::Position missing = Write(FrameWith("row2"));
  const log::Position last = Write(FrameWith("row3"));
  ASSERT_TRUE(disk_.Remove(SegmentPath(missing)).ok());
  Put(store::kNeededSegmentsKey, NeededFrom(last));
  EXPECT_EQ(Start().status(), Status());
  Put(store::kNeededSegmentsKey, NeededFrom(missing));
  EXPECT_TRUE(absl::IsDataLoss(Start().status()));
}

TEST_F(Recovery, RecordsAreRepairedOnlyAfterALossThatWasAccepted) {
  const std::string orphan = store::BodyKey(/*incarnation=*/5, /*sequence=*/1);
  Write(FrameWith("row1"));
  const log::Position lost = Write(FrameWith("row2"));
  Write(FrameWith(orphan));
  Write(FrameWith("row4"));
  ASSERT_TRUE(Start().ok());
  EXPECT_TRUE(store::AllRows(store_).contains(orphan));
  store_.Crash();
  Damage(lost, 100);
  EXPECT_TRUE(absl::IsDataLoss(Start().status()));
  options_.accept_loss_at = {lost};
  ASSERT_EQ(Start().status(), Status());
  EXPECT_FALSE(store::AllRows(store_).contains(orphan));
  EXPECT_TRUE(store::AllRows(store_).contains("row4"));
}

}  // namespace
}  // namespace sluice::engine::recovery_test
