// SPDX-License-Identifier: Apache-2.0
#include "dispatch/address_queue.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace sluice::dispatch::address_queue_test {
namespace {

using testing::ElementsAre;

std::vector<std::string> OrderOf(AddressQueue queue) {
  std::vector<std::string> order;
  for (; !queue.empty(); queue.Drop()) order.push_back(queue.current());
  return order;
}

TEST(AddressQueue, FamiliesTakeTurnsFromTheFirstAddressOn) {
  const std::vector<std::string> addresses = {"::a", "::b", "::c", "127.0.0.1", "127.0.0.2"};
  EXPECT_THAT(OrderOf({addresses, "gone"}),
              ElementsAre("::a", "127.0.0.1", "::b", "127.0.0.2", "::c"));
  EXPECT_THAT(OrderOf({addresses, "127.0.0.2"}),
              ElementsAre("127.0.0.2", "::c", "::a", "127.0.0.1", "::b"));
}

TEST(AddressQueue, ASlowAddressGetsAnotherTurn) {
  AddressQueue queue({"127.0.0.1", "127.0.0.2"}, "");
  queue.Postpone();
  EXPECT_THAT(OrderOf(queue), ElementsAre("127.0.0.2", "127.0.0.1"));
  queue.Drop();
  EXPECT_FALSE(queue.has_alternative());
}

}  // namespace
}  // namespace sluice::dispatch::address_queue_test
