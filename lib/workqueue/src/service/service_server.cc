// SPDX-License-Identifier: Apache-2.0
#include "service/service_server.h"

#include <atomic>
#include <optional>
#include <utility>

#include "listener/web_access.h"

namespace sluice::workqueue {
namespace {

using net::HttpRequest;
using net::HttpResponder;
using net::HttpResponse;

// A handler must end soon when the machine of its dispatcher is gone, since the key runs elsewhere
// after its lease.
constexpr Duration kKeepaliveTime = absl::Seconds(20);
constexpr Duration kKeepaliveTimeout = absl::Seconds(10);

HttpResponse Text(int status, std::string body) {
  return {.status = status,
          .content_type = "text/plain; charset=utf-8",
          .headers = {},
          .body = std::move(body)};
}

}  // namespace

class ServiceServer::Pages final : public net::HttpHandler {
 public:
  explicit Pages(std::function<std::string()> metrics) : metrics_(std::move(metrics)) {}

  void Handle(HttpRequest request, HttpResponder responder) override {
    // Load balancers check the health with host names of their own.
    if (request.path == "/healthz") {
      return responder.Send(is_draining_ ? Text(503, "draining\n") : Text(200, "ok\n"));
    }
    if (std::optional<HttpResponse> refusal = access_.Intercept(request)) {
      return responder.Send(*std::move(refusal));
    }
    if (request.path != "/metrics" || !metrics_) {
      return responder.Send(net::ErrorResponse(404, "there is no such page"));
    }
    responder.Send(Text(200, metrics_()));
  }

  void BeginDrain() { is_draining_ = true; }

 private:
  const listener::WebAccess access_{{}};
  const std::function<std::string()> metrics_;
  std::atomic<bool> is_draining_ = false;
};

ServiceServer::ServiceServer(std::function<std::string()> metrics)
    : pages_(std::make_unique<Pages>(std::move(metrics))) {}
ServiceServer::~ServiceServer() = default;

StatusOr<std::unique_ptr<ServiceServer>> ServiceServer::Start(
    const ListenOptions& options, net::GrpcMethods methods, std::function<std::string()> metrics) {
  if (options.tls_cert.empty() != options.tls_key.empty()) {
    return InvalidArgument("TLS needs both a certificate and a key");
  }
  listener::PortServerOptions server;
  server.listen = {options.address};
  server.is_remote_plaintext_allowed = options.allow_plaintext_remote;
  server.grpc.keepalive_time = kKeepaliveTime;
  server.grpc.keepalive_timeout = kKeepaliveTimeout;
  if (!options.tls_cert.empty()) server.tls = {options.tls_cert, options.tls_key};
  std::unique_ptr<ServiceServer> started(new ServiceServer(std::move(metrics)));
  SLUICE_ASSIGN_OR_RETURN(started->server_, listener::PortServer::Start(server, std::move(methods),
                                                                        started->pages_.get()));
  started->server_->SetServing(true);
  return started;
}

void ServiceServer::BeginDrain() {
  pages_->BeginDrain();
  server_->SetServing(false);
}

}  // namespace sluice::workqueue
