// SPDX-License-Identifier: Apache-2.0
#pragma once

// Keeps the responders of calls that wait for a long time. A call ends with its result, when its
// client disconnects, when the server stops, or when its result is long overdue.
//
// Threading: any thread may call the methods, and none of them blocks.
// Ownership: this object must outlive the clients' connections.
// Failure: errors are sent to the client as JSON responses.

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>

#include "env/thread_pool.h"
#include "net/http.h"
#include "sluice/env/monotonic_clock.h"
#include "sluice/env/mutex.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::admin {

inline constexpr std::size_t kIdleWaitsMax = 256;

class OpenCalls {
 public:
  struct Call {
    /// Returns the real time that has passed since the call began.
    [[nodiscard]] Duration Age() const;

    std::uint64_t id = 0;
    env::MonotonicTime start;
  };

  /// Registers a call. If too many are open or the server is stopping, it responds with an error
  /// and returns nothing.
  /// Requires: the call is made from within HttpHandler::Handle.
  std::optional<Call> Add(net::HttpResponder responder, Duration timeout);
  [[nodiscard]] bool IsOpen(const Call& call) const;
  /// Sends `response` and removes the call. Does nothing if the call has already ended.
  void End(std::uint64_t id, net::HttpResponse response);
  /// Ends all calls with UNAVAILABLE. Calls that begin later fail in the same way.
  void Stop();

  /// For the pauses between the checks of a call.
  [[nodiscard]] env::ThreadPool& timer() { return timer_; }

 private:
  struct OpenCall {
    net::HttpResponder responder;
    /// The time at which the call fails if it is still open. This is needed because a check may
    /// never complete, for example on an owner that has lost its lease.
    env::MonotonicTime overdue_at;
  };

  /// Moves from `responder`, unless there is an error.
  Status Insert(const Call& call, Duration timeout, net::HttpResponder& responder);
  void EndOverdue();

  std::atomic<std::uint64_t> next_id_ = 1;
  mutable env::Mutex mutex_;
  std::map<std::uint64_t, OpenCall> open_ ABSL_GUARDED_BY(mutex_);
  bool is_watching_ ABSL_GUARDED_BY(mutex_) = false;  // Whether EndOverdue is scheduled.
  bool is_stopped_ ABSL_GUARDED_BY(mutex_) = false;
  /// The timer is the last member, so that it stops before the other members are destroyed.
  env::ThreadPool timer_{env::ThreadPool::Options{.name = "timer"}};
};

}  // namespace sluice::admin
