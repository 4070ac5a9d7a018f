// SPDX-License-Identifier: Apache-2.0
#include "local/callback_thread.h"

#include <condition_variable>
#include <cstdint>
#include <deque>
#include <map>
#include <mutex>
#include <thread>
#include <utility>

#include "env/thread_name.h"
#include "sluice/env/monotonic_clock.h"
#include "sluice/env/system.h"

namespace sluice::consumer {

struct CallbackThread::State {
  std::mutex mutex;  // guards the rest, except `thread`
  std::condition_variable changed;
  std::deque<Function> functions;
  std::multimap<env::MonotonicTime, Function> waiting;
  std::uint64_t posted = 0;
  std::uint64_t finished = 0;
  int work = 0;
  bool is_stopped = false;
  std::thread thread;

  /// Runs the first function. Requires the lock, which it releases meanwhile.
  void RunOne(std::unique_lock<std::mutex>& lock) {
    Function function = std::move(functions.front());
    functions.pop_front();
    lock.unlock();
    function();
    function = nullptr;  // what it holds is released without the lock
    lock.lock();
    ++finished;
    changed.notify_all();
  }

  void Run() {
    const env::SteadyClock clock;
    std::unique_lock lock(mutex);
    for (;;) {
      while (!waiting.empty() && waiting.begin()->first <= clock.Now()) {
        functions.push_back(std::move(waiting.begin()->second));
        waiting.erase(waiting.begin());
        ++posted;
      }
      if (!functions.empty()) {
        RunOne(lock);
      } else if (is_stopped) {
        return;
      } else if (waiting.empty()) {
        changed.wait(lock);
      } else {
        changed.wait_until(lock, waiting.begin()->first);
      }
    }
  }
};

CallbackThread::CallbackThread() : state_(std::make_shared<State>()) {
  state_->thread = std::thread([state = state_] {
    env::NameThisThread("local-broker");
    state->Run();
  });
}

void CallbackThread::Post(Function function) {
  const std::lock_guard lock(state_->mutex);
  if (state_->is_stopped) return;
  state_->functions.push_back(std::move(function));
  ++state_->posted;
  state_->changed.notify_all();
}

void CallbackThread::PostAfter(Duration wait, Function function) {
  const std::lock_guard lock(state_->mutex);
  if (state_->is_stopped) return;
  state_->waiting.emplace(env::After(env::SteadyClock().Now(), wait), std::move(function));
  state_->changed.notify_all();
}

void CallbackThread::Stop() {
  std::unique_lock lock(state_->mutex);
  if (!state_->thread.joinable()) return;
  const auto dropped = std::exchange(state_->waiting, {});
  if (state_->thread.get_id() == std::this_thread::get_id()) {
    while (!state_->functions.empty()) state_->RunOne(lock);
    state_->is_stopped = true;
    state_->thread.detach();
    lock.unlock();  // before `dropped` is released
    return;
  }
  // What the last functions post runs as well.
  state_->changed.wait(lock, [this] { return state_->posted == state_->finished; });
  state_->is_stopped = true;
  state_->changed.notify_all();
  lock.unlock();
  state_->thread.join();
}

void CallbackThread::AddWork(int count) {
  const std::lock_guard lock(state_->mutex);
  state_->work += count;
  state_->changed.notify_all();
}

bool CallbackThread::Drain(Duration limit) {
  SLUICE_CHECK(state_->thread.get_id() != std::this_thread::get_id(),
               "a callback does not wait for callbacks");
  std::unique_lock lock(state_->mutex);
  return state_->changed.wait_until(
      lock, env::After(env::SteadyClock().Now(), limit),
      [this, last = state_->posted] { return state_->finished >= last; });
}

Status CallbackThread::WaitUntilIdle(Duration limit) {
  SLUICE_CHECK(state_->thread.get_id() != std::this_thread::get_id(),
               "a callback does not wait for callbacks");
  std::unique_lock lock(state_->mutex);
  const auto is_idle = [this] {
    return state_->posted == state_->finished && state_->waiting.empty() && state_->work == 0;
  };
  const auto end = env::After(env::SteadyClock().Now(), limit);
  if (state_->changed.wait_until(lock, end, is_idle)) return absl::OkStatus();
  return DeadlineExceeded(
      "not idle after {}: {} handlers or other functions of consumers run, {} callbacks are open, "
      "{} short waits have not ended",
      absl::FormatDuration(limit), state_->work, state_->posted - state_->finished,
      state_->waiting.size());
}

}  // namespace sluice::consumer
