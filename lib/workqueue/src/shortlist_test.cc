// SPDX-License-Identifier: Apache-2.0
#include "shortlist.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "transitions.h"

namespace sluice::workqueue::shortlist_test {
namespace {

using testing::ElementsAre;

const Time kListed = absl::FromUnixSeconds(1'800'000'000);

std::string FirstLetter(std::string_view key) { return std::string(key.substr(0, 1)); }

Object Key(const std::string& key, int age, const EnqueueOptions& options = {}) {
  return {.name = "queued/" + key,
          .created = kListed - absl::Seconds(age),
          .metadata = MetadataForNewKey(options)};
}

std::vector<std::string> TakeAll(Shortlist& list, Shortlist::Counts live = {}, Time now = kListed) {
  std::vector<std::string> keys;
  while (const auto next = list.Take(live, now)) {
    keys.push_back(next->name.substr(7));
    ++live[list.TenantOfName(next->name)];
  }
  return keys;
}

TEST(Shortlist, KeysComeByPriorityThenAge) {
  Shortlist list(10, nullptr);
  list.Offer(Key("new", 1), kListed);
  list.Offer(Key("old", 9), kListed);
  list.Offer(Key("negative", 99, {.priority = -5}), kListed);
  list.Offer(Key("urgent", 0, {.priority = 1000}), kListed);
  EXPECT_EQ(list.size(), 4u);
  EXPECT_THAT(TakeAll(list), ElementsAre("urgent", "old", "new", "negative"));
  EXPECT_EQ(list.size(), 0u);
}

TEST(Shortlist, TenantsOfOnePriorityTakeTurns) {
  Shortlist list(10, FirstLetter);
  for (const char* key : {"a1", "a2", "a3", "b1", "c1"}) list.Offer(Key(key, 5), kListed);
  list.Offer(Key("a9", 5, {.priority = 1}), kListed);
  EXPECT_THAT(TakeAll(list), ElementsAre("a9", "b1", "c1", "a1", "a2", "a3"));
}

TEST(Shortlist, SkipsOnlyKeysOfTheSamePriority) {
  Shortlist list(10, nullptr);
  for (const char* key : {"a", "b", "c"}) list.Offer(Key(key, 5), kListed);
  list.Offer(Key("urgent", 5, {.priority = 1}), kListed);
  std::vector<std::string> names;
  names.reserve(list.size());
  for (int i = 0; i < 4; ++i) names.push_back(list.Take({}, kListed, 1)->name);
  EXPECT_THAT(names, ElementsAre("queued/urgent", "queued/b", "queued/c", "queued/a"));
}

TEST(Shortlist, FullListKeepsTheBestAndAPlaceForEachTenant) {
  Shortlist list(4, FirstLetter);
  for (int i = 0; i < 100; ++i) list.Offer(Key(fmt::format("a{:02}", i), 100 - i), kListed);
  list.Offer(Key("b", 0), kListed);
  list.Offer(Key("c", 0, {.priority = -1}), kListed);
  EXPECT_EQ(list.TakeDropped(), absl::InfinitePast());
  EXPECT_EQ(list.TakeDropped(), absl::InfiniteFuture());
  EXPECT_THAT(TakeAll(list), ElementsAre("a00", "b", "a01", "a02"));
}

TEST(Shortlist, NewerEntryReplacesTheOlder) {
  Shortlist list(10, nullptr);
  list.Offer(Key("a", 5), kListed);
  list.Offer(Key("b", 4), kListed);
  list.Offer(Key("b", 4, {.priority = 1}), kListed);
  list.Offer(Key("a", 5, {.not_before = kListed + absl::Hours(1)}), kListed);
  EXPECT_THAT(TakeAll(list), ElementsAre("b"));
  list.Remove("queued/a");
  list.Remove("queued/unknown");
  EXPECT_EQ(list.next_time(), std::nullopt);
}

TEST(Shortlist, DelayedKeysComeWhenTheirTimeHasCome) {
  Shortlist list(2, nullptr);
  for (const int hours : {3, 1, 2}) {
    list.Offer(Key(std::to_string(hours), 5, {.not_before = kListed + absl::Hours(hours)}),
               kListed);
  }
  EXPECT_EQ(list.TakeDropped(), kListed + absl::Hours(3));
  EXPECT_EQ(list.next_time(), kListed + absl::Hours(1));
  EXPECT_THAT(TakeAll(list), ElementsAre());
  EXPECT_THAT(TakeAll(list, {}, kListed + absl::Hours(1)), ElementsAre("1"));
  EXPECT_THAT(TakeAll(list, {}, kListed + absl::Hours(9)), ElementsAre("2"));
}

}  // namespace
}  // namespace sluice::workqueue::shortlist_test
