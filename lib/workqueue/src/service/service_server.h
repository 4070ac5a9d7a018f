// SPDX-License-Identifier: Apache-2.0
#pragma once

// The server of a worker or a receiver: gRPC with health checks and reflection, and over HTTP
// `/healthz` and, where there are any, `/metrics`.
//
// Threading: any thread. Ownership: what the methods refer to outlives it.
// Failure: those of listener::PortServer::Start.

#include <functional>
#include <memory>
#include <string>

#include "listener/port_server.h"
#include "net/grpc_handler.h"
#include "sluice/status.h"
#include "sluice/workqueue/listen_options.h"

namespace sluice::workqueue {

class ServiceServer {
 public:
  /// `metrics` returns them in Prometheus' text format; may be unset. Health checks say SERVING.
  static StatusOr<std::unique_ptr<ServiceServer>> Start(const ListenOptions& options,
                                                        net::GrpcMethods methods,
                                                        std::function<std::string()> metrics = {});
  ~ServiceServer();

  /// The bound address, with its port.
  [[nodiscard]] const std::string& address() const { return server_->addresses().front(); }
  /// Health checks fail from now on, so that no new calls are sent here.
  void BeginDrain();
  /// Stops accepting, and waits for open calls for a few seconds. Idempotent.
  void Stop() { server_->Stop(); }

 private:
  class Pages;

  explicit ServiceServer(std::function<std::string()> metrics);

  const std::unique_ptr<Pages> pages_;  // outlives the server
  std::unique_ptr<listener::PortServer> server_;
};

}  // namespace sluice::workqueue
