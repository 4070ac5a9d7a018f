// SPDX-License-Identifier: Apache-2.0
// A verification reports all damage to data that is still needed, and no other.
#include "engine/recovery/verification.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "engine/records/message_records.h"
#include "engine/testing/stored_data.h"
#include "store/keys.h"

namespace sluice::engine::verification_test {
namespace {

using store::Family;

constexpr core::Incarnation kTopicNumber = 7;

/// Three segments, with the messages 1 to 10, 11 to 20 and 21 to 30 of one topic.
class Verification : public StoredData {
 protected:
  Verification() {
    EXPECT_TRUE(Start().ok());
    const core::Topic topic{.name = {"p", "orders"}, .incarnation = kTopicNumber};
    Put(store::NamedKey(Family::kTopic, topic.name.ToString()), EncodeTopic(topic));
    for (const core::MessageSequence first : {1U, 11U, 21U})
      frames_.push_back(Write({.messages = {TenMessages(first)}}));
  }

  static TopicMessages TenMessages(core::MessageSequence first) {
    core::MessageWriter writer;
    for (int i = 0; i < 10; ++i) {
      writer.Begin("");
      writer.End(std::string(300, 'm'));
    }
    return {kTopicNumber, {{first, absl::UnixEpoch(), writer.Take()}}};
  }
  void KeepFrom(core::MessageSequence first) {
    Put(store::IncarnationKey(Family::kExtent, kTopicNumber),
        EncodeExtent({.end = 30, .first_kept = first}));
  }
  void Release(core::MessageSequence first, core::MessageSequence last) {
    Put(store::SequenceKey(Family::kDone, kTopicNumber, first), EncodeDoneThrough(last));
  }
  void MoveSecondBatchIntoStore() {
    Put(store::SequenceKey(Family::kMessages, kTopicNumber, 20),
        EncodeLogLocation(MovedLocation(TenMessages(11))));
  }
  void CutAfter(log::Position frame, std::uint64_t bytes) {
    const auto file = disk_.Open(SegmentPath(frame), env::OpenMode::kReadWrite).value();
    EXPECT_TRUE(file->Truncate(log::OffsetOf(frame) + bytes).ok());
  }

  Status Messages(std::uint32_t first_segment = 0) {
    return VerifyMessages(store_, disk_, kLog, first_segment, pace_);
  }
  Status LogOpens() { return VerifyLogOpens(store_, disk_, kDataDir); }

  std::vector<log::Position> frames_;
  Pace pace_ = [](std::uint64_t) { return Status(); };
};

TEST_F(Verification, DamageInAnySegmentIsReportedWithItsTopic) {
  KeepFrom(1);
  for (const log::Position frame : frames_) {
    EXPECT_EQ(Messages(), Status());
    Damage(frame, 2000);
    const Status status = Messages();
    EXPECT_TRUE(absl::IsDataLoss(status));
    EXPECT_THAT(std::string(Message(status)), ::testing::HasSubstr("projects/p/topics/orders"));
    Damage(frame, 2000);  // which undoes it
  }
  CutAfter(frames_[2], 2000);
  EXPECT_TRUE(absl::IsDataLoss(Messages()));
}

TEST_F(Verification, DamageCountsUntilTheTopicHasDroppedTheLastMessageInIt) {
  Damage(frames_[1], 2000);
  EXPECT_EQ(Messages(), Status()) << "a topic without an extent is gone";
  KeepFrom(20);
  EXPECT_TRUE(absl::IsDataLoss(Messages()));
  KeepFrom(21);
  EXPECT_EQ(Messages(), Status());
}

TEST_F(Verification, DamageCountsUntilEachMessageInItIsReleased) {
  KeepFrom(1);
  Damage(frames_[1], 2000);
  Release(12, 19);
  Release(20, 20);
  EXPECT_TRUE(absl::IsDataLoss(Messages())) << "the first is needed";
  Release(11, 11);
  EXPECT_EQ(Messages(), Status());
  Damage(frames_[2], 2000);
  Release(21, 29);
  EXPECT_TRUE(absl::IsDataLoss(Messages())) << "the last is needed";
  Release(30, 30);
  EXPECT_EQ(Messages(), Status());
}

TEST_F(Verification, SegmentsThatWereVerifiedBeforeAreNotReadButMustExist) {
  KeepFrom(1);
  const std::uint32_t second = log::SegmentOf(frames_[1]);
  Damage(frames_[1], 2000);
  EXPECT_TRUE(absl::IsDataLoss(Messages(second)));
  EXPECT_EQ(Messages(second + 1), Status());
  ASSERT_TRUE(disk_.Remove(SegmentPath(frames_[1])).ok());
  EXPECT_TRUE(absl::IsDataLoss(Messages(second + 1)));
}

TEST_F(Verification, MessagesThatMoveIntoTheStoreNeedNoSegmentEvenDuringTheCheck) {
  KeepFrom(1);
  ASSERT_TRUE(disk_.Remove(SegmentPath(frames_[1])).ok());
  int records = 0;
  pace_ = [&](std::uint64_t) {
    if (++records == 2) MoveSecondBatchIntoStore();
    return Status();
  };
  EXPECT_EQ(Messages(), Status());
  EXPECT_EQ(Messages(), Status());
}

TEST_F(Verification, ACheckThatIsCancelledOrCannotReadARecordDoesNotPass) {
  pace_ = [](std::uint64_t) { return Unavailable("stopping"); };
  EXPECT_TRUE(absl::IsUnavailable(Messages()));
  pace_ = [](std::uint64_t) { return Status(); };
  Put(store::SequenceKey(Family::kMessages, kTopicNumber, 20), "?");
  EXPECT_FALSE(Messages().ok());
}

// A start would discard that frame, as one that a crash has torn.
TEST_F(Verification, ADamagedLastFrameIsReportedAndNotRepaired) {
  const log::Position last = Append(EncodeFrame({}));
  EXPECT_EQ(LogOpens(), Status());
  Damage(last, 1);
  const std::uint64_t operations = disk_.operations();
  EXPECT_TRUE(absl::IsDataLoss(LogOpens()));
  EXPECT_EQ(disk_.operations(), operations) << "the files may be those of a running server";
}

TEST_F(Verification, ALogThatEndsBeforeTheStoreIsReported) {
  CutAfter(frames_[2], 0);
  EXPECT_TRUE(absl::IsDataLoss(LogOpens()));
}

TEST_F(Verification, AMissingSegmentIsReportedOnlyIfTheStoreNeedsIt) {
  ASSERT_TRUE(disk_.Remove(SegmentPath(frames_[1])).ok());
  Put(store::kNeededSegmentsKey, NeededFrom(frames_[2]));
  EXPECT_EQ(LogOpens(), Status());
  Put(store::kNeededSegmentsKey, NeededFrom(frames_[1]));
  EXPECT_TRUE(absl::IsDataLoss(LogOpens()));
}

TEST_F(Verification, AFrameThatCannotBeDecodedIsReportedIfItBelongsToTheBackup) {
  const log::Position after = Append("not a frame");
  EXPECT_FALSE(LogOpens().ok());
  const std::string length = std::to_string(log::OffsetOf(after));
  ASSERT_TRUE(env::WriteFileAtomically(disk_, SegmentPath(after) + ".bytes", length).ok());
  EXPECT_EQ(LogOpens(), Status());
}

}  // namespace
}  // namespace sluice::engine::verification_test
