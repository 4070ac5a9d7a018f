// SPDX-License-Identifier: Apache-2.0
#include "env/thread_pool.h"

#include <chrono>
#include <deque>
#include <map>
#include <thread>
#include <utility>
#include <vector>

#include "env/thread_name.h"
#include "sluice/env/mutex.h"

namespace sluice::env {

class ThreadPool::State : public std::enable_shared_from_this<State> {
 public:
  explicit State(const Options& options) : options_(options) {}

  void Post(Job job) {
    MutexLock lock(mutex_);
    if (is_stopped_) {
      lock.Unlock();
      if (options_.leftovers == Leftovers::kRun) job();
      return;
    }
    PromoteDueJobs();
    ready_.push_back(std::move(job));
    WakeThread();
  }

  void PostAt(MonotonicTime when, Job job) {
    MutexLock lock(mutex_);
    if (is_stopping_) {
      lock.Unlock();
      if (options_.leftovers == Leftovers::kRun) Post(std::move(job));
      return;
    }
    const auto added = delayed_.emplace(when, std::move(job));
    if (!has_timekeeper_) {
      WakeThread();
    } else if (added == delayed_.begin()) {
      timekeeper_wakeup_.NotifyOne();
    }
  }

  void Stop() {
    std::multimap<MonotonicTime, Job> discarded;  // destroyed after the lock is released
    MutexLock lock(mutex_);
    is_stopping_ = true;
    PromoteDueJobs();
    if (options_.leftovers == Leftovers::kRun) {
      for (auto& [when, job] : delayed_) ready_.push_back(std::move(job));
    }
    discarded.swap(delayed_);
    wakeup_.NotifyAll();
    timekeeper_wakeup_.NotifyAll();
    // Only one caller joins. Another one waits for it, unless that would be waiting for itself.
    if (std::exchange(has_joiner_, true)) {
      while (!is_stopped_ && !IsCurrent()) wakeup_.Wait(mutex_);
      return;
    }
    while (!threads_.empty() || !ready_.empty()) {
      if (threads_.empty()) {
        RunFirstJob();
        continue;
      }
      std::thread thread = std::move(threads_.back());
      threads_.pop_back();
      const MutexUnlock unlock(mutex_);
      if (thread.get_id() == std::this_thread::get_id()) {
        thread.detach();
      } else {
        thread.join();
      }
    }
    is_stopped_ = true;
    wakeup_.NotifyAll();
  }

  bool is_stopping() const {
    const MutexLock lock(mutex_);
    return is_stopping_;
  }

  std::size_t queued() const {
    const MutexLock lock(mutex_);
    return ready_.size() + delayed_.size();
  }

  bool IsCurrent() const { return Current() == this; }

 private:
  static const State*& Current() {
    thread_local const State* current = nullptr;
    return current;
  }

  void PromoteDueJobs() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    if (delayed_.empty()) return;
    const MonotonicTime now = std::chrono::steady_clock::now();
    while (!delayed_.empty() && delayed_.begin()->first <= now) {
      ready_.push_back(std::move(delayed_.extract(delayed_.begin()).mapped()));
    }
  }

  // Each ready job needs a thread, and the delayed ones need one that waits for the earliest.
  void WakeThread() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    const std::size_t needed = ready_.size() + (delayed_.empty() || has_timekeeper_ ? 0 : 1);
    if (needed == 0) return;
    if (idle_ < needed && started_ < options_.threads_max) {
      ++started_;
      ++idle_;
      threads_.emplace_back([self = shared_from_this()] { self->Run(); });
    } else if (idle_ < needed) {
      timekeeper_wakeup_.NotifyOne();
    }
    wakeup_.NotifyOne();
  }

  void RunFirstJob() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    Job job = std::move(ready_.front());
    ready_.pop_front();
    WakeThread();  // the job may block, and this thread may have been the timekeeper
    const MutexUnlock unlock(mutex_);
    job();
    job = nullptr;  // its captures may post jobs
  }

  // Only one thread waits for the earliest delayed job, or all would wake up for it.
  void WaitForJob() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    if (delayed_.empty() || has_timekeeper_) {
      ++idle_;
      wakeup_.Wait(mutex_);
      --idle_;
      return;
    }
    has_timekeeper_ = true;
    timekeeper_wakeup_.WaitUntil(mutex_, delayed_.begin()->first);
    has_timekeeper_ = false;
  }

  void Run() {
    NameThisThread(options_.name);
    Current() = this;
    const MutexLock lock(mutex_);
    --idle_;
    for (;;) {
      PromoteDueJobs();
      if (!ready_.empty()) {
        RunFirstJob();
      } else if (is_stopping_) {
        --started_;
        return;
      } else {
        WaitForJob();
      }
    }
  }

  const Options options_;
  mutable Mutex mutex_;
  CondVar wakeup_;
  CondVar timekeeper_wakeup_;
  std::deque<Job> ready_ ABSL_GUARDED_BY(mutex_);
  std::multimap<MonotonicTime, Job> delayed_ ABSL_GUARDED_BY(mutex_);
  std::vector<std::thread> threads_ ABSL_GUARDED_BY(mutex_);  // not yet joined
  std::size_t started_ ABSL_GUARDED_BY(mutex_) = 0;           // threads that have not exited
  std::size_t idle_ ABSL_GUARDED_BY(mutex_) = 0;              // or starting; not the timekeeper
  bool has_timekeeper_ ABSL_GUARDED_BY(mutex_) = false;
  bool is_stopping_ ABSL_GUARDED_BY(mutex_) = false;
  bool has_joiner_ ABSL_GUARDED_BY(mutex_) = false;
  bool is_stopped_ ABSL_GUARDED_BY(mutex_) = false;
};

ThreadPool::ThreadPool(const Options& options) : state_(std::make_shared<State>(options)) {}

void ThreadPool::Post(Job job) { state_->Post(std::move(job)); }

void ThreadPool::PostAt(MonotonicTime when, Job job) { state_->PostAt(when, std::move(job)); }

void ThreadPool::PostAfter(Duration delay, Job job) {
  PostAt(After(std::chrono::steady_clock::now(), delay), std::move(job));
}

void ThreadPool::Stop() { state_->Stop(); }

bool ThreadPool::is_stopping() const { return state_->is_stopping(); }

std::size_t ThreadPool::queued() const { return state_->queued(); }

bool ThreadPool::IsCurrent() const { return state_->IsCurrent(); }

}  // namespace sluice::env
