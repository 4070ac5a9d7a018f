// SPDX-License-Identifier: Apache-2.0
// Which segments DropBefore deletes, and which a pin keeps.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "log/log.h"
#include "log/testing/log_testing.h"

namespace sluice::log {
namespace {

using testing::ElementsAre;

TEST(LogDrop, SegmentsAreDeletedOnceThePositionIsAfterAllTheirFrames) {
  const auto fs = MakeDisk(1);
  Opened opened = OpenLog(*fs, kBeginning, SmallOptions());
  std::vector<Replayed> written;
  for (int i = 0; i < 8; ++i) written.push_back(MustAppend(*opened.log, kThird));
  EXPECT_EQ(opened.log->stats().segments, 4u);  // 3 + 3 + 2 frames, and the reserve
  EXPECT_EQ(opened.log->stats().first, written[0].position);

  ASSERT_TRUE(opened.log->DropBefore(written[1].position).ok());
  EXPECT_EQ(opened.log->stats().segments, 4u) << "the third frame of the segment is needed";
  ASSERT_TRUE(opened.log->DropBefore(written[2].position).ok());
  EXPECT_EQ(opened.log->stats().segments, 3u);
  EXPECT_EQ(opened.log->stats().first, written[3].position);
  ASSERT_TRUE(opened.log->DropBefore(written[7].position).ok());
  EXPECT_EQ(opened.log->stats().segments, 2u) << "the last segment stays";
  fs->Crash();
  opened = OpenLog(*fs, written[6].position, SmallOptions());
  ASSERT_TRUE(opened.status.ok()) << opened.status;
  EXPECT_THAT(opened.replayed, ElementsAre(written[7]));
}

TEST(LogDrop, AnEndedSegmentTakesFramesOnlyUntilTheNextIsPrepared) {
  const auto fs = MakeDisk(1);
  fs->SetCapacity(12'000);  // too little for a second segment
  Opened opened = OpenLog(*fs, kBeginning, SmallOptions());
  MustAppend(*opened.log, "a");
  opened.log->EndSegment(1);
  const Replayed last_of_first = MustAppend(*opened.log, "b");
  EXPECT_EQ(opened.log->SegmentSizes().size(), 1u);

  fs->SetCapacity(std::nullopt);
  ASSERT_TRUE(opened.log->DropBefore(kBeginning).ok());  // which prepares the next segment
  const Replayed third = MustAppend(*opened.log, "c");
  const Replayed fourth = MustAppend(*opened.log, "d");
  EXPECT_EQ(opened.log->SegmentSizes().size(), 2u);
  fs->Crash();
  opened = OpenLog(*fs, last_of_first.position, SmallOptions());
  EXPECT_THAT(opened.replayed, ElementsAre(third, fourth));
}

TEST(LogDrop, ASegmentStaysUntilAFrameOfTheNextIsOnDisk) {
  const auto fs = MakeDisk(1);
  const Opened opened = OpenLog(*fs, kBeginning, SmallOptions());
  Replayed last;
  for (int i = 0; i < 3; ++i) last = MustAppend(*opened.log, kThird);
  ASSERT_TRUE(opened.log->Append(kThird).ok());  // goes to the second segment
  ASSERT_TRUE(opened.log->DropBefore(last.position).ok());
  EXPECT_EQ(opened.log->stats().first, last.position - 2 * 1144) << "still the first segment";
  ASSERT_TRUE(opened.log->Sync().ok());
  ASSERT_TRUE(opened.log->DropBefore(last.position).ok());
  EXPECT_GT(opened.log->stats().first, last.position);
}

TEST(LogDrop, PinnedSegmentsStayUntilThePinEnds) {
  const auto fs = MakeDisk(1);
  Opened opened = OpenLog(*fs, kBeginning, SmallOptions());
  Replayed last;
  for (int i = 0; i < 5; ++i) last = MustAppend(*opened.log, kThird);
  std::unique_ptr<Log::Pin> pin = opened.log->PinSegments();
  ASSERT_EQ(pin->files().size(), 2u);
  EXPECT_EQ(pin->files()[0].name, "0000000001.log");
  EXPECT_TRUE(pin->files()[0].is_complete);
  EXPECT_EQ(pin->files()[1].name, "0000000002.log");
  EXPECT_FALSE(pin->files()[1].is_complete);
  EXPECT_EQ(pin->files()[1].synced_bytes, 4096 + 2 * 1144u);
  for (int i = 0; i < 3; ++i) last = MustAppend(*opened.log, kThird);
  const std::uint64_t segments = opened.log->stats().segments;
  ASSERT_TRUE(opened.log->DropBefore(last.position).ok());
  EXPECT_EQ(opened.log->stats().segments, segments);
  pin.reset();
  ASSERT_TRUE(opened.log->DropBefore(last.position).ok());
  EXPECT_EQ(opened.log->stats().segments, segments - 2);
  pin = opened.log->PinSegments();
  opened.log.reset();  // a pin may outlive its log
}

TEST(LogDrop, APinLeavesOutFramesThatAreNotOnDisk) {
  const auto fs = MakeDisk(1);
  const Opened opened = OpenLog(*fs, kBeginning, SmallOptions());
  for (int i = 0; i < 3; ++i) MustAppend(*opened.log, kThird);
  ASSERT_TRUE(opened.log->Append(kThird).ok());  // in the second segment, not synced
  const std::unique_ptr<Log::Pin> pin = opened.log->PinSegments();
  ASSERT_EQ(pin->files().size(), 1u);
  EXPECT_FALSE(pin->files()[0].is_complete) << "a crash may bring the writer back to it";
}

TEST(LogDrop, ACopyOfPinnedFilesCanBeOpenedAndWritten) {
  const auto fs = MakeDisk(1);
  const Opened opened = OpenLog(*fs, kBeginning, SmallOptions());
  std::vector<Replayed> written;
  for (int i = 0; i < 5; ++i) written.push_back(MustAppend(*opened.log, kThird));
  Files files = ReadFiles(*fs);
  Files copied;
  const std::unique_ptr<Log::Pin> pin = opened.log->PinSegments();
  for (const Log::PinnedFile& file : pin->files()) {
    copied[file.name] = files[file.name].substr(0, file.synced_bytes);
  }
  const auto copy = DiskWith(copied);
  Opened reopened = OpenLog(*copy, kBeginning, SmallOptions());
  ASSERT_TRUE(reopened.status.ok()) << reopened.status;
  EXPECT_EQ(reopened.replayed, written);
  EXPECT_TRUE(reopened.report.cut_reason.empty());
  ASSERT_TRUE(reopened.log->Seal().ok());
  for (int i = 0; i < 5; ++i) written.push_back(MustAppend(*reopened.log, kThird));
  copy->Crash();
  EXPECT_EQ(OpenLog(*copy, kBeginning, SmallOptions()).replayed, written);
}

}  // namespace
}  // namespace sluice::log
