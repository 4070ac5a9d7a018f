// SPDX-License-Identifier: Apache-2.0
#pragma once

// A Future is a result that arrives later, and its Promise supplies that result. You can block on a
// future with Get, await it in a coroutine with `co_await`, or attach a callback with Then.
//
// A handler's coroutine resumes on one of the consumer's threads. Any other coroutine resumes on
// the thread that sets the value.
//
// Threading: any thread may set the value, but only once. A future may have only one reader.
// Failure: destroying a promise without setting its value ends the process, since the reader would
// otherwise wait forever.

#include <coroutine>
#include <memory>
#include <optional>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "sluice/env/mutex.h"
#include "sluice/status.h"

namespace sluice::consumer {

namespace internal {

/// Returns a function that resumes the coroutine. If ResumeLater is called on a consumer's thread,
/// the coroutine resumes on that consumer's threads. Otherwise it resumes on the thread that calls
/// the returned function.
[[nodiscard]] absl::AnyInvocable<void()> ResumeLater(std::coroutine_handle<> coroutine);

template <typename T>
struct FutureState {
  env::Mutex mutex;
  env::CondVar ready;
  std::optional<T> value ABSL_GUARDED_BY(mutex);
  absl::AnyInvocable<void()> on_ready ABSL_GUARDED_BY(mutex);
  // Only the promise uses this flag. It is stored here to keep Promise small enough for a callback
  // to hold without allocating.
  bool is_set = false;

  /// Moves the value out. This needs no lock, because the reader has already seen the value under
  /// the lock, and the value is set only once.
  T Take() ABSL_NO_THREAD_SAFETY_ANALYSIS { return *std::move(value); }
};

}  // namespace internal

template <typename T>
class Future {
 public:
  explicit Future(std::shared_ptr<internal::FutureState<T>> state) : state_(std::move(state)) {}

  /// Blocks until the value is set, and returns it. In a coroutine, use `co_await` instead.
  T Get() && {
    const env::MutexLock lock(state_->mutex);
    while (!state_->value) state_->ready.Wait(state_->mutex);
    return state_->Take();
  }
  /// Calls `function` with the value, on the thread that sets the value. If the value is already
  /// set, `function` runs immediately on the calling thread.
  void Then(absl::AnyInvocable<void(T)> function) && {
    auto state = state_;
    OnReady([state, function = std::move(function)]() mutable { function(state->Take()); });
  }

  // These functions make `co_await` work. Do not call them directly.
  [[nodiscard]] bool await_ready() const {
    const env::MutexLock lock(state_->mutex);
    return state_->value.has_value();
  }
  void await_suspend(std::coroutine_handle<> coroutine) {
    // The coroutine may end, and destroy this future, before OnReady returns.
    const auto state = state_;
    OnReady(internal::ResumeLater(coroutine));
  }
  T await_resume() { return state_->Take(); }

 private:
  void OnReady(absl::AnyInvocable<void()> function) {
    {
      const env::MutexLock lock(state_->mutex);
      if (!state_->value) {
        state_->on_ready = std::move(function);
        return;
      }
    }
    function();
  }

  std::shared_ptr<internal::FutureState<T>> state_;
};

template <typename T>
class Promise {
 public:
  Promise() : state_(std::make_shared<internal::FutureState<T>>()) {}
  Promise(Promise&&) noexcept = default;
  Promise& operator=(Promise&&) = delete;
  ~Promise() { SLUICE_CHECK(state_ == nullptr || state_->is_set, "a promise has no value"); }

  /// Returns the future that receives the value. Call it only once.
  [[nodiscard]] Future<T> future() const { return Future<T>(state_); }
  void Set(T value) {
    state_->is_set = true;
    absl::AnyInvocable<void()> on_ready;
    {
      const env::MutexLock lock(state_->mutex);
      state_->value = std::move(value);
      on_ready = std::move(state_->on_ready);
      state_->ready.NotifyAll();
    }
    if (on_ready) on_ready();
  }

 private:
  std::shared_ptr<internal::FutureState<T>> state_;
};

}  // namespace sluice::consumer
