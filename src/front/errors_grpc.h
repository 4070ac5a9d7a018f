// SPDX-License-Identifier: Apache-2.0
#pragma once

// Converts sluice::Status to the status that ends a gRPC call, as the public API shows it
// (errors.h).
//
// Threading: pure function, any thread.

#include "net/grpc_wire.h"
#include "sluice/status.h"

namespace sluice::front {

/// The trailer with google.rpc.Status is only sent if there are error details.
[[nodiscard]] net::GrpcStatus ToGrpcStatus(const Status& status);
/// The reverse, for the error of another node. Keeps one detail of each type.
[[nodiscard]] Status FromGrpcStatus(const net::GrpcStatus& status);

}  // namespace sluice::front
