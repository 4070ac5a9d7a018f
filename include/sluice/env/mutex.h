// SPDX-License-Identifier: Apache-2.0
#pragma once

// A mutex and a condition variable for Clang's thread safety analysis. Mark the data with
// ABSL_GUARDED_BY, and functions and lambdas that need the lock with ABSL_EXCLUSIVE_LOCKS_REQUIRED.
//
// These classes wrap the system's types instead of absl::Mutex for two reasons. The version of
// absl::Mutex in Debian 12 measures timeouts on the wall clock, and the thread sanitizer cannot see
// its locks unless Abseil itself was built with the sanitizer.

#include <pthread.h>

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <ctime>
#include <mutex>

#include "absl/base/thread_annotations.h"  // IWYU pragma: export
#include "sluice/env/monotonic_clock.h"

namespace sluice::env {

/// A mutex that is not recursive. It works with CondVar and with std::condition_variable_any.
class ABSL_LOCKABLE Mutex {
 public:
  void lock() ABSL_EXCLUSIVE_LOCK_FUNCTION() { mutex_.lock(); }
  void unlock() ABSL_UNLOCK_FUNCTION() { mutex_.unlock(); }

  /// Tells the thread safety analysis that the lock is held. Use it in a callback, where the
  /// analysis cannot know this. Nothing is checked at run time.
  void AssumeHeld() const ABSL_ASSERT_EXCLUSIVE_LOCK() {}

 private:
  friend class CondVar;
  std::mutex mutex_;
};

/// Holds a mutex until the end of the scope, except between Unlock and Lock.
class ABSL_SCOPED_LOCKABLE MutexLock {
 public:
  explicit MutexLock(Mutex& mutex) ABSL_EXCLUSIVE_LOCK_FUNCTION(mutex) : lock_(mutex) {}
  ~MutexLock() ABSL_UNLOCK_FUNCTION() {}  // NOLINT(modernize-use-equals-default): annotated

  void Unlock() ABSL_UNLOCK_FUNCTION() { lock_.unlock(); }
  void Lock() ABSL_EXCLUSIVE_LOCK_FUNCTION() { lock_.lock(); }

 private:
  std::unique_lock<Mutex> lock_;
};

/// Releases a mutex that the caller holds, and locks it again at the end of the scope.
class ABSL_SCOPED_LOCKABLE MutexUnlock {
 public:
#if defined(__clang__)
  __attribute__((release_capability(mutex)))  // the analysis ignores ABSL_UNLOCK_FUNCTION here
#endif
  explicit MutexUnlock(Mutex& mutex)
      : mutex_(mutex) {
    mutex.unlock();
  }
  MutexUnlock(const MutexUnlock&) = delete;
  MutexUnlock& operator=(const MutexUnlock&) = delete;
  ~MutexUnlock() ABSL_UNLOCK_FUNCTION() { mutex_.lock(); }

 private:
  Mutex& mutex_;
};

/// A condition variable that measures timeouts on the monotonic clock. std::condition_variable uses
/// the wall clock when it is compiled for glibc before 2.30, as Sluice's packages are, so setting
/// the wall clock back would prolong its waits.
class CondVar {
 public:
  CondVar() noexcept {
    pthread_condattr_t attributes;
    pthread_condattr_init(&attributes);
    pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC);
    pthread_cond_init(&variable_, &attributes);
    pthread_condattr_destroy(&attributes);
  }
  CondVar(const CondVar&) = delete;
  CondVar& operator=(const CondVar&) = delete;
  ~CondVar() { pthread_cond_destroy(&variable_); }

  void NotifyOne() { pthread_cond_signal(&variable_); }
  void NotifyAll() { pthread_cond_broadcast(&variable_); }

  /// Releases `mutex`, waits for a notification, and locks `mutex` again. The wait may also end
  /// without a notification (a spurious wakeup).
  void Wait(Mutex& mutex) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex) {
    pthread_cond_wait(&variable_, mutex.mutex_.native_handle());
  }

  /// Waits for a notification until `deadline`, and returns false if the deadline has passed. A
  /// spurious wakeup also returns true.
  bool WaitUntil(Mutex& mutex, MonotonicTime deadline) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex) {
    const timespec end =
        absl::ToTimespec(absl::FromChrono(std::max(deadline, MonotonicTime()).time_since_epoch()));
    pthread_cond_timedwait(&variable_, mutex.mutex_.native_handle(), &end);
    return std::chrono::steady_clock::now() < deadline;
  }

  template <typename Predicate>
  void Wait(Mutex& mutex, Predicate is_done)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex) ABSL_NO_THREAD_SAFETY_ANALYSIS {
    while (!is_done()) Wait(mutex);
  }

  /// Waits until `is_done` returns true or the deadline passes. Returns the last result of
  /// `is_done`.
  template <typename Predicate>
  bool WaitUntil(Mutex& mutex, MonotonicTime deadline, Predicate is_done)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex) ABSL_NO_THREAD_SAFETY_ANALYSIS {
    while (!is_done()) {
      if (!WaitUntil(mutex, deadline)) return is_done();
    }
    return true;
  }

  template <typename Predicate>
  bool WaitFor(Mutex& mutex, Duration timeout, Predicate is_done)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex) {
    return WaitUntil(mutex, After(std::chrono::steady_clock::now(), timeout), is_done);
  }

 private:
  pthread_cond_t variable_{};
};

}  // namespace sluice::env
