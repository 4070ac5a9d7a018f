// SPDX-License-Identifier: Apache-2.0
#pragma once

// Implements POST /admin/v1/wait. It repeatedly checks the requested queues and subscriptions for
// work (idle_check.h), until they are all idle, the timeout expires, the client disconnects or the
// server stops. Timeouts are measured in real time, even if the server uses virtual time.
//
// Threading: any thread may call the methods, and none of them blocks.
// Ownership: the engine and the worker (a shared thread pool) must outlive this object. This object
// must outlive its callbacks and the clients' connections.
// Failure: errors are sent to the client as JSON responses.

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string_view>

#include "admin/explain/message_details.h"
#include "admin/explain/response.h"
#include "admin/idle/idle_check.h"
#include "engine/engine.h"
#include "env/executor.h"
#include "env/thread_pool.h"
#include "net/http.h"
#include "sluice/env/monotonic_clock.h"
#include "sluice/env/mutex.h"
#include "sluice/status.h"

namespace sluice::admin {

inline constexpr std::string_view kWaitPath = "/admin/v1/wait";
inline constexpr std::size_t kIdleWaitsMax = 256;

class IdleWaits {
 public:
  IdleWaits(engine::Engine& engine, env::Executor& worker, bool is_time_virtual)
      : checker_(engine, worker, is_time_virtual) {}

  /// Requires: the call is made from within HttpHandler::Handle.
  void Begin(std::string_view body, net::HttpResponder responder,
             ResponseAccess responses = ResponseAccess::kDenied,
             MessageAccess subscription_access = {});
  /// Ends all waits with UNAVAILABLE. Waits that begin later fail in the same way.
  void Stop();

 private:
  struct Wait {
    std::uint64_t id = 0;
    std::shared_ptr<const IdleQuery> query;
    env::MonotonicTime start;
  };
  struct OpenCall {
    net::HttpResponder responder;
    /// The time at which the call fails if it is still open. This is needed because a check may
    /// never complete, for example on an owner that has lost its lease.
    env::MonotonicTime overdue_at;
  };

  /// Registers the wait and moves from `responder`. On an error, `responder` is left untouched.
  Status Add(const Wait& wait, net::HttpResponder& responder);
  void Check(const Wait& wait);
  void EndOverdue();
  /// Sends `response` and removes the wait. Does nothing if the wait has already ended.
  void End(std::uint64_t id, net::HttpResponse response);

  IdleChecker checker_;
  std::atomic<std::uint64_t> next_id_ = 1;
  env::Mutex mutex_;
  std::map<std::uint64_t, OpenCall> open_ ABSL_GUARDED_BY(mutex_);
  bool is_watching_ ABSL_GUARDED_BY(mutex_) = false;  // Whether EndOverdue is scheduled.
  bool is_stopped_ ABSL_GUARDED_BY(mutex_) = false;
  /// The timer is the last member, so that it stops before the other members are destroyed.
  env::ThreadPool timer_{env::ThreadPool::Options{.name = "timer"}};
};

}  // namespace sluice::admin
