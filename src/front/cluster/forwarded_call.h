// SPDX-License-Identifier: Apache-2.0
#pragma once

// Passes a gRPC call of any kind on to another node, without decoding its messages: metadata,
// deadline and cancellation one way, the status with its details the other. A side that does not
// read slows the other one down. A call that has provably not begun there waits for the next
// route and is retried; any other is not.
//
// Threading: the thread of the call's loop.
// Ownership: the handler deletes itself; what `find` refers to outlives the server.

#include "front/cluster/route.h"
#include "net/grpc_handler.h"

namespace sluice::front::cluster {

/// As GrpcMethod::Begin. The response of a call that `is_unary` is
/// passed on in one step, which is cheaper.
net::GrpcHandler* ForwardCall(net::GrpcCall* call, FindRoute find, bool is_unary);

}  // namespace sluice::front::cluster
