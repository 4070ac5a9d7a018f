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

#include <memory>
#include <string_view>

#include "admin/explain/message_details.h"
#include "admin/explain/response.h"
#include "admin/idle/idle_check.h"
#include "admin/idle/open_calls.h"
#include "engine/engine.h"
#include "env/executor.h"
#include "net/http.h"

namespace sluice::admin {

inline constexpr std::string_view kWaitPath = "/admin/v1/wait";

class IdleWaits {
 public:
  IdleWaits(engine::Engine& engine, env::Executor& worker, bool is_time_virtual)
      : checker_(engine, worker, is_time_virtual) {}

  /// Requires: the call is made from within HttpHandler::Handle.
  void Begin(std::string_view body, net::HttpResponder responder,
             ResponseAccess responses = ResponseAccess::kDenied,
             MessageAccess subscription_access = {});
  /// Ends all waits with UNAVAILABLE. Waits that begin later fail in the same way.
  void Stop() { calls_.Stop(); }

 private:
  struct Wait {
    OpenCalls::Call call;
    std::shared_ptr<const IdleQuery> query;
  };

  void Check(const Wait& wait);

  IdleChecker checker_;
  OpenCalls calls_;  // The last member, so that its timer stops first.
};

}  // namespace sluice::admin
