// SPDX-License-Identifier: Apache-2.0
#include "journal/record.h"

#include <gtest/gtest.h>

#include <absl/strings/escaping.h>
#include <string>

#include "journal/status_record.h"

namespace sluice::journal {
namespace {

const Header kHeader{Kind::kFrame, 1, 2, {3, 4}, 5, 6};
const Position kPosition{1, {2, 3}, {2, "c", "s", true, 7, "a:1", absl::Microseconds(4), "b:2"}};

TEST(JournalRecord, HasTheBytesOfItsFormat) {
  using namespace std::string_literals;
  const std::string header = EncodeHeader(kHeader, "123456789");
  ASSERT_EQ(header.size(), 54u);
  EXPECT_EQ(header.substr(0, 50),
            "\x89SLJ\1\2"
            "\1\0\0\0\0\0\0\0\2\0\0\0\0\0\0\0\3\0\0\0\0\0\0\0\4\0\0\0\0\0\0\0"
            "\5\0\0\0\6\0\0\0\x83\x92\x06\xe3"s);
  EXPECT_EQ(EncodePosition(kPosition),
            "\1\0\0\0\0\0\0\0\2\0\0\0\0\0\0\0\3\0\0\0\0\0\0\0"
            "\2\0\0\0\1c\1s\1\7\3a:1\10\3b:2"s);
}

TEST(JournalRecord, DecodesToWhatWasEncoded) {
  const std::string bytes = EncodeHeader(kHeader, "body") + "body";
  EXPECT_EQ(DecodeRecord(bytes)->header, kHeader);
  EXPECT_EQ(DecodeRecord(bytes)->body, "body");
  EXPECT_EQ(*DecodePosition(EncodePosition(kPosition)), kPosition);
}

TEST(JournalRecord, EachFlippedBitAndEachCutIsNoticed) {
  const std::string bytes = EncodeHeader(kHeader, "body") + "body";
  for (std::size_t bit = 0; bit < 8 * bytes.size(); ++bit) {
    std::string flipped = bytes;
    flipped[bit / 8] = static_cast<char>(flipped[bit / 8] ^ (1 << bit % 8));
    for (const std::string& bad : {flipped, bytes.substr(0, bit / 8)}) {
      EXPECT_FALSE(IsOurs(bad) && DecodeRecord(bad).ok()) << bit;
    }
  }
  for (std::string cut = EncodePosition(kPosition); !cut.empty();) {
    cut.pop_back();
    EXPECT_TRUE(absl::IsDataLoss(DecodePosition(cut).status())) << cut.size();
  }
}

TEST(JournalRecord, LaterVersionIsNoDamage) {
  EXPECT_TRUE(absl::IsFailedPrecondition(DecodeRecord("\x89SLJ\2").status()));
  EXPECT_EQ(*DecodeClusterConfig(EncodeClusterConfig(kPosition.config) + "later field"),
            kPosition.config);
}

TEST(Record, StatusRecordAndRecoveryKeepTheirBytes) {
  const StatusRecord status_record{ReplicaState::kAhead, "a", "c", {{1, 2}, FromMicros(3), 4}, {},
                                   {5, 6, -1},           "g", "t"};
  const std::string bytes = EncodeStatusRecord(status_record);
  EXPECT_EQ(absl::BytesToHexString(bytes),
            "030161016301000000000000000406040000000000000000010000050c0101670174");
  EXPECT_EQ(*DecodeStatusRecord(bytes), status_record);
  EXPECT_FALSE(DecodeStatusRecord(bytes.substr(0, bytes.size() - 1)).ok());
  const Recovery recovery{1, 2, 3};
  EXPECT_EQ(absl::BytesToHexString(EncodeRecovery(recovery)), "01040300000000000000");
  EXPECT_EQ(*DecodeRecovery(EncodeRecovery(recovery)), recovery);
}

TEST(JournalRecord, ImpossibleHeaderIsDamageDespiteItsChecksum) {
  const auto decode = [](const Header& header) {
    return DecodeRecord(EncodeHeader(header, "")).status();
  };
  for (const Header& header :
       {Header{.kind = static_cast<Kind>(0), .id = 1},
        Header{.kind = static_cast<Kind>(7), .id = 1}, Header{.kind = Kind::kFrame, .id = 0},
        Header{.kind = Kind::kFrame, .id = 1, .parts = 0},
        Header{.kind = Kind::kFrame, .id = 1, .part = 2, .parts = 2},
        Header{.kind = Kind::kClaim, .id = 1, .parts = 2}}) {
    EXPECT_TRUE(absl::IsDataLoss(decode(header))) << static_cast<int>(header.kind);
  }
  for (const Header& header :
       {Header{.kind = Kind::kClaim, .id = 1}, Header{.kind = Kind::kRecovery, .id = 1},
        Header{.kind = Kind::kFrame, .id = 1, .part = 1, .parts = 2}}) {
    EXPECT_TRUE(decode(header).ok()) << static_cast<int>(header.kind);
  }
}

TEST(JournalRecord, PositionKeepsItsRecoveriesAndNoticesTheirTruncation) {
  Position position = kPosition;
  position.recoveries = {1, 20, 10};
  const std::string bytes = EncodePosition(position);
  EXPECT_EQ(*DecodePosition(bytes), position);
  EXPECT_TRUE(absl::IsDataLoss(DecodePosition(bytes.substr(0, bytes.size() - 1)).status()));
}

}  // namespace
}  // namespace sluice::journal
