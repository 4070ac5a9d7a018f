// SPDX-License-Identifier: Apache-2.0
#include "journal/outgoing_link.h"

#include <gtest/gtest.h>

#include <string>

#include "journal/testing/memory_journal.h"

namespace sluice::journal::outgoing_link_test {
namespace {

constexpr Header kFrame{Kind::kFrame, 1, 2, {3, 100}};
constexpr std::uint64_t kTag = 50;
constexpr Duration kStart = absl::Seconds(1);

TEST(OutgoingLink, PartsHaveEachByteOnce) {
  for (const auto& [body, parts] : {std::pair<std::string, std::size_t>("", 1),
                                    {"abc", 1},
                                    {"abcd", 2},
                                    {"abcdef", 2},
                                    {"abcdefg", 3}}) {
    MemoryJournal journal;
    OutgoingLink(kFrame, body, /*part_bytes_max=*/3, kTag, kStart).Send(journal, kStart);
    EXPECT_EQ(journal.records.size(), parts) << body;
    std::string joined;
    for (const std::string& record : journal.records) joined += DecodeRecord(record)->body;
    EXPECT_EQ(joined, body);
  }
}

TEST(OutgoingLink, ItIsStoredOnlyWhenEachPartIsConfirmed) {
  MemoryJournal journal;
  OutgoingLink link(kFrame, "abc", /*part_bytes_max=*/1, kTag, kStart);
  EXPECT_FALSE(link.is_stored());
  link.Send(journal, kStart);
  link.OnStored(101);
  link.OnFailed(kTag + 1, kStart);
  link.OnStored(102);
  link.Send(journal, kStart);
  EXPECT_EQ(journal.records.size(), 3u) << "it pauses after a failure";
  EXPECT_FALSE(link.is_stored());
  link.Send(journal, kStart + OutgoingLink::kPauseAfterFailure);
  EXPECT_EQ(journal.records.at(3), journal.records[1]);
  EXPECT_FALSE(link.is_stored());
  link.OnStored(103);
  EXPECT_TRUE(link.is_stored());
  EXPECT_EQ(link.started(), kStart) << "the lease counts from the first attempt";
}

TEST(OutgoingLink, AGapIsNoticedInAnyOrderOfConfirmations) {
  for (const Offset last : {102, 103}) {
    MemoryJournal journal;
    OutgoingLink link(kFrame, "ab", /*part_bytes_max=*/1, kTag, kStart);
    link.Send(journal, kStart);
    link.OnStored(last);
    link.OnStored(last - 1);
    EXPECT_EQ(link.last_offset(), last);
    EXPECT_EQ(link.follows_without_gap(), last == 102);
  }
}

TEST(OutgoingLink, FewPartsAreOpenAtATime) {
  MemoryJournal journal;
  const std::string body(OutgoingLink::kOpenPartsMax + 2, 'b');
  OutgoingLink link(kFrame, body, /*part_bytes_max=*/1, kTag, kStart);
  link.Send(journal, kStart);
  EXPECT_EQ(journal.records.size(), OutgoingLink::kOpenPartsMax);
  link.OnStored(101);
  link.Send(journal, kStart);
  EXPECT_EQ(journal.records.size(), OutgoingLink::kOpenPartsMax + 1);
}

}  // namespace
}  // namespace sluice::journal::outgoing_link_test
