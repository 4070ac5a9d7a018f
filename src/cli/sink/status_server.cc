// SPDX-License-Identifier: Apache-2.0
#include "cli/sink/status_server.h"

#include <optional>
#include <utility>

#include "env/sleep.h"
#include "sluice/env/system.h"

namespace sluice::cli {

StatusOr<std::unique_ptr<SinkStatusServer>> SinkStatusServer::Start(
    const sink_runner::RunnerOptions& options, sink::MetricRegistry* metrics,
    const sink_runner::RunStats* stats) {
  std::unique_ptr<SinkStatusServer> self(new SinkStatusServer(options.queue, metrics, stats));
  listener::PortServerOptions port;
  port.listen = {options.listen};
  port.is_remote_plaintext_allowed = true;
  port.drain_deadline = absl::Seconds(1);
  auto server = listener::PortServer::Start(port, {}, self.get());
  if (!server.ok()) {
    return WithPrefix("option listen", server.status());
  }
  self->server_ = *std::move(server);
  self->observer_ = std::jthread(
      [run = &self->metrics_, port_server = self->server_.get()](const std::stop_token& stop) {
        do {
          run->Observe(env::SteadyClock().Now());
          port_server->SetServing(run->Problem().empty());  // for gRPC health checks
        } while (env::SleepFor(absl::Seconds(1), stop));
      });
  return self;
}

void SinkStatusServer::Handle(net::HttpRequest request, net::HttpResponder responder) {
  responder.Send(ResponseTo(request));
}

net::HttpResponse SinkStatusServer::ResponseTo(const net::HttpRequest& request) const {
  const auto text = [](int status, std::string body) {
    return net::HttpResponse{status, "text/plain; charset=utf-8", {}, std::move(body)};
  };
  // Load balancers check the health with host names of their own.
  if (request.path == "/") return text(200, "ok\n");
  if (request.path == "/healthz") {
    const std::string problem = metrics_.Problem();
    return problem.empty() ? text(200, "ok\n") : text(503, problem + "\n");
  }
  if (std::optional<net::HttpResponse> refusal = access_.Intercept(request)) {
    return *std::move(refusal);
  }
  if (request.path == "/metrics") return text(200, metrics_.Text());
  return net::ErrorResponse(404, "there is no such page; try /metrics or /healthz");
}

}  // namespace sluice::cli
