// SPDX-License-Identifier: Apache-2.0
#pragma once

// grpc.health.v1.Health: whether the server serves.
//
// Only the empty service name, the whole server, is known. For other names Check returns NOT_FOUND,
// and Watch sends SERVICE_UNKNOWN and stays open, as the protocol requires. When the server drains,
// open watches get the last change and end, and new ones end immediately.
//
// Threading: SetServing from any thread.
// Ownership: outlives the server that has its methods.

#include <memory>

#include "net/grpc_handler.h"

namespace sluice::listener {

class GrpcHealth {
 public:
  GrpcHealth();
  GrpcHealth(const GrpcHealth&) = delete;
  GrpcHealth& operator=(const GrpcHealth&) = delete;
  ~GrpcHealth();

  /// Requires: called once.
  void AddTo(net::GrpcMethods* methods);
  /// Sets the status for all methods. Initially NOT_SERVING.
  void SetServing(bool is_serving);

 private:
  class State;
  class Watch;
  class WatchMethod;

  const std::unique_ptr<State> state_;
};

}  // namespace sluice::listener
