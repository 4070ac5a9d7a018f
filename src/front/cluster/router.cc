// SPDX-License-Identifier: Apache-2.0
#include "front/cluster/router.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <string>

#include "env/sleep.h"
#include "front/cluster/forwarded_call.h"
#include "front/errors_grpc.h"
#include "net/grpc_function.h"

namespace sluice::front::cluster {
namespace {

constexpr std::string_view kHealthPrefix = "/grpc.health.v1.Health/";
/// No node serves meanwhile. Commands that have reached the engine complete in any case.
constexpr Duration kOwnCallsWaitMax = absl::Milliseconds(250);

/// Long enough for a hand-over.
constexpr auto kFallbackAfter = std::chrono::seconds(1);

Status HandingOver() { return Unavailable("the owner of the cluster is handing over"); }

/// Also one without a value.
bool HasProofHeader(const net::HeaderBlock& headers) {
  for (std::size_t i = 0; i < headers.size(); ++i) {
    if (headers.name(i) == kProofHeader) return true;
  }
  return false;
}

class TrackedResponder final : public net::HttpResponder::Target {
 public:
  TrackedResponder(net::HttpResponder client, std::shared_ptr<const void> token)
      : client_(std::move(client)), token_(std::move(token)) {}
  void Respond(net::HttpResponse response) override {
    client_.Send(std::move(response));
    token_ = nullptr;
  }
  void WhenClientLeaves(std::function<void()> callback) override {
    client_.WhenClientLeaves(std::move(callback));
  }

 private:
  net::HttpResponder client_;
  std::shared_ptr<const void> token_;
};

/// For a handler that runs on another thread than its connection, and so must not watch that.
class UnwatchedResponder final : public net::HttpResponder::Target {
 public:
  explicit UnwatchedResponder(net::HttpResponder client) : client_(std::move(client)) {}
  void Respond(net::HttpResponse response) override { client_.Send(std::move(response)); }

 private:
  net::HttpResponder client_;
};

}  // namespace

class Router::RoutedMethod final : public net::GrpcMethod {
 public:
  RoutedMethod(Router* router, net::GrpcMethod* local) : router_(*router), local_(*local) {}

  net::GrpcHandler* Begin(net::GrpcCall* call) override {
    if (router_.takes_calls()) return local_.Begin(call);
    ++router_.forwarded_;
    return ForwardCall(call, router_.link_.finder(), /*is_unary=*/false);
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
  RelayThroughTunnel(link_.finder(), std::move(request), std::move(responder), ends_with_client);
}

void Router::ForwardOr(net::HttpRequest request, net::HttpResponder responder,
                       HandleRequest fallback) {
  if (!link_.CheckUsable().ok()) return fallback(std::move(request), std::move(responder));
  ++forwarded_;
  const auto find_soon = [find = link_.finder()](RouteWait wait, FoundRoute found) {
    wait.deadline = wait.since + kFallbackAfter;
    find(wait, std::move(found));
  };
  SendThroughTunnel(
      find_soon, request, absl::InfiniteDuration(),
      [request, client = std::move(responder),
       fallback = std::move(fallback)](StatusOr<net::HttpResponse> response) mutable {
        if (response.ok()) return client.Send(*std::move(response));
        fallback(std::move(request),
                 net::HttpResponder(std::make_shared<UnwatchedResponder>(std::move(client))));
      });
}

std::shared_ptr<const void> Router::TokenOfNewCall(bool is_pull) const {
  if (is_pull) return passed_calls_;  // it ends when the engine stops, so Leave must not wait
  // It is counted before the test, so that Leave cannot miss it.
  std::shared_ptr<const void> token = own_calls_;
  return takes_calls() ? token : passed_calls_;
}

net::HttpResponder Router::Track(net::HttpResponder responder, bool is_pull) const {
  return net::HttpResponder(
      std::make_shared<TrackedResponder>(std::move(responder), TokenOfNewCall(is_pull)));
}

void Router::Leave() {
  link_.OnOwnerUnavailable(HandingOver());
  is_leaving_ = true;
  env::PollUntil(kOwnCallsWaitMax, [this] { return own_calls_.use_count() == 1; });
}

void Router::FinishCalls() {
  env::PollUntil(link_.wait_max() + kOwnCallsWaitMax, [this] {
    const bool waits_for_itself = !is_leaving_ && node_.view().is_owner;
    return waits_for_itself || (own_calls_.use_count() == 1 && passed_calls_.use_count() == 1);
  });
  link_.BeginDrain();
}

void Router::BeginServing() {
  roster_.Open(std::chrono::steady_clock::now());
  is_serving_ = true;
}

void Router::SetLease(bool has_lease) {
  // First, since a call that still found the way to this node would return here at once.
  if (is_serving_ && !has_lease) link_.OnOwnerUnavailable(NoLease());
  has_lease_ = has_lease;
}

bool Router::Admit(std::string_view path, net::GrpcCall* call) {
  if (path == kCopyPath) return true;  // which checks a token of its own
  const bool is_for_nodes = path == kReportPath || path == kForwardPath;
  if (is_for_nodes || HasProofHeader(call->request_headers())) {
    if (const Status status = AdmitFromNode(path, call); !status.ok()) {
      // The other node then sends the call to the next owner.
      if (absl::IsUnavailable(status) && path != kReportPath) {
        call->Refuse();
      } else {
        call->Finish(ToGrpcStatus(status));
      }
      return false;
    }
  }
  if (local_.Find(path) != nullptr && !path.ends_with("/StreamingPull"))
    call->Keep(TokenOfNewCall(path.ends_with("/Pull")));
  if (path.starts_with(kHealthPrefix)) call->AddHeader(kOwnerHeader, node_.view().owner);
  return is_for_nodes || local_.guard() == nullptr || local_.guard()->Admit(path, call);
}

Status Router::AdmitFromNode(std::string_view path, net::GrpcCall* call) const {
  const engine::ClusterView view = node_.view();
  const std::string_view proof = call->request_headers().Find(kProofHeader);
  SLUICE_ASSIGN_OR_RETURN(net::PeerInfo client, CheckProof({view.secret, view.epoch}, path, proof));
  if (!is_serving()) return Unavailable("{} has not taken over", link_.self().address);
  if (is_leaving_) return HandingOver();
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
                .reported_at = std::chrono::steady_clock::now(),
                .differences = link_.Differences(report),
                .waits_for_space = report.waits_for_space(),
                .has_room = report.has_room()});
}

}  // namespace sluice::front::cluster
