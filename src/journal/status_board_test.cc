// SPDX-License-Identifier: Apache-2.0
#include "journal/status_board.h"

#include <gtest/gtest.h>

#include "journal/testing/memory_journal.h"

namespace sluice::journal::status_board_test {
namespace {

constexpr Duration kStart = absl::Seconds(100);
const Duration kEnd = kStart + StatusBoard::kLifetime;

StatusRecord Request(const char* address, const char* grant) {
  return {.replica_state = ReplicaState::kNeedsCopy, .address = address, .grant = grant};
}

TEST(StatusBoard, OnlyTheExactGrantOfANodesCurrentRecordCounts) {
  StatusBoard board;
  board.Add(Request("a", "replaced"), kStart);
  board.Add(Request("a", "grant"), kStart);
  board.Add(Request("b", ""), kStart);
  for (const char* other : {"", "replaced", "gran", "grant2", "a", "later"}) {
    EXPECT_FALSE(board.TakeGrant(other, kStart)) << other;
  }
  EXPECT_TRUE(board.TakeGrant("grant", kStart));
  board.Add(Request("b", "grant"), kStart);
  EXPECT_FALSE(board.TakeGrant("grant", kStart)) << "it is used, also for another node";
  board.Add(Request("b", "later"), kStart);
  EXPECT_TRUE(board.TakeGrant("later", kStart)) << "a request that came early did not use it";
}

TEST(StatusBoard, ASilentNodeAndItsGrantExpire) {
  StatusBoard board;
  board.Add(Request("a", "grant"), kStart);
  EXPECT_TRUE(board.StatusRecords(kEnd).empty());
  EXPECT_FALSE(board.is_requested(kEnd) || board.TakeGrant("grant", kEnd));
  const Duration before = kEnd - absl::Microseconds(1);
  EXPECT_TRUE(board.is_requested(before) && board.TakeGrant("grant", before));
}

TEST(StatusBoard, NodesThatAreInSyncAskForNoResponse) {
  StatusBoard board;
  board.Add({.replica_state = ReplicaState::kOwner, .address = "a"}, kStart);
  EXPECT_FALSE(board.is_requested(kStart));
}

TEST(StatusBoard, ARecordIsSentUntilItIsConfirmedOrRefusedForGood) {
  for (const Status& last : {Status(), FailedPrecondition("deleted")}) {
    StatusBoard board;
    MemoryJournal journal;
    board.Post({.cluster_id = 1, .id = 2}, Recovery{.count = 1}, kStart);
    board.Send(journal, kStart);
    const std::uint64_t tag = journal.unconfirmed.at(0).first;
    EXPECT_TRUE(board.OnAppended(tag + 1, {}, kStart).ok());
    EXPECT_TRUE(board.OnAppended(tag, Unavailable("timed out"), kStart).ok());
    board.Send(journal, kEnd);
    ASSERT_EQ(journal.records.size(), 2u);
    EXPECT_EQ(board.OnAppended(tag, last, kEnd), last);
    EXPECT_FALSE(board.outgoing().has_value());
  }
}

}  // namespace
}  // namespace sluice::journal::status_board_test
