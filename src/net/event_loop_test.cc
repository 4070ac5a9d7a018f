// SPDX-License-Identifier: Apache-2.0
#include "net/event_loop.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <future>
#include <thread>
#include <vector>

#include "env/wake_batch.h"

namespace sluice::net {
namespace {

std::unique_ptr<EventLoop> MakeLoop() { return *EventLoop::Make(); }

class TestTask final : public LoopTask {
 public:
  explicit TestTask(std::vector<int>* ran, int number) : ran_(ran), number_(number) {}
  void Run() override { ran_->push_back(number_); }

 private:
  std::vector<int>* const ran_;
  const int number_;
};

TEST(EventLoop, RunsPostsOfOtherThreadsInOrderAndAllBeforeItStops) {
  const std::unique_ptr<EventLoop> loop = MakeLoop();
  constexpr int kPosts = 10'000;
  std::vector<int> ran;
  std::thread thread([&] { loop->Run(); });
  for (int i = 0; i < kPosts; ++i) {
    loop->Post([&ran, &loop, i] {
      EXPECT_TRUE(loop->IsOwnThread());
      ran.push_back(i);
    });
  }
  loop->Stop();
  thread.join();
  ASSERT_EQ(ran.size(), static_cast<std::size_t>(kPosts));
  EXPECT_TRUE(std::is_sorted(ran.begin(), ran.end()));
  EXPECT_FALSE(loop->IsOwnThread());
}

TEST(EventLoop, PostsWithinABatchRunOnceItHasEnded) {
  const std::unique_ptr<EventLoop> loop = MakeLoop();
  std::thread thread([&] { loop->Run(); });
  for (int i = 0; i < 1000; ++i) {  // so that the loop is asleep in most rounds
    std::promise<void> ran;
    std::future<void> has_run = ran.get_future();
    {
      const env::WakeBatch batch;
      loop->Post([done = std::move(ran)]() mutable { done.set_value(); });
    }
    EXPECT_EQ(has_run.wait_for(std::chrono::minutes(1)), std::future_status::ready);
  }
  loop->Stop();
  thread.join();
}

TEST(EventLoop, DeferredTasksRunAfterPostsUnlessUnscheduled) {
  const std::unique_ptr<EventLoop> loop = MakeLoop();
  std::vector<int> ran;
  TestTask late(&ran, 3);
  TestTask withdrawn(&ran, 4);
  loop->Post([&] {
    loop->RunAtEnd(&late);
    loop->RunAtEnd(&withdrawn);
    ran.push_back(1);
  });
  loop->Post([&] {
    loop->Unschedule(&withdrawn);
    ran.push_back(2);
  });
  loop->Stop();
  loop->Run();
  EXPECT_EQ(ran, (std::vector{1, 2, 3}));
}

TEST(EventLoop, EndingARoundEarlyPostponesTheRemainingPosts) {
  const std::unique_ptr<EventLoop> loop = MakeLoop();
  std::vector<int> ran;
  TestTask at_end(&ran, 2);
  loop->Post([&] {
    loop->RunAtEnd(&at_end);
    loop->EndRoundEarly();
    ran.push_back(1);
  });
  loop->Post([&] { ran.push_back(3); });
  loop->Post([&] { ran.push_back(4); });
  loop->Stop();
  loop->Run();
  EXPECT_EQ(ran, (std::vector<int>{1, 2, 3, 4}));
}

TEST(EventLoop, SleepsUntilTheNextTimer) {
  class Stopper final : public Timer {
   public:
    explicit Stopper(EventLoop* loop) : loop_(loop) {}
    void OnTimer() override { loop_->Stop(); }

   private:
    EventLoop* const loop_;
  };
  const std::unique_ptr<EventLoop> loop = MakeLoop();
  Stopper stopper(loop.get());
  const auto when = loop->now() + std::chrono::milliseconds(20);
  loop->timers().Set(&stopper, when);
  loop->Run();
  EXPECT_GE(std::chrono::steady_clock::now(), when);
}

// Two pipes are ready in one round; the first callback unregisters the other.
TEST(EventLoop, AnUnregisteredWatcherGetsNoMoreEvents) {
  struct Watcher final : FdWatcher {
    void OnReady(std::uint32_t /*events*/) override {
      ++heard;
      loop->Unwatch(fd.get(), this);
      loop->Unwatch(other->fd.get(), other);
      loop->Stop();
    }
    EventLoop* loop = nullptr;
    Watcher* other = nullptr;
    UniqueFd fd;
    int heard = 0;
  };
  const std::unique_ptr<EventLoop> loop = MakeLoop();
  std::array<Watcher, 2> watchers;
  for (std::size_t i = 0; i < 2; ++i) {
    std::array<int, 2> ends{};
    ASSERT_EQ(::pipe(ends.data()), 0);
    watchers[i].fd = UniqueFd(ends[0]);
    watchers[i].loop = loop.get();
    watchers[i].other = &watchers[1 - i];
    ::close(ends[1]);  // a hang-up
    ASSERT_TRUE(loop->Watch(ends[0], EPOLLIN, &watchers[i]));
  }
  loop->Run();
  EXPECT_EQ(watchers[0].heard + watchers[1].heard, 1);
}

}  // namespace
}  // namespace sluice::net
