// SPDX-License-Identifier: Apache-2.0
#include "core/id_map.h"

#include "gtest/gtest.h"

namespace sluice::core {
namespace {

TEST(IdMap, SequencesBeforeTheFirstBlockAreTheirOwnIds) {
  IdMap ids;
  ids.Add({.first_sequence = 4, .first_id = 1000});
  EXPECT_EQ(ids.IdOf(3), 3u);
  EXPECT_EQ(ids.Find(3, 10), 3u);
  EXPECT_EQ(ids.Find(4, 10), std::nullopt);
  EXPECT_EQ(ids.Find(0, 10), std::nullopt);
}

TEST(IdMap, AnIdBetweenTwoBlocksIsAPositionButNamesNothing) {
  IdMap ids;
  ids.Add({.first_sequence = 1, .first_id = 1000});
  ids.Add({.first_sequence = 6, .first_id = 2000});
  EXPECT_EQ(ids.SequenceAtOrBefore(999), 0u);
  EXPECT_EQ(ids.SequenceAtOrBefore(1999), 5u);
  EXPECT_EQ(ids.Find(1004, 7), 5u);
  EXPECT_EQ(ids.Find(1005, 7), std::nullopt);
  EXPECT_EQ(ids.Find(2001, 7), 7u);
  EXPECT_EQ(ids.Find(2002, 7), std::nullopt);
}

TEST(IdMap, AnUnusedBlockIsReplaced) {
  IdMap ids;
  ids.Add({.first_sequence = 6, .first_id = 1000});
  ids.Add({.first_sequence = 6, .first_id = 2000});
  EXPECT_EQ(ids.blocks().size(), 1u);
  EXPECT_EQ(ids.IdOf(6), 2000u);
}

}  // namespace
}  // namespace sluice::core
