// SPDX-License-Identifier: Apache-2.0
#pragma once

// Implements POST /admin/v1/time:run across all shards. A handler can create work on another shard,
// so the clocks move in step, and only while every shard has finished what is due. Each step is a
// time:run on every shard.
//
// Threading: the function must be called from within HttpHandler::Handle. The call continues on the
// worker (a shared thread pool).
// Ownership: the objects that `calls` points to must outlive the call.
// Failure: errors are sent to the client as JSON responses.

#include "admin/shards/shard_calls.h"
#include "net/http.h"
#include "shards/shard_state.h"

namespace sluice::admin {

void RunTimeOnShards(const shards::ShardState& state, const ShardCalls& calls,
                     const net::HttpRequest& request, net::HttpResponder responder);

}  // namespace sluice::admin
