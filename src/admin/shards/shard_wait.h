// SPDX-License-Identifier: Apache-2.0
#pragma once

// Implements POST /admin/v1/wait across several shards. Work can move between shards, so the call
// reports "idle" only if all shards have become idle and are still idle at a second check.
//
// Threading: the function must be called from within HttpHandler::Handle. The wait continues on the
// worker (a shared thread pool).
// Ownership: the objects that `calls` points to must outlive the wait.
// Failure: errors are sent to the client as JSON responses.

#include "admin/shards/shard_calls.h"
#include "net/http.h"
#include "shards/shard_state.h"

namespace sluice::admin {

void WaitForShards(const shards::ShardState& state, const ShardCalls& calls,
                   const net::HttpRequest& request, net::HttpResponder responder);

}  // namespace sluice::admin
