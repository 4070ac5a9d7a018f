// SPDX-License-Identifier: Apache-2.0
#pragma once

// The HTTP server of `sluice sink --listen`: `/metrics`, `/healthz`, which fails while the run is
// stalled, and `/` for liveness. It shows only counts, so it needs neither TLS nor credentials.
//
// Threading: it has its own threads. Ownership: stats and metrics must outlive it.

#include <memory>
#include <string>
#include <thread>

#include "listener/port_server.h"
#include "listener/web_access.h"
#include "net/http.h"
#include "sink_runner/options/options.h"
#include "sink_runner/run/run_metrics.h"

namespace sluice::cli {

class SinkStatusServer final : public net::HttpHandler {
 public:
  /// Errors: those of listener::PortServer::Start.
  static StatusOr<std::unique_ptr<SinkStatusServer>> Start(
      const sink_runner::RunnerOptions& options, sink::MetricRegistry* metrics,
      const sink_runner::RunStats* stats);

  /// The bound address, with its port.
  [[nodiscard]] const std::string& address() const { return server_->addresses().front(); }

  void Handle(net::HttpRequest request, net::HttpResponder responder) override;

 private:
  SinkStatusServer(const std::string& queue, sink::MetricRegistry* metrics,
                   const sink_runner::RunStats* stats)
      : metrics_(queue, metrics, stats) {}

  [[nodiscard]] net::HttpResponse ResponseTo(const net::HttpRequest& request) const;

  sink_runner::RunMetrics metrics_;
  const listener::WebAccess access_{{}};
  std::unique_ptr<listener::PortServer> server_;
  std::jthread observer_;
};

}  // namespace sluice::cli
