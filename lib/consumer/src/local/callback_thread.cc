// SPDX-License-Identifier: Apache-2.0
#include "local/callback_thread.h"

#include <utility>

namespace sluice::consumer {

void CallbackThread::Post(Function function) {
  {
    const env::MutexLock lock(counts_->mutex);
    ++counts_->posted;
  }
  thread_.Post([counts = counts_, run = std::move(function)]() mutable {
    run();
    run = nullptr;  // destroying its captures may post more callbacks
    const env::MutexLock lock(counts->mutex);
    ++counts->finished;
    counts->changed.NotifyAll();
  });
}

void CallbackThread::PostAfter(Duration delay, Function function) {
  {
    const env::MutexLock lock(counts_->mutex);
    ++counts_->delayed;
  }
  thread_.PostAfter(delay, [this, run = std::move(function)]() mutable {
    Post(std::move(run));
    const env::MutexLock lock(counts_->mutex);
    --counts_->delayed;
  });
}

void CallbackThread::AddWork(int count) {
  const env::MutexLock lock(counts_->mutex);
  counts_->work += count;
  counts_->changed.NotifyAll();
}

bool CallbackThread::Drain(Duration timeout) {
  SLUICE_CHECK(!thread_.IsCurrent(), "a callback must not wait for callbacks");
  Counts& counts = *counts_;
  const env::MutexLock lock(counts.mutex);
  const std::uint64_t last = counts.posted;
  return counts.changed.WaitFor(
      counts.mutex, timeout,
      [&]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(counts.mutex) { return counts.finished >= last; });
}

Status CallbackThread::WaitUntilIdle(Duration timeout) {
  SLUICE_CHECK(!thread_.IsCurrent(), "a callback must not wait for callbacks");
  Counts& counts = *counts_;
  const env::MutexLock lock(counts.mutex);
  const auto is_idle = [&]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(counts.mutex) {
    return counts.posted == counts.finished && counts.delayed == 0 && counts.work == 0;
  };
  if (counts.changed.WaitFor(counts.mutex, timeout, is_idle)) return absl::OkStatus();
  return DeadlineExceeded(
      "not idle after {}: {} handlers or other functions of consumers are running; {} callbacks "
      "and {} short timers are pending",
      absl::FormatDuration(timeout), counts.work, counts.posted - counts.finished, counts.delayed);
}

}  // namespace sluice::consumer
