// SPDX-License-Identifier: Apache-2.0
#pragma once

// A result that arrives later. A thread, a coroutine (`co_await`) or a callback can wait for it.
//
// A handler's coroutine resumes on a thread of the consumer; any other coroutine resumes on the
// thread that sets the value.
//
// Threading: the value may be set by any thread, once. The future has one reader.
// Failure: a promise that is destroyed without a value ends the process, since its reader would
// wait forever.

#include <coroutine>
#include <memory>
#include <optional>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "sluice/env/mutex.h"
#include "sluice/status.h"

namespace sluice::consumer {

namespace internal {

/// Returns a function that resumes the coroutine on the caller's handler pool, or else inline.
[[nodiscard]] absl::AnyInvocable<void()> ResumeLater(std::coroutine_handle<> coroutine);

template <typename T>
struct FutureState {
  env::Mutex mutex;
  env::CondVar ready;
  std::optional<T> value ABSL_GUARDED_BY(mutex);
  absl::AnyInvocable<void()> on_ready ABSL_GUARDED_BY(mutex);
  // Used only by the promise. It is here so that a callback can hold a promise without allocating.
  bool is_set = false;

  /// Needs no lock: the reader has seen the value under the lock, and it is set only once.
  T Take() ABSL_NO_THREAD_SAFETY_ANALYSIS { return *std::move(value); }
};

}  // namespace internal

template <typename T>
class Future {
 public:
  explicit Future(std::shared_ptr<internal::FutureState<T>> state) : state_(std::move(state)) {}

  /// Blocks. In a coroutine, use `co_await` instead.
  T Get() && {
    const env::MutexLock lock(state_->mutex);
    while (!state_->value) state_->ready.Wait(state_->mutex);
    return state_->Take();
  }
  /// Runs `function` with the value, on the thread that sets it, or now.
  void Then(absl::AnyInvocable<void(T)> function) && {
    auto state = state_;
    OnReady([state, function = std::move(function)]() mutable { function(state->Take()); });
  }

  // For `co_await`.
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

  /// Called once.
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
