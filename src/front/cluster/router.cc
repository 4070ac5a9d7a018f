// SPDX-License-Identifier: Apache-2.0
#include "front/cluster/router.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <string>

#include "front/cluster/forwarded_call.h"
#include "front/errors_grpc.h"
#include "front/rest/json_text.h"
#include "net/grpc_function.h"
#include "sluice/env/mutex.h"

namespace sluice::front::cluster {
namespace {

constexpr std::string_view kHealthPrefix = "/grpc.health.v1.Health/";

/// Also one without a value.
bool HasProofHeader(const net::HeaderBlock& headers) {
  for (std::size_t i = 0; i < headers.size(); ++i) {
    if (headers.name(i) == kProofHeader) return true;
  }
  return false;
}

/// Cancels a call that may not have started yet.
class LateCancellation {
 public:
  void Attach(const std::shared_ptr<net::GrpcClientCall>& call) {
    env::MutexLock lock(mutex_);
    call_ = call;
    const bool is_cancelled = is_cancelled_;
    lock.Unlock();
    if (is_cancelled) call->Cancel();
  }
  void Cancel() {
    env::MutexLock lock(mutex_);
    is_cancelled_ = true;
    const std::shared_ptr<net::GrpcClientCall> call = call_.lock();
    lock.Unlock();
    if (call != nullptr) call->Cancel();
  }

 private:
  env::Mutex mutex_;
  std::weak_ptr<net::GrpcClientCall> call_ ABSL_GUARDED_BY(mutex_);
  bool is_cancelled_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace

class Router::RoutedMethod final : public net::GrpcMethod {
 public:
  RoutedMethod(Router* router, net::GrpcMethod* local) : router_(*router), local_(*local) {}

  net::GrpcHandler* Begin(net::GrpcCall* call) override {
    if (router_.takes_calls()) return local_.Begin(call);
    ++router_.forwarded_;
    return ForwardCall(call, &router_.link_);
  }
  void BeginDrain() override { local_.BeginDrain(); }

 private:
  Router& router_;
  net::GrpcMethod& local_;
};

net::GrpcMethods Router::Wrap(net::GrpcMethods local, HandleRequest handle) {
  local_ = std::move(local);
  net::GrpcMethods methods;
  for (const std::string_view path : local_.Paths()) {
    methods.Add(std::string(path), std::make_unique<RoutedMethod>(this, local_.Find(path)));
  }
  using Report = net::GrpcFunction<wire::ReportRequest, wire::ReportResponse>;
  methods.Add(std::string(kReportPath),
              std::make_unique<Report>([this](const auto& report, auto* /*response*/) {
                Note(report);
                return has_lease_ ? net::GrpcStatus() : ToGrpcStatus(NoLease());
              }));
  methods.Add(std::string(kForwardPath), MakeTunnelEnd(std::move(handle)));
  methods.SetGuard(this);
  return methods;
}

void Router::Forward(net::HttpRequest request, net::HttpResponder responder,
                     bool ends_with_client) {
  ++forwarded_;
  std::shared_ptr<LateCancellation> cancellation;
  if (ends_with_client) {
    cancellation = std::make_shared<LateCancellation>();
    responder.WhenClientLeaves([cancellation] { cancellation->Cancel(); });
  }
  auto done = [responder = std::move(responder)](StatusOr<net::HttpResponse> response) mutable {
    responder.Send(response.ok() ? *std::move(response) : JsonError(response.status(), {}));
  };
  link_.Await([request = std::move(request), done = std::move(done),
               cancellation](const RouteOr& route) mutable {
    if (!route.ok()) return done(route.status());
    const auto call =
        SendThroughTunnel(**route, std::move(request), absl::InfiniteDuration(), std::move(done));
    if (cancellation != nullptr) cancellation->Attach(call);
  });
}

void Router::BeginServing() {
  roster_.Open(std::chrono::steady_clock::now());
  is_serving_ = true;
}

void Router::SetLease(bool has_lease) {
  // First, since a call that still found the way to this node would return here at once.
  if (is_serving_ && !has_lease) link_.OnLeaseLost();
  has_lease_ = has_lease;
}

bool Router::Admit(std::string_view path, net::GrpcCall* call) {
  if (path == kCopyPath) return true;  // which checks a token of its own
  const bool is_for_nodes = path == kReportPath || path == kForwardPath;
  if (is_for_nodes || HasProofHeader(call->request_headers())) {
    if (const Status status = AdmitFromNode(path, call); !status.ok()) {
      call->Finish(ToGrpcStatus(status));
      return false;
    }
  }
  if (path.starts_with(kHealthPrefix)) call->AddHeader(kOwnerHeader, node_.view().owner);
  return is_for_nodes || local_.guard() == nullptr || local_.guard()->Admit(path, call);
}

Status Router::AdmitFromNode(std::string_view path, net::GrpcCall* call) const {
  const engine::ClusterView view = node_.view();
  const std::string_view proof = call->request_headers().Find(kProofHeader);
  SLUICE_ASSIGN_OR_RETURN(net::PeerInfo client, CheckProof({view.secret, view.epoch}, path, proof));
  if (!is_serving()) return Unavailable("{} has not taken over", link_.self().address);
  call->SetPeer(std::move(client));
  return {};
}

void Router::Note(const wire::ReportRequest& report) {
  if (report.address() == link_.self().address) return;
  // A standby may read a record before its writer hears that it is accepted.
  const auto behind = std::max<std::int64_t>(node_.view().offset - report.offset(), 0);
  roster_.Note({.node = {report.address(), report.version(), report.format_max()},
                .offset = report.offset(),
                .behind_records = behind,
                .reported_at = std::chrono::steady_clock::now()});
}

}  // namespace sluice::front::cluster
