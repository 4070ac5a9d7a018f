// SPDX-License-Identifier: Apache-2.0
#include "lanes.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <string_view>
#include <vector>

namespace sluice::consumer {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

gcp::Delivery Make(std::string_view key, std::string_view data) {
  gcp::Delivery delivery;
  delivery.message.set_ordering_key(std::string(key));
  delivery.message.set_data(std::string(data));
  return delivery;
}

std::vector<std::string> DataOfDeliveries(const std::vector<gcp::Delivery>& deliveries) {
  std::vector<std::string> data;
  for (const gcp::Delivery& each : deliveries) data.push_back(each.message.data());
  return data;
}

/// Takes all messages that are ready.
std::vector<std::string> TakeReady(Lanes& lanes) {
  std::vector<gcp::Delivery> taken;
  while (gcp::Delivery* next = lanes.Next()) {
    taken.push_back(std::move(*next));
    lanes.Pop();
  }
  return DataOfDeliveries(taken);
}

TEST(Lanes, MessagesOfAKeyAreHandledOneAfterTheOther) {
  Lanes lanes;
  lanes.SetOrdered(true);
  for (const char* key : {"a", "b", ""}) {
    for (const char* number : {"1", "2"}) lanes.Add(Make(key, std::string(key) + number));
  }
  EXPECT_EQ(lanes.size(), 6);
  EXPECT_THAT(TakeReady(lanes), ElementsAre("a1", "b1", "1", "2"));
  lanes.Free("b");
  EXPECT_THAT(TakeReady(lanes), ElementsAre("b2"));
  lanes.Free("b");
  lanes.Add(Make("b", "b3"));
  EXPECT_THAT(TakeReady(lanes), ElementsAre("b3"));
}

TEST(Lanes, WithoutOrderAllAreReady) {
  Lanes lanes;
  lanes.Add(Make("a", "1"));
  lanes.Add(Make("a", "2"));
  EXPECT_EQ(lanes.ready(), 2);
  EXPECT_THAT(TakeReady(lanes), ElementsAre("1", "2"));
  lanes.Free("a");
  EXPECT_EQ(lanes.size(), 0);
}

TEST(Lanes, RemovedLaneStaysTakenUntilItsMessageIsSettled) {
  Lanes lanes;
  lanes.SetOrdered(true);
  for (const char* data : {"1", "2", "3"}) lanes.Add(Make("a", data));
  EXPECT_THAT(TakeReady(lanes), ElementsAre("1"));
  EXPECT_THAT(DataOfDeliveries(lanes.RemoveLane("a")), ElementsAre("2", "3"));
  lanes.Add(Make("a", "1 again"));
  EXPECT_THAT(TakeReady(lanes), IsEmpty());
  lanes.Free("a");
  EXPECT_THAT(TakeReady(lanes), ElementsAre("1 again"));
}

TEST(Lanes, RemoveAllKeepsOnlyTheLanesThatAreTaken) {
  Lanes lanes;
  lanes.SetOrdered(true);
  lanes.Add(Make("taken", "t1"));
  EXPECT_THAT(TakeReady(lanes), ElementsAre("t1"));
  lanes.Add(Make("taken", "t2"));
  for (const char* data : {"r1", "r2"}) lanes.Add(Make("ready", data));
  EXPECT_THAT(DataOfDeliveries(lanes.RemoveAll()), ElementsAre("r1"));
  EXPECT_EQ(lanes.size(), 0);
  lanes.Add(Make("ready", "r3"));
  lanes.Add(Make("taken", "t3"));
  EXPECT_THAT(TakeReady(lanes), ElementsAre("r3"));
}

}  // namespace
}  // namespace sluice::consumer
