// SPDX-License-Identifier: Apache-2.0
#include "lease_keeper.h"

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <latch>
#include <thread>

#include "env/sleep.h"
#include "testing/queue_test_base.h"

namespace sluice::workqueue {
namespace {

class LeaseKeeperTest : public QueueTestBase {
 protected:
  LeaseKeeperTest() { MustEnqueue("a"); }
  Duration Left() { return *LeaseOf(Held("a").metadata) - clock_.Now(); }
  /// Advances the clock in small steps through all refreshes, until `end` or the loss of `claim`.
  void Work(Duration span, const Claim& claim) {
    for (Duration passed; passed < span; passed += absl::Seconds(1)) {
      if (claim.ownership().stop_requested()) return;
      clock_.Advance(absl::Seconds(1));
      queue_->RefreshLeases();
    }
  }
};

TEST_F(LeaseKeeperTest, LeaseIsRefreshedThreeTimesAsOftenAsItEnds) {
  const Claim claim = MustStart("a");
  const Object before = Held("a");
  store_.ResetCounts();
  Work(10 * kLease, claim);
  EXPECT_FALSE(claim.ownership().stop_requested());
  EXPECT_GT(Left(), kLease / 2);
  EXPECT_GE(store_.count(StoreCall::kPatch), 29);
  EXPECT_LE(store_.count(StoreCall::kPatch), 30);
  Metadata after = Held("a").metadata;
  after["lease-expiration"] = before.metadata.at("lease-expiration");
  EXPECT_EQ(after, before.metadata);
}

TEST_F(LeaseKeeperTest, RunOfALostKeyIsToldAtOnce) {
  for (const bool is_replaced : {false, true}) {
    const Claim claim = MustStart("a");
    const Object held = Held("a");
    ASSERT_TRUE(bucket_.Delete(held.name, {}).ok());
    if (is_replaced) {
      ASSERT_TRUE(bucket_.Create(held.name, {}).ok());
    }
    store_.ResetCounts();
    Work(kLease, claim);
    EXPECT_TRUE(claim.ownership().stop_requested());
    EXPECT_EQ(store_.count(StoreCall::kPatch), 1);
    IgnoreError(bucket_.Delete(held.name, {}), "only the second has one");
    MustEnqueue("a");
  }
}

TEST_F(LeaseKeeperTest, ShortOutageKeepsTheLease) {
  const Claim claim = MustStart("a");
  store_.Fail(StoreCall::kPatch, Unavailable("503"));
  Work(2 * kLease, claim);
  EXPECT_FALSE(claim.ownership().stop_requested());
  EXPECT_GT(Left(), absl::ZeroDuration());
}

TEST_F(LeaseKeeperTest, LongOutageEndsTheRunBeforeTheLease) {
  const Claim claim = MustStart("a");
  for (int i = 0; i < 10; ++i) store_.Fail(StoreCall::kPatch, Unavailable("503"));
  Work(2 * kLease, claim);
  EXPECT_TRUE(claim.ownership().stop_requested());
  EXPECT_GT(Left(), absl::ZeroDuration());
  EXPECT_GE(store_.count(StoreCall::kPatch), 2);
}

TEST_F(LeaseKeeperTest, RefreshWithoutAReplyDoesNotLoseTheKey) {
  const Claim claim = MustStart("a");
  store_.LoseReply(StoreCall::kPatch);
  Work(2 * kLease, claim);
  EXPECT_FALSE(claim.ownership().stop_requested());
}

TEST_F(LeaseKeeperTest, SettingTheClockBackDoesNotDelayRefreshes) {
  const Claim claim = MustStart("a");
  clock_.Set(clock_.Now() - absl::Hours(1));
  store_.ResetCounts();
  Work(kLease / 2, claim);
  EXPECT_EQ(store_.count(StoreCall::kPatch), 1);
}

TEST_F(LeaseKeeperTest, SettlementWaitsForTheRefreshInFlight) {
  Claim claim = MustStart("a");
  std::mutex mutex;
  std::condition_variable changed;
  bool is_deleted = false;
  bool was_deleted_early = false;
  std::jthread settler;
  store_.Before(StoreCall::kDelete, [&] {
    const std::lock_guard lock(mutex);
    is_deleted = true;
    changed.notify_all();
  });
  store_.Before(StoreCall::kPatch, [&] {
    settler = std::jthread([&] { EXPECT_TRUE(claim.Complete(false).ok()); });
    // Long enough for a settlement that does not wait.
    std::unique_lock lock(mutex);
    was_deleted_early =
        changed.wait_for(lock, std::chrono::milliseconds(50), [&] { return is_deleted; });
  });
  clock_.Advance(kLease / 2);
  queue_->RefreshLeases();
  settler.join();
  EXPECT_FALSE(was_deleted_early);
  EXPECT_TRUE(is_deleted);
  EXPECT_TRUE(Names().empty());
}

TEST_F(LeaseKeeperTest, RunIsStoppedWhileTheStoreDoesNotRespond) {
  Context context{.store = store_,
                  .clock = clock_,
                  .options = {.lease = kLease},
                  .metrics = metrics_,
                  .wait = {},
                  .random = LockedRandom(&random_)};
  LeaseKeeper keeper(&context, 0);
  const Object created = *bucket_.Create("in-progress/b", {});
  const auto lease = keeper.Keep(created, clock_.Read().passed);
  clock_.Advance(kLease / 2);
  store_.Before(StoreCall::kPatch, [&] {
    keeper.EndExpired();
    EXPECT_FALSE(lease->lost.stop_requested());
    clock_.Advance(kLease / 2);
    keeper.EndExpired();
    EXPECT_TRUE(lease->lost.stop_requested());
  });
  keeper.RefreshDue();
  EXPECT_EQ(keeper.RefreshDue(), absl::InfiniteDuration());  // a late response does not undo it
  keeper.Release(lease);
}

TEST_F(LeaseKeeperTest, AllRunsCanEndBeforeTheirLeasesWhileEveryRefreshHangs) {
  constexpr int kKeys = 24;
  std::latch released(1);
  for (int i = 0; i < 100; ++i) store_.Before(StoreCall::kPatch, [&] { released.wait(); });
  std::vector<std::unique_ptr<WorkQueue>> queues;
  std::vector<Claim> claims;
  for (const int seconds : {3, 10, 60, 900}) {
    queues.push_back(*WorkQueue::Make(
        {.store = &store_, .clock = &clock_, .random = &random_, .metrics = &metrics_, .pause = {}},
        {.lease = absl::Seconds(seconds)}));
    Time expiry = absl::InfiniteFuture();
    for (int i = 0; i < kKeys; ++i) {
      const std::string key = fmt::format("{}/{}", seconds, i);
      claims.push_back(*queues.back()->Start(*bucket_.Create("queued/" + key, {})));
      expiry = std::min(expiry, *LeaseOf(Held(key).metadata));
    }
    clock_.Advance(expiry - absl::Milliseconds(1400) -
                   clock_.Now());  // a second to stop, and slack
    const auto is_told = [](const Claim& claim) { return claim.ownership().stop_requested(); };
    for (int waits = 0; waits < 10'000 && !std::ranges::all_of(claims, is_told); ++waits) {
      env::SleepFor(absl::Milliseconds(1));
    }
    EXPECT_TRUE(std::ranges::all_of(claims, is_told)) << seconds;
    EXPECT_TRUE(absl::IsDeadlineExceeded(claims.back().LeaseStatus()));
  }
  released.count_down();
}

TEST_F(LeaseKeeperTest, TakenKeyIsNoticedWithinHalfAMinuteEvenWithALongLease) {
  queue_ = *WorkQueue::Make({.store = &store_,
                             .clock = &clock_,
                             .random = &random_,
                             .metrics = &metrics_,
                             .pause = {},
                             .refresh_threads = 0},
                            {.lease = absl::Minutes(15)});
  const Claim claim = MustStart("a");
  EXPECT_TRUE(claim.LeaseStatus().ok());
  ASSERT_TRUE(queue_->Requeue(Held("a")).ok());
  Work(absl::Seconds(25), claim);
  EXPECT_TRUE(absl::IsAborted(claim.LeaseStatus()));
}

TEST_F(LeaseKeeperTest, ThreadsRefreshWithoutCalls) {
  // Each refresh below takes a whole interval, so the usable part of the lease must exceed two.
  constexpr Duration kShortLease = absl::Seconds(6);
  env::VirtualClock frozen(clock_.Now());
  Context context{.store = store_,
                  .clock = frozen,
                  .options = {.lease = kShortLease},
                  .metrics = metrics_,
                  .wait = {},
                  .random = LockedRandom(&random_)};
  LeaseKeeper keeper(&context, 2);
  const Object created = *bucket_.Create("in-progress/b", {});
  std::mutex mutex;
  std::condition_variable changed;
  int refreshes = 0;
  for (int i = 0; i < 3; ++i) {
    store_.After(StoreCall::kPatch, [&] {
      // The next one is due. The clock counts whole microseconds.
      frozen.Advance(kShortLease / 3 + absl::Microseconds(1));
      keeper.EndExpired();  // as the keeper's own thread may do at any time
      const std::lock_guard lock(mutex);
      ++refreshes;
      changed.notify_all();
    });
  }
  const auto lease = keeper.Keep(created, frozen.Read().passed - kShortLease / 3);
  std::unique_lock lock(mutex);
  EXPECT_TRUE(changed.wait_for(lock, std::chrono::seconds(30), [&] { return refreshes == 3; }));
  lock.unlock();
  keeper.Release(lease);
  EXPECT_FALSE(lease->lost.stop_requested());
}

}  // namespace
}  // namespace sluice::workqueue
