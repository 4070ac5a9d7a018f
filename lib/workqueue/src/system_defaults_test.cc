// SPDX-License-Identifier: Apache-2.0
#include "system_defaults.h"

#include <gtest/gtest.h>

#include <chrono>
#include <memory>
#include <set>
#include <vector>

#include "env/in_parallel.h"
#include "sluice/workqueue/cloud_store.h"
#include "sluice/workqueue/folder_store.h"
#include "sluice/workqueue/key_metadata.h"
#include "sluice/workqueue/memory_store.h"
#include "sluice/workqueue/queue.h"
#include "sluice/workqueue/retrying_store.h"
#include "testing/scripted_store.h"
#include "testing/seeded_random.h"
#include "testing/strict_cloud.h"
#include "testing/temporary_folder.h"

namespace sluice::workqueue {
namespace {

TEST(SystemDefaults, StoresUseTheSystemClock) {
  const env::SystemClock clock;
  const TemporaryFolder folder;
  StrictCloud transport(&clock);
  MemoryStore memory;
  CloudStore cloud(std::string(StrictCloud::kBucket), &transport);
  const auto disk = FolderStore::Open(folder.path(), FolderStore::Missing::kFail);
  ASSERT_TRUE(disk.ok()) << disk.status();
  for (ObjectStore* store : std::vector<ObjectStore*>{&memory, &cloud, disk->get()}) {
    const StatusOr<Object> object = store->Create("a", {});
    ASSERT_TRUE(object.ok()) << object.status();
    EXPECT_LT(absl::AbsDuration(clock.Now() - object->created), absl::Minutes(10));
    EXPECT_LT(absl::AbsDuration(clock.Now() - store->Now()), absl::Minutes(10));
  }
}

TEST(SystemDefaults, QueueNeedsOnlyAStoreAndMetrics) {
  MemoryStore memory;
  ScriptedStore store(&memory);
  Metrics metrics({});
  std::set<std::string> claim_ids;
  for (const std::string key : {"a", "b"}) {
    const auto queue = WorkQueue::Make({.store = &store, .metrics = &metrics}, {});
    ASSERT_TRUE(queue.ok()) << queue.status();
    store.Fail(StoreCall::kCreate, Aborted("conflict"));
    store.Fail(StoreCall::kCreate, Aborted("conflict"));  // the second retry has a backoff
    ASSERT_EQ(queue.value()->Enqueue(key), Status());
    StatusOr<Claim> claim = queue.value()->Start(*memory.Get("queued/" + key));
    ASSERT_TRUE(claim.ok()) << claim.status();
    claim_ids.insert(memory.Get("in-progress/" + key)->metadata.at(std::string(kClaimId)));
    EXPECT_EQ(claim->Complete(), Status());
  }
  EXPECT_EQ(claim_ids.size(), 2U);
}

TEST(SystemDefaults, RetryingStoreBacksOffInRealTime) {
  MemoryStore memory;
  auto below = std::make_unique<ScriptedStore>(&memory);
  below->Fail(StoreCall::kCreate, Unavailable("503"));
  RetryingStore store(std::move(below));
  const auto begin = std::chrono::steady_clock::now();
  EXPECT_TRUE(store.Create("a", {}).ok());
  EXPECT_GE(std::chrono::steady_clock::now() - begin, std::chrono::milliseconds(500));
}

TEST(LockedRandom, UsesTheGivenSource) {
  SeededRandom given;
  EXPECT_EQ(LockedRandom(&given).Bits(), SeededRandom().Bits());
}

TEST(LockedRandom, ConcurrentCallersGetDistinctValues) {
  LockedRandom random;
  std::vector<std::uint64_t> values(10'000);
  env::InParallel(values.size(), 4, [&](std::size_t i) { values[i] = random.Bits(); });
  EXPECT_EQ(std::set<std::uint64_t>(values.begin(), values.end()).size(), values.size());
}

}  // namespace
}  // namespace sluice::workqueue
