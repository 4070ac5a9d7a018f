// SPDX-License-Identifier: Apache-2.0
#pragma once

// Implements POST /admin/v1/time:run. It waits until the engine has done all that is due, moves the
// virtual clock to the next time at which work is due, and repeats this until the requested end.
// The clock stands still while a handler works, so handlers take no virtual time.
//
// Threading: any thread may call the methods, and none of them blocks. Calls may overlap. They then
// share the steps, and each ends once the clock has reached its own end.
// Ownership: the engine, the worker (a shared thread pool) and the clock must outlive this object.
// This object must outlive its callbacks and the clients' connections.
// Failure: errors are sent to the client as JSON responses.

#include <string>
#include <string_view>

#include "admin/idle/open_calls.h"
#include "engine/engine.h"
#include "env/executor.h"
#include "env/virtual_clock.h"
#include "net/http.h"
#include "responses/test_controls.h"
#include "sluice/env/mutex.h"
#include "sluice/time.h"

namespace sluice::admin {

inline constexpr Duration kClockTick = absl::Microseconds(1);

/// Returns how far to move the clock when work is due in `until_due`. The clock first stops one
/// tick early, so that housekeeping catches up. Otherwise a message could be retried after its
/// retention has ended.
[[nodiscard]] Duration StepTowards(Duration until_due);

/// Returns the `summary` of a call that has timed out after it moved the clock by `moved`.
[[nodiscard]] std::string DescribeTimeout(const responses::TimeRun& report, Duration moved,
                                          Duration timeout);

class TimeRuns {
 public:
  /// `clock` is null if the server runs on real time. All calls are then refused.
  TimeRuns(engine::Engine& engine, env::Executor& worker, env::VirtualClock* clock)
      : engine_(engine), worker_(worker), clock_(clock) {}

  /// Requires: the call is made from within HttpHandler::Handle.
  void Begin(std::string_view body, bool is_from_shard, net::HttpResponder responder);
  /// Ends all calls with UNAVAILABLE. Calls that begin later fail in the same way.
  void Stop() { calls_.Stop(); }

 private:
  struct Run;

  void Look(const Run& run);
  /// Moves the clock, waits or responds. `seen` is what the clock showed before the engine was
  /// asked, and `is_last` says that the timeout had passed by then.
  void Continue(Run run, const engine::Outlook& outlook, Time seen, bool is_last);
  void Report(const Run& run, const engine::Outlook& outlook, Time seen);

  engine::Engine& engine_;
  env::Executor& worker_;
  env::VirtualClock* const clock_;
  env::Mutex move_mutex_;  // Keeps two calls from both making the same step.
  OpenCalls calls_;        // The last member, so that its timer stops first.
};

}  // namespace sluice::admin
