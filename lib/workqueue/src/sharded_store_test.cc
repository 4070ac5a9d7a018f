// SPDX-License-Identifier: Apache-2.0
#include "sluice/workqueue/sharded_store.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>

#include "env/virtual_clock.h"
#include "sluice/workqueue/key.h"
#include "sluice/workqueue/memory_store.h"

namespace sluice::workqueue {
namespace {

TEST(ShardOf, IsTheHashOfTheKeyModuloTheNumberOfStores) {
  const std::uint64_t whole = std::uint64_t{1} << 32;  // shows all of the hash
  EXPECT_EQ(ShardOf("", whole), 0x811c9dc5);
  EXPECT_EQ(ShardOf("a", whole), 0xe40c292c);
  EXPECT_EQ(ShardOf("foobar", whole), 0xbf9cf968);
  EXPECT_EQ(ShardOf("foobar", 3), 0xbf9cf968 % 3);
  EXPECT_EQ(ShardOf("anything", 1), 0U);
}

class ShardedStoreTest : public testing::Test {
 protected:
  static constexpr std::size_t kShards = 3;

  ShardedStoreTest() {
    std::vector<std::unique_ptr<ObjectStore>> shards;
    for (std::size_t i = 0; i < kShards; ++i) {
      auto shard = std::make_unique<MemoryStore>(&clock_);
      parts_.push_back(shard.get());
      shards.push_back(std::move(shard));
    }
    store_ = std::make_unique<ShardedStore>(std::move(shards),
                                            [this](std::string_view name, std::size_t found_in) {
                                              misplaced_.emplace(name, found_in);
                                            });
  }

  env::VirtualClock clock_{absl::FromUnixSeconds(1'800'000'000)};
  std::vector<MemoryStore*> parts_;
  std::set<std::pair<std::string, std::size_t>> misplaced_;
  std::unique_ptr<ShardedStore> store_;
};

TEST_F(ShardedStoreTest, ObjectsOfAKeyAreInItsStoreInEachState) {
  for (const std::string key : {"a", "foobar", "x/y"}) {
    const std::string queued = ObjectName(KeyState::kQueued, key);
    const std::string running = ObjectName(KeyState::kInProgress, key);
    ASSERT_TRUE(store_->Create(queued, {}).ok());
    ASSERT_TRUE(store_->Copy({.source = queued, .destination = running, .metadata = {}}).ok());
    MemoryStore& part = *parts_[ShardOf(key, kShards)];
    EXPECT_TRUE(part.Get(queued).ok());
    EXPECT_TRUE(part.Get(running).ok());
  }
  ASSERT_TRUE(store_->Create("hints/best", {}).ok());
  EXPECT_TRUE(parts_.front()->Get("hints/best").ok());
}

TEST_F(ShardedStoreTest, PagesOfAllStoresAreMergedInOrderWithoutGaps) {
  constexpr std::size_t kKeys = 2500;
  std::vector<NewObject> objects;
  std::vector<std::string> names;
  for (std::size_t i = 0; i < kKeys; ++i) {
    names.push_back(fmt::format("queued/{:04}", i));
    objects.push_back({names.back(), {}});
  }
  for (const auto& created : store_->CreateAll(objects)) ASSERT_TRUE(created.ok());
  std::vector<std::string> listed;
  ListRequest request = {.prefix = "queued/"};
  int pages = 0;
  for (bool has_more = true; has_more; ++pages) {
    const StatusOr<ListPage> page = store_->List(request);
    ASSERT_TRUE(page.ok() && !page->objects.empty());
    EXPECT_LE(page->objects.size(), kPageMax);
    for (const Object& object : page->objects) listed.push_back(object.name);
    has_more = page->has_more;
    request.after = listed.back();
  }
  EXPECT_EQ(listed, names);
  EXPECT_LE(pages, 4);
}

TEST_F(ShardedStoreTest, KeysInTheWrongStoreAreReportedInsteadOfListed) {
  // The producer names only the first store.
  std::vector<std::string> reachable;
  std::set<std::pair<std::string, std::size_t>> misplaced;
  for (int i = 0; i < 200; ++i) {
    const std::string name = fmt::format("queued/{:04}", i);
    ASSERT_TRUE(parts_.front()->Create(name, {}).ok());
    if (ShardOf(KeyOf(name), kShards) == 0) {
      reachable.push_back(name);
    } else {
      misplaced.emplace(name, 0);
    }
  }
  for (const std::size_t limit : {1U, 2U, 7U, 1000U}) {
    misplaced_.clear();
    std::vector<std::string> listed;
    ListRequest request = {.prefix = "queued/", .limit = limit};
    for (bool has_more = true; has_more; request.after = listed.back()) {
      const StatusOr<ListPage> page = store_->List(request);
      ASSERT_TRUE(page.ok());
      has_more = page->has_more;
      ASSERT_FALSE(has_more && page->objects.empty());
      for (const Object& object : page->objects) listed.push_back(object.name);
      ASSERT_FALSE(listed.empty());
    }
    EXPECT_EQ(listed, reachable) << limit;
    EXPECT_EQ(misplaced_, misplaced) << limit;
  }
}

TEST_F(ShardedStoreTest, SmallPagesAreFull) {
  for (const char* key : {"a", "b", "c", "d", "e"}) {
    ASSERT_TRUE(store_->Create(ObjectName(KeyState::kQueued, key), {}).ok());
  }
  const StatusOr<ListPage> page = store_->List({.prefix = "queued/", .limit = 4});
  ASSERT_TRUE(page.ok());
  EXPECT_EQ(page->objects.size(), 4U);
  EXPECT_EQ(page->objects.back().name, "queued/d");
  EXPECT_TRUE(page->has_more);
}

}  // namespace
}  // namespace sluice::workqueue
