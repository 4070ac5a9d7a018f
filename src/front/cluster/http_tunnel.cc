// SPDX-License-Identifier: Apache-2.0
#include "front/cluster/http_tunnel.h"

#include <string_view>
#include <utility>

#include "net/grpc_function.h"

namespace sluice::front::cluster {
namespace {

/// Moves headers and body of a request or response.
template <typename Http, typename Wire>
void PackContent(Http* from, Wire* to) {
  for (transport::HttpHeader& header : from->headers) {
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

StatusOr<transport::HttpResponse> UnpackResponse(transport::GrpcStatus status,
                                                 std::string_view bytes) {
  wire::ForwardResponse packed;
  if (status.code == absl::StatusCode::kOk) status = transport::ParseGrpcMessage(bytes, &packed);
  if (status.code != absl::StatusCode::kOk) {
    return Unavailable("the owner of the cluster has not answered: {}", status.message);
  }
  transport::HttpResponse response;
  response.status = packed.status();
  response.content_type = packed.content_type();
  UnpackContent(&packed, &response);
  return response;
}

class TunnelCall final : public transport::GrpcUnaryCall {
 public:
  TunnelCall(transport::GrpcCall* call, const HandleRequest* handle)
      : GrpcUnaryCall(call), handle_(*handle) {
    request_.peer = call->peer().address;
    request_.certificate_name = call->peer().certificate_name;
  }

 private:
  class Responder final : public transport::HttpResponder::Target {
   public:
    explicit Responder(TunnelCall* call) : call_(call) {}
    void Answer(transport::HttpResponse response) override {
      call_->response_.set_status(response.status);
      call_->response_.set_content_type(response.content_type);
      PackContent(&response, &call_->response_);
      call_->Done();
    }

   private:
    TunnelCall* const call_;
  };

  transport::GrpcStatus Parse(std::string_view bytes) override {
    wire::ForwardRequest packed;
    transport::GrpcStatus status = transport::ParseGrpcMessage(bytes, &packed);
    request_.method = packed.method();
    request_.path = packed.path();
    request_.query = packed.query();
    UnpackContent(&packed, &request_);
    return status;
  }
  void Work() override {
    // The handler may go on after its response, with which this object goes.
    handle_(std::exchange(request_, {}),
            transport::HttpResponder(std::make_shared<Responder>(this)));
  }
  void Answer(transport::GrpcCall* call) override {
    call->Send(transport::ToGrpcPayload(response_));
    call->Finish({});
  }

  const HandleRequest& handle_;
  transport::HttpRequest request_;
  wire::ForwardResponse response_;
};

class TunnelEnd final : public transport::GrpcMethod {
 public:
  explicit TunnelEnd(HandleRequest handle) : handle_(std::move(handle)) {}
  transport::GrpcHandler* Begin(transport::GrpcCall* call) override {
    return new TunnelCall(call, &handle_);
  }

 private:
  const HandleRequest handle_;
};

}  // namespace

void SendThroughTunnel(Route& route, transport::HttpRequest request, Duration timeout,
                       absl::AnyInvocable<void(StatusOr<transport::HttpResponse>)> done) {
  wire::ForwardRequest packed;
  packed.set_method(request.method);
  packed.set_path(request.path);
  packed.set_query(request.query);
  PackContent(&request, &packed);
  const transport::PeerInfo client{.address = request.peer,
                                   .certificate_name = request.certificate_name};
  route.channel.Call(route.Request(kForwardPath, client, timeout), transport::ToGrpcPayload(packed),
                     [done = std::move(done)](const transport::GrpcStatus& status,
                                              std::string_view bytes) mutable {
                       done(UnpackResponse(status, bytes));
                     });
}

std::unique_ptr<transport::GrpcMethod> MakeTunnelEnd(HandleRequest handle) {
  return std::make_unique<TunnelEnd>(std::move(handle));
}

}  // namespace sluice::front::cluster
