// SPDX-License-Identifier: Apache-2.0
#include "system_timers.h"

#include <condition_variable>
#include <map>
#include <mutex>
#include <thread>
#include <utility>

#include "sluice/env/system.h"

namespace sluice::consumer {

class SystemTimers::Queue : public std::enable_shared_from_this<Queue> {
 public:
  using When = env::MonotonicTime;
  using Function = absl::AnyInvocable<void()>;

  void Add(When when, Function function) {
    const std::lock_guard lock(mutex_);
    const auto added = functions_.emplace(when, std::move(function));
    if (!thread_.joinable()) {
      thread_ = std::thread([self = shared_from_this()] { self->Run(); });
    } else if (added == functions_.begin()) {
      changed_.notify_one();
    }
  }

  void End() {
    std::multimap<When, Function> left;
    {
      const std::lock_guard lock(mutex_);
      is_ending_ = true;
      left.swap(functions_);
      changed_.notify_one();
    }
    if (!thread_.joinable()) return;
    if (thread_.get_id() == std::this_thread::get_id()) {
      thread_.detach();  // a function has destroyed the timers; the thread ends after it
    } else {
      thread_.join();
    }
  }

 private:
  void Run() {
    std::unique_lock lock(mutex_);
    while (!is_ending_) {
      if (functions_.empty()) {
        changed_.wait(lock);
        continue;
      }
      const When next = functions_.begin()->first;
      if (clock_.Now() < next) {
        changed_.wait_until(lock, next);
        continue;
      }
      Function function = std::move(functions_.begin()->second);
      functions_.erase(functions_.begin());
      lock.unlock();
      function();
      function = nullptr;  // what it has captured may use the timers
      lock.lock();
    }
  }

  const env::SteadyClock clock_{};
  std::mutex mutex_;  // guards the rest
  std::condition_variable changed_;
  std::multimap<When, Function> functions_;  // by time; equal ones in the order of their calls
  bool is_ending_ = false;
  std::thread thread_;
};

SystemTimers::SystemTimers() : queue_(std::make_shared<Queue>()) {}
SystemTimers::~SystemTimers() { queue_->End(); }

env::MonotonicTime SystemTimers::Now() const { return env::SteadyClock().Now(); }

void SystemTimers::At(env::MonotonicTime when, absl::AnyInvocable<void()> function) {
  queue_->Add(when, std::move(function));
}

}  // namespace sluice::consumer
