// SPDX-License-Identifier: Apache-2.0
#include "server/memory_plan.h"

#include <gtest/gtest.h>

#include "engine/engine.h"
#include "store/rocksdb_options.h"

namespace sluice::server {
namespace {

TEST(MemoryPlan, WithAmpleMemoryEachPartHasItsDefaultSize) {
  const engine::Options engine;
  const store::RocksDbOptions store;
  for (const std::uint64_t limit : {kAmpleMemory, 100 * kAmpleMemory}) {
    const MemoryPlan plan = MemoryPlan::For(limit);
    EXPECT_EQ(plan.pull_bytes, engine.message_limits.pull_bytes_max);
    EXPECT_EQ(plan.in_flight_bytes, engine.limits.in_flight_bytes_max);
    EXPECT_EQ(plan.inbox_bytes, engine.inbox_bytes_max);
    EXPECT_EQ(plan.frame_bytes, engine.frame_bytes_soft_max);
    EXPECT_EQ(plan.overlay_bytes, engine.overlay_bytes_max);
    EXPECT_EQ(plan.task_cache_bytes, engine.task_cache_bytes);
    EXPECT_EQ(plan.message_cache_bytes, engine.message_cache_bytes);
    EXPECT_EQ(plan.flow_cache_bytes, engine.limits.flow_cache_bytes);
    EXPECT_EQ(plan.block_cache_bytes, store.block_cache_bytes);
    EXPECT_EQ(plan.write_buffer_bytes, store.write_buffer_bytes);
  }
}

TEST(MemoryPlan, NoCacheVanishesBelowTheSmallestLimit) {
  EXPECT_EQ(MemoryPlan::For(1).task_cache_bytes, MemoryPlan::For(kMemoryLimitMin).task_cache_bytes);
}

}  // namespace
}  // namespace sluice::server
