// SPDX-License-Identifier: Apache-2.0
#include "service/key_coalescer.h"

#include <atomic>
#include <latch>

#include "testing/queue_test_base.h"

namespace sluice::workqueue {
namespace {

using testing::ElementsAre;

class KeyCoalescerTest : public QueueTestBase {
 protected:
  /// Lets the next write begin and wait in the store until Release.
  void HoldNextWrite() {
    store_.Before(StoreCall::kCreate, [this] {
      begun_.count_down();
      released_.wait();
    });
  }
  void Release() { released_.count_down(); }
  void Enqueue(const std::string& key, const EnqueueOptions& options = {}) {
    coalescer_->Enqueue(key, options, [this](const Status& status) {
      EXPECT_TRUE(status.ok()) << status;
      ++responses_;
    });
  }
  /// Completes all requests.
  void Finish() { pool_.Stop(); }

  std::latch begun_{1};
  std::latch released_{1};
  std::atomic<int> responses_ = 0;
  env::ThreadPool pool_{{.threads_max = 4, .leftovers = env::ThreadPool::Leftovers::kRun}};
  std::unique_ptr<KeyCoalescer> coalescer_ =
      std::make_unique<KeyCoalescer>(queue_.get(), &pool_, absl::Hours(1));
};

TEST_F(KeyCoalescerTest, ManyRequestsForAHotKeyAreTwoWrites) {
  constexpr int kRequests = 500;
  HoldNextWrite();
  Enqueue("hot");
  begun_.wait();
  for (int i = 1; i < kRequests; ++i) Enqueue("hot", {.priority = i});
  Release();
  Finish();
  EXPECT_EQ(responses_, kRequests);
  EXPECT_EQ(store_.count(StoreCall::kCreate), 2);
  EXPECT_EQ(store_.count(StoreCall::kPatch), 1);
  EXPECT_EQ(PriorityOf(Queued("hot").metadata), kRequests - 1);
}

TEST_F(KeyCoalescerTest, RequestDuringAWriteIsAWriteOfItsOwn) {
  HoldNextWrite();
  Enqueue("a");
  begun_.wait();
  Enqueue("a");
  // The key is queued, runs, and is gone before the next write.
  store_.Before(StoreCall::kCreate, [this] { ASSERT_TRUE(bucket_.Delete("queued/a", {}).ok()); });
  Release();
  Finish();
  EXPECT_EQ(store_.count(StoreCall::kCreate), 2);
  EXPECT_THAT(Names(), ElementsAre("queued/a"));
}

TEST_F(KeyCoalescerTest, OtherKeysDoNotWait) {
  HoldNextWrite();
  Enqueue("slow");
  begun_.wait();
  std::latch done(1);
  coalescer_->Enqueue("quick", {}, [&](const Status& status) {
    EXPECT_TRUE(status.ok());
    done.count_down();
  });
  done.wait();
  EXPECT_EQ(responses_, 0);
  Release();
  Finish();
}

TEST_F(KeyCoalescerTest, EachRequestGetsTheErrorOfItsWrite) {
  store_.Fail(StoreCall::kCreate, Unavailable("503"));
  std::atomic<int> failures = 0;
  coalescer_->Enqueue("a", {},
                      [&](const Status& s) { failures += absl::IsUnavailable(s) ? 1 : 0; });
  coalescer_->Enqueue("\n", {},
                      [&](const Status& s) { failures += absl::IsInvalidArgument(s) ? 1 : 0; });
  Finish();
  EXPECT_EQ(failures, 2);
}

TEST(Coalesce, TheLargerPriorityAndTheEarlierTimeWin) {
  const Time now = absl::FromUnixSeconds(1'800'000'000);
  const EnqueueOptions early{.priority = 1, .not_before = now};
  const EnqueueOptions late{.priority = 2, .not_before = now + absl::Seconds(1)};
  EXPECT_EQ(Coalesce(early, late).priority, 2);
  EXPECT_EQ(Coalesce(late, early).not_before, now);
  EXPECT_FALSE(Coalesce(early, {}).not_before);  // at once
  EXPECT_EQ(Coalesce(early, {}).priority, 1);
}

}  // namespace
}  // namespace sluice::workqueue
