// SPDX-License-Identifier: Apache-2.0
#include "key_queues.h"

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
std::vector<std::string> TakeReady(KeyQueues& queues) {
  std::vector<gcp::Delivery> taken;
  while (gcp::Delivery* next = queues.Next()) {
    taken.push_back(std::move(*next));
    queues.Pop();
  }
  return DataOfDeliveries(taken);
}

TEST(KeyQueues, MessagesOfAKeyAreHandledOneAfterTheOther) {
  KeyQueues queues;
  queues.SetOrdered(true);
  for (const char* key : {"a", "b", ""}) {
    for (const char* number : {"1", "2"}) queues.Add(Make(key, std::string(key) + number));
  }
  EXPECT_EQ(queues.size(), 6);
  EXPECT_THAT(TakeReady(queues), ElementsAre("a1", "b1", "1", "2"));
  queues.Unblock("b");
  EXPECT_THAT(TakeReady(queues), ElementsAre("b2"));
  queues.Unblock("b");
  queues.Add(Make("b", "b3"));
  EXPECT_THAT(TakeReady(queues), ElementsAre("b3"));
}

TEST(KeyQueues, WithoutOrderAllAreReady) {
  KeyQueues queues;
  queues.Add(Make("a", "1"));
  queues.Add(Make("a", "2"));
  EXPECT_EQ(queues.ready(), 2);
  EXPECT_THAT(TakeReady(queues), ElementsAre("1", "2"));
  queues.Unblock("a");
  EXPECT_EQ(queues.size(), 0);
}

TEST(KeyQueues, RemovedKeyStaysBlockedUntilItsMessageIsSettled) {
  KeyQueues queues;
  queues.SetOrdered(true);
  for (const char* data : {"1", "2", "3"}) queues.Add(Make("a", data));
  EXPECT_THAT(TakeReady(queues), ElementsAre("1"));
  EXPECT_THAT(DataOfDeliveries(queues.RemoveKey("a")), ElementsAre("2", "3"));
  queues.Add(Make("a", "1 again"));
  EXPECT_THAT(TakeReady(queues), IsEmpty());
  queues.Unblock("a");
  EXPECT_THAT(TakeReady(queues), ElementsAre("1 again"));
}

TEST(KeyQueues, RemoveAllKeepsOnlyTheBlockedKeys) {
  KeyQueues queues;
  queues.SetOrdered(true);
  queues.Add(Make("taken", "t1"));
  EXPECT_THAT(TakeReady(queues), ElementsAre("t1"));
  queues.Add(Make("taken", "t2"));
  for (const char* data : {"r1", "r2"}) queues.Add(Make("ready", data));
  EXPECT_THAT(DataOfDeliveries(queues.RemoveAll()), ElementsAre("r1"));
  EXPECT_EQ(queues.size(), 0);
  queues.Add(Make("ready", "r3"));
  queues.Add(Make("taken", "t3"));
  EXPECT_THAT(TakeReady(queues), ElementsAre("r3"));
}

}  // namespace
}  // namespace sluice::consumer
