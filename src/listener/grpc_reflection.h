// SPDX-License-Identifier: Apache-2.0
#pragma once

// gRPC's server reflection (grpc.reflection.v1 and v1alpha): tells tools such as grpcurl which
// services a server has and what their messages are.
//
// Threading: before the server starts.

#include "net/grpc_handler.h"

namespace sluice::listener {

/// Adds reflection. It lists itself and the services that `methods` has now, so this is called
/// last, and describes the files of these services with all that they import.
void AddReflection(net::GrpcMethods* methods);

}  // namespace sluice::listener
