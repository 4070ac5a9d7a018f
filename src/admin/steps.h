// SPDX-License-Identifier: Apache-2.0
#pragma once

// Runs a call of the admin API as a coroutine, so that its code has the order in which its steps
// happen. The call occupies no thread while it waits for the engine:
//
//   AsyncResponse ShowQueue(Steps& steps, const QueueName& name) {
//     SLUICE_CO_ASSIGN_OR_RETURN(const auto queue,
//                                co_await steps.Run<core::Queue>(engine::GetQueue{name}));
//     co_return OkResponse(...);
//   }
//
// Threading: a call begins on an I/O thread, and continues on the worker (a shared thread pool)
// after each step. It must not block before its first step.
// Ownership: the callback of the running step keeps the call alive. If a stopped worker discards
// that callback, the call ends there, and its local variables are destroyed. A coroutine may take
// references, as long as its caller awaits it at once. The engine and the worker must outlive the
// replies.
// Failure: the error that a call returns is sent to the client as a JSON response.

#include <coroutine>
#include <functional>
#include <memory>
#include <optional>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "admin/json_response.h"
#include "admin/submit_all.h"
#include "sluice/env/task.h"

/// SLUICE_RETURN_IF_ERROR for coroutines.
#define SLUICE_CO_RETURN_IF_ERROR(...)                                       \
  do {                                                                       \
    if (::absl::Status sluice_status_ = (__VA_ARGS__); !sluice_status_.ok()) \
      co_return sluice_status_;                                              \
  } while (false)
/// SLUICE_ASSIGN_OR_RETURN for coroutines.
#define SLUICE_CO_ASSIGN_OR_RETURN(target, ...)             \
  auto SLUICE_CONCAT(sluice_or_, __LINE__) = (__VA_ARGS__); \
  if (!SLUICE_CONCAT(sluice_or_, __LINE__).ok())            \
    co_return SLUICE_CONCAT(sluice_or_, __LINE__).status(); \
  target = *std::move(SLUICE_CONCAT(sluice_or_, __LINE__))

namespace sluice::admin {

/// The return types of coroutines. Awaiting them gives a Status or a StatusOr.
using AsyncStatus = env::Task<Status>;
template <typename T>
using AsyncOr = env::Task<StatusOr<T>>;
using AsyncResponse = AsyncOr<net::HttpResponse>;

using Replies = std::vector<engine::Reply>;

/// Returns the result in `reply`. `T` is engine::Result, one of the types in it or, for a command
/// on messages, one of those in engine::MessageResult.
template <typename T>
StatusOr<T> ResultOf(engine::Reply reply) {
  if constexpr (std::is_same_v<T, engine::Result>) {
    return reply;
  } else if constexpr (std::is_constructible_v<engine::AnyResult, std::in_place_type_t<T>, T>) {
    SLUICE_RETURN_IF_ERROR(reply.status());
    return std::get<T>(*std::move(reply));
  } else {
    SLUICE_RETURN_IF_ERROR(reply.status());
    return std::get<T>(std::get<engine::MessageResult>(*std::move(reply)));
  }
}

class Steps : public std::enable_shared_from_this<Steps> {
 public:
  using Handler = std::function<AsyncResponse(Steps&)>;

  /// A step, which begins when it is awaited, and ends when its callback is called with a `T`.
  template <typename T>
  class [[nodiscard]] Step {
   public:
    using Begin = std::function<void(std::function<void(T)>)>;

    Step(Steps& steps, Begin begin) : steps_(steps), begin_(std::move(begin)) {}

    [[nodiscard]] bool await_ready() const { return false; }
    void await_suspend(std::coroutine_handle<> caller) {
      // The caller may continue, and destroy this object, before `begin` has returned.
      const Begin begin = std::move(begin_);
      begin([this, caller, owner = steps_.shared_from_this()](T result) {
        result_.emplace(std::move(result));
        caller.resume();
      });
    }
    T await_resume() { return *std::move(result_); }

   private:
    Steps& steps_;
    Begin begin_;
    std::optional<T> result_;
  };

  /// Runs `handler`, and passes its result to `respond`. The handler's captures stay alive until
  /// the call has ended.
  static void Start(engine::Engine& engine, env::Executor& worker, Handler handler,
                    Respond respond);

  /// Submits a command. Awaiting it gives the ResultOf its reply.
  template <typename T = engine::Result>
  [[nodiscard]] auto Run(engine::Command command) {
    struct One : Step<Replies> {
      StatusOr<T> await_resume() { return ResultOf<T>(std::move(Step::await_resume().front())); }
    };
    return One{RunAll(Commands(std::move(command)))};
  }
  /// Submits several commands at once. Awaiting them gives their replies in the same order.
  Step<Replies> RunAll(std::vector<engine::Command> commands);
  /// Continues on the worker, where the call may block or compute for long.
  Step<Replies> MoveToWorker() { return RunAll({}); }

  [[nodiscard]] Time now() const { return engine_.now(); }
  [[nodiscard]] const engine::Engine& engine() const { return engine_; }
  /// As in Respond.
  [[nodiscard]] bool has_client_left() const { return respond_.has_client_left(); }

 private:
  Steps(engine::Engine& engine, env::Executor& worker, Handler handler, Respond respond);

  env::Task<void> Serve();

  engine::Engine& engine_;
  env::Executor& worker_;
  const Handler handler_;
  const Respond respond_;
  env::Task<void> call_;  // last, because its local variables refer to the handler's captures
};

}  // namespace sluice::admin
