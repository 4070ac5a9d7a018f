// SPDX-License-Identifier: Apache-2.0
#pragma once

// POST /admin/v1/wait: repeats the check of idle_check.h until it succeeds, the timeout has passed,
// the client has left or the server stops. Timeouts are real time.
//
// Threading: any thread; nothing blocks. Ownership: engine and worker outlive this; this outlives
// its callbacks and the connections. Failure: errors are JSON responses.

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string_view>

#include "admin/explain/response.h"
#include "admin/idle_check.h"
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
  IdleWaits(engine::Engine& engine, env::Executor& worker) : checker_(engine, worker) {}

  /// Requires: called within HttpHandler::Handle.
  void Begin(std::string_view body, net::HttpResponder responder,
             ResponseAccess responses = ResponseAccess::kDenied);
  /// Ends all waits, also later ones, with UNAVAILABLE.
  void Stop();

 private:
  struct Wait {
    std::uint64_t id = 0;
    std::shared_ptr<const IdleQuery> query;
    env::MonotonicTime start;
  };
  struct OpenCall {
    net::HttpResponder responder;
    env::MonotonicTime overdue_at;  // a check may never complete, as on an owner without its lease
  };

  /// Moves from `responder` unless there is an error.
  Status Add(const Wait& wait, net::HttpResponder& responder);
  void Check(const Wait& wait);
  void EndOverdue();
  /// Does nothing if the wait has ended.
  void End(std::uint64_t id, net::HttpResponse response);

  IdleChecker checker_;
  std::atomic<std::uint64_t> next_id_ = 1;
  env::Mutex mutex_;
  std::map<std::uint64_t, OpenCall> open_ ABSL_GUARDED_BY(mutex_);
  bool is_watching_ ABSL_GUARDED_BY(mutex_) = false;  // EndOverdue is scheduled
  bool is_stopped_ ABSL_GUARDED_BY(mutex_) = false;
  env::ThreadPool timer_{env::ThreadPool::Options{.name = "timer"}};  // last, so it stops first
};

}  // namespace sluice::admin
