// SPDX-License-Identifier: Apache-2.0
#pragma once

// POST /admin/v1/wait over several shards. Work moves between them, so it responds "idle" only
// after all have become idle and still are at a second check.
//
// Threading: called within HttpHandler::Handle; continues on the worker.
// Ownership: what `calls` points to outlives the wait. Failure: errors are JSON responses.

#include "admin/shard_calls.h"
#include "net/http.h"
#include "shards/shard_state.h"

namespace sluice::admin {

void WaitForShards(const shards::ShardState& state, const ShardCalls& calls,
                   const net::HttpRequest& request, net::HttpResponder responder);

}  // namespace sluice::admin
