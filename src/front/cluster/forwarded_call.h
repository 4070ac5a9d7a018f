// SPDX-License-Identifier: Apache-2.0
#pragma once

// Passes a gRPC call of any kind on to another node, without decoding its messages: metadata,
// deadline and cancellation one way, the status with its details the other. A side that does not
// read slows the other one down. Nothing is repeated.
//
// Threading: the thread of the call's loop.
// Ownership: the handler deletes itself; the link outlives the server.

#include "front/cluster/owner_link.h"
#include "net/grpc_handler.h"

namespace sluice::front::cluster {

/// As GrpcMethod::Begin. The first waits for an owner. The response of a call that `is_unary` is
/// passed on in one step, which is cheaper.
net::GrpcHandler* ForwardCall(net::GrpcCall* call, OwnerLink* link);
net::GrpcHandler* ForwardCall(net::GrpcCall* call, Route& route, bool is_unary);

}  // namespace sluice::front::cluster
