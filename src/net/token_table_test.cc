// SPDX-License-Identifier: Apache-2.0
#include "net/token_table.h"

#include <gtest/gtest.h>

namespace sluice::net {
namespace {

TEST(TokenTable, ATokenResolvesToItsObjectAndNeverToALaterOne) {
  TokenTable<int> table;
  int first = 1;
  int second = 2;
  const Token old = table.Add(&first);
  EXPECT_EQ(table.Find(old), &first);
  table.Remove(old);
  EXPECT_EQ(table.Find(old), nullptr);
  const Token reused = table.Add(&second);
  EXPECT_EQ(reused.index, old.index);
  EXPECT_EQ(table.Find(old), nullptr);
  table.Remove(old);
  EXPECT_EQ(table.Find(reused), &second);
}

TEST(TokenTable, TheDefaultTokenResolvesToNull) {
  TokenTable<int> table;
  EXPECT_EQ(table.Find({}), nullptr);
  int object = 0;
  static_cast<void>(table.Add(&object));
  EXPECT_EQ(table.Find({}), nullptr);
}

}  // namespace
}  // namespace sluice::net
