// SPDX-License-Identifier: Apache-2.0
#include "front/cluster/http_tunnel.h"

#include <chrono>
#include <string_view>
#include <utility>

#include "front/half_close.h"
#include "front/rest/json_text.h"
#include "net/grpc_function.h"

namespace sluice::front::cluster {
namespace {

/// Moves headers and body of a request or response.
template <typename Http, typename Wire>
void PackContent(Http* from, Wire* to) {
  for (net::HttpHeader& header : from->headers) {
    wire::Header* const packed = to->add_headers();
    packed->set_name(std::move(header.name));
    packed->set_value(std::move(header.value));
  }
  to->set_body(std::move(from->body));
}

template <typename Wire, typename Http>
void UnpackContent(Wire* from, Http* to) {
  for (const wire::Header& header : from->headers()) {
    to->headers.push_back({header.name(), header.value()});
  }
  to->body = std::move(*from->mutable_body());
}

StatusOr<net::HttpResponse> UnpackResponse(net::GrpcStatus status, std::string_view bytes,
                                           std::string_view peer) {
  if (peer.empty()) return Unavailable("{}", status.message);
  wire::ForwardResponse packed;
  if (status.code == absl::StatusCode::kOk) status = net::ParseGrpcMessage(bytes, &packed);
  if (status.code != absl::StatusCode::kOk) {
    return Unavailable("{} has not responded: {}", peer, status.message);
  }
  net::HttpResponse response;
  response.status = packed.status();
  response.content_type = packed.content_type();
  UnpackContent(&packed, &response);
  return response;
}

class TunnelCall final : public net::GrpcUnaryCall {
 public:
  TunnelCall(net::GrpcCall* call, const HandleRequest* handle)
      : GrpcUnaryCall(call), handle_(*handle) {
    request_.peer = call->peer().address;
    request_.certificate_name = call->peer().certificate_name;
  }

 private:
  class Responder final : public net::HttpResponder::Target {
   public:
    explicit Responder(TunnelCall* call) : call_(call) {}
    void Respond(net::HttpResponse response) override {
      call_->response_.set_status(response.status);
      call_->response_.set_content_type(response.content_type);
      PackContent(&response, &call_->response_);
      call_->Done();
    }
    void WhenClientLeaves(std::function<void()> callback) override {
      call_->on_abandoned_ = std::move(callback);
    }

   private:
    TunnelCall* const call_;
  };

  net::GrpcStatus Parse(std::string_view bytes) override {
    wire::ForwardRequest packed;
    net::GrpcStatus status = net::ParseGrpcMessage(bytes, &packed);
    request_.method = packed.method();
    request_.path = packed.path();
    request_.query = packed.query();
    UnpackContent(&packed, &request_);
    return status;
  }
  void Work() override {
    // The handler may go on after its response, with which this object goes.
    handle_(std::exchange(request_, {}), net::HttpResponder(std::make_shared<Responder>(this)));
  }
  void OnAbandoned() override {
    // The callback may respond, which destroys this object.
    if (const auto callback = std::exchange(on_abandoned_, nullptr)) callback();
  }
  void Respond(net::GrpcCall* call) override {
    call->Send(net::ToGrpcPayload(response_));
    call->Finish({});
  }

  const HandleRequest& handle_;
  net::HttpRequest request_;
  wire::ForwardResponse response_;
  std::function<void()> on_abandoned_;
};

class TunnelEnd final : public net::GrpcMethod {
 public:
  explicit TunnelEnd(HandleRequest handle) : handle_(std::move(handle)) {}
  net::GrpcHandler* Begin(net::GrpcCall* call) override { return new TunnelCall(call, &handle_); }

 private:
  const HandleRequest handle_;
};

}  // namespace

std::shared_ptr<RelayedCall> SendThroughTunnel(
    FindRoute find, net::HttpRequest request, Duration timeout,
    absl::AnyInvocable<void(StatusOr<net::HttpResponse>)> done) {
  wire::ForwardRequest packed;
  packed.set_method(request.method);
  packed.set_path(request.path);
  packed.set_query(request.query);
  PackContent(&request, &packed);
  const net::PeerInfo client{.address = request.peer, .certificate_name = request.certificate_name};
  return RelayedCall::Start(
      std::move(find), {"", client, timeout, {}, net::ToGrpcPayload(packed)},
      [done = std::move(done)](const net::GrpcStatus& status, std::string_view bytes,
                               std::string_view peer) mutable {
        done(UnpackResponse(status, bytes, peer));
      });
}

void RelayThroughTunnel(FindRoute find, net::HttpRequest request, net::HttpResponder responder,
                        bool ends_with_client) {
  const auto client = std::make_shared<net::HttpResponder>(std::move(responder));
  // The callback runs on this thread, and so only after `call` is set.
  const auto call = std::make_shared<std::weak_ptr<RelayedCall>>();
  // An abandoned pull would take messages, and each of them would lose an attempt.
  // An abandoned scan would go on to read all dead letters.
  const bool is_scan = request.path.ends_with(":groups") || request.path.ends_with("letters:list");
  if (ends_with_client || is_scan || request.path.ends_with(":pull")) {
    client->WhenClientLeaves([call, ends_with_client, since = std::chrono::steady_clock::now()] {
      if (!ends_with_client && std::chrono::steady_clock::now() - since <= kHalfCloseMax) return;
      if (const std::shared_ptr<RelayedCall> open = call->lock()) open->Cancel();
    });
  }
  *call = SendThroughTunnel(
      std::move(find), std::move(request), absl::InfiniteDuration(),
      [client](StatusOr<net::HttpResponse> response) {
        client->Send(response.ok() ? *std::move(response) : JsonError(response.status(), {}));
      });
}

std::unique_ptr<net::GrpcMethod> MakeTunnelEnd(HandleRequest handle) {
  return std::make_unique<TunnelEnd>(std::move(handle));
}

}  // namespace sluice::front::cluster
