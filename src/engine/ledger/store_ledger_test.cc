// SPDX-License-Identifier: Apache-2.0
#include "engine/ledger/store_ledger.h"

#include <gtest/gtest.h>

#include <memory>
#include <vector>

#include "store/model_store.h"

namespace sluice::engine::store_ledger_test {
namespace {

TEST(StoreLedger, ABackgroundLoadCachesOnlyTasksThatHaveNotChanged) {
  constexpr core::Incarnation kQueue = 1;
  const core::LoadTasks load{.queue = kQueue, .sequences = {1, 2, 3, 4}};
  std::vector<core::Task> loaded;
  for (const core::Sequence sequence : load.sequences) {
    auto body = std::make_shared<core::TaskBody>();
    body->sequence = sequence;
    loaded.push_back({body, {}});
  }
  const store::ModelStore empty;  // so a task that is found comes from the cache
  StoreLedger ledger(empty, 1 << 20);
  core::TaskProgress attempted;
  attempted.dispatch_count = 1;

  ledger.EraseTask(kQueue, loaded[0]);
  ledger.BeginLoad(load);
  ledger.EraseTask(kQueue, loaded[1]);
  ledger.PutProgress(kQueue, loaded[2], attempted);
  ledger.FinishLoad(load, loaded);

  core::Task task;
  EXPECT_EQ(ledger.FindTask(kQueue, 1, &task), core::Lookup::kAbsent);
  EXPECT_EQ(ledger.FindTask(kQueue, 2, &task), core::Lookup::kAbsent);
  ASSERT_EQ(ledger.FindTask(kQueue, 3, &task), core::Lookup::kFound);
  EXPECT_EQ(task.progress.dispatch_count, 1);
  EXPECT_EQ(ledger.FindTask(kQueue, 4, &task), core::Lookup::kFound);
}

}  // namespace
}  // namespace sluice::engine::store_ledger_test
