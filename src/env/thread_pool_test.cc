// SPDX-License-Identifier: Apache-2.0
#include "env/thread_pool.h"

#include <atomic>
#include <future>
#include <latch>
#include <memory>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "sluice/env/system.h"

namespace sluice::env {
namespace {

using ::testing::ElementsAre;

constexpr Duration kNever = absl::Hours(1);

TEST(ThreadPool, OneThreadRunsJobsInOrderAndStopRunsWhatTheyPost) {
  std::vector<int> order;
  ThreadPool pool({});
  for (const int i : {1, 2}) pool.Post([&order, i] { order.push_back(i); });
  pool.Post([&] { pool.Post([&order] { order.push_back(3); }); });
  pool.Stop();
  EXPECT_THAT(order, ElementsAre(1, 2, 3));
}

TEST(ThreadPool, ThreadsStartAsJobsBlock) {
  std::latch all_running(4);
  ThreadPool pool({.threads_max = 3});
  for (int i = 0; i < 3; ++i) pool.Post([&] { all_running.arrive_and_wait(); });
  all_running.arrive_and_wait();
  EXPECT_EQ(pool.queued(), 0);
}

TEST(ThreadPool, AJobWaitsWhileAllThreadsAreBusy) {
  std::latch running(2);
  std::latch release(1);
  ThreadPool pool({.threads_max = 2});
  for (int i = 0; i < 2; ++i) {
    pool.Post([&] {
      running.count_down();
      release.wait();
    });
  }
  running.wait();
  pool.Post([] {});
  EXPECT_EQ(pool.queued(), 1);
  release.count_down();
}

TEST(ThreadPool, ADelayedJobDoesNotHoldUpEarlierOnes) {
  std::promise<MonotonicTime> ran_at;
  std::promise<void> immediate;
  ThreadPool pool({});
  pool.PostAfter(kNever, [] {});
  const MonotonicTime due = After(SteadyClock().Now(), absl::Milliseconds(5));
  pool.PostAt(due, [&] { ran_at.set_value(SteadyClock().Now()); });
  EXPECT_GE(ran_at.get_future().get(), due);
  pool.Post([&] { immediate.set_value(); });
  immediate.get_future().get();
  EXPECT_EQ(pool.queued(), 1);
}

TEST(ThreadPool, ADelayedJobThatBlocksDoesNotHoldUpLaterOnes) {
  std::latch both_running(3);
  ThreadPool pool({.threads_max = 2});
  for (const int delay_ms : {1, 5}) {
    pool.PostAfter(absl::Milliseconds(delay_ms), [&] { both_running.arrive_and_wait(); });
  }
  both_running.arrive_and_wait();
  EXPECT_EQ(pool.queued(), 0);
}

TEST(ThreadPool, LeftoversAreDiscardedWithoutTheLock) {
  std::atomic<int> runs = 0;
  std::atomic<int> destroyed = 0;
  ThreadPool pool({});
  const auto use_pool = [&](void*) { destroyed += pool.is_stopping() ? 1 : 0; };
  const auto make_job = [&] {
    return [&runs, capture = std::shared_ptr<void>(nullptr, use_pool)] { ++runs; };
  };
  pool.PostAfter(kNever, make_job());
  pool.Stop();
  pool.Post(make_job());
  pool.PostAfter(absl::ZeroDuration(), make_job());
  EXPECT_EQ(runs, 0);
  EXPECT_EQ(destroyed, 3);
}

TEST(ThreadPool, LeftoversRunEarlyOnRequest) {
  std::vector<bool> was_stopping;
  ThreadPool pool({.leftovers = ThreadPool::Leftovers::kRun});
  const auto job = [&] { was_stopping.push_back(pool.is_stopping()); };
  pool.PostAfter(kNever, job);
  pool.Stop();
  pool.PostAfter(kNever, job);
  EXPECT_THAT(was_stopping, ElementsAre(true, true));
}

TEST(ThreadPool, AJobMayDestroyItsPool) {
  auto pool = std::make_unique<ThreadPool>(ThreadPool::Options{});
  const auto posted = std::make_shared<std::latch>(1);
  std::promise<bool> done;
  std::future<bool> result = done.get_future();
  bool has_run = false;
  pool->Post([&, posted, done = std::move(done)]() mutable {
    posted->wait();
    EXPECT_TRUE(pool->IsCurrent());
    pool.reset();
    done.set_value(has_run);
  });
  pool->Post([&has_run] { has_run = true; });
  EXPECT_FALSE(pool->IsCurrent());
  posted->count_down();
  EXPECT_TRUE(result.get());
}

}  // namespace
}  // namespace sluice::env
