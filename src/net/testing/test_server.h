// SPDX-License-Identifier: Apache-2.0
#pragma once

// A gRPC server on a loopback port whose unary methods are functions over bytes.
//
// Threading: Add before Start; methods run on the server's threads.

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include "net/acceptor.h"
#include "net/grpc_unary_call.h"
#include "net/server.h"
#include "net/tls_server_context.h"

namespace sluice::net::testing {

class TestCall final : public GrpcUnaryCall {
 public:
  using Function = std::function<void(TestCall&)>;

  TestCall(GrpcCall* call, const Function* work) : GrpcUnaryCall(call), work_(work) {}

  [[nodiscard]] const std::string& request() const { return request_; }
  /// Ends the call, from any thread.
  void Reply(std::string_view response) {
    response_ = ToGrpcPayload(response);
    Done();
  }
  void Fail(GrpcStatus status) {
    status_ = std::move(status);
    Done();
  }
  void ResetStream() {
    is_reset_ = true;
    Done();
  }

 private:
  GrpcStatus Parse(std::string_view request) override {
    request_ = request;
    return {};
  }
  void Work() override { (*work_)(*this); }
  void Respond(GrpcCall* call) override {
    if (is_reset_) return call->Abort();
    if (status_.code == absl::StatusCode::kOk) call->Send(std::move(response_));
    call->Finish(status_);
  }

  const Function* const work_;
  std::string request_;
  Payload response_;
  GrpcStatus status_;
  bool is_reset_ = false;
};

class TestServer {
 public:
  /// Has only the method "/test/Echo", which responds with its request.
  TestServer();
  ~TestServer() { Stop(); }

  void Add(std::string path, TestCall::Function work);
  void Add(std::string path, std::unique_ptr<GrpcMethod> method) {
    methods_.Add(std::move(path), std::move(method));
  }
  /// For adding several methods. Before Start.
  [[nodiscard]] GrpcMethods* methods() { return &methods_; }
  /// Connections speak HTTP/1.1 from their start.
  void SpeakHttp1() { is_http2_ = false; }
  /// Connections are encrypted, and negotiate their protocol.
  void Encrypt(std::shared_ptr<const TlsServerContext> tls) { tls_ = std::move(tls); }
  void Start(const ServerOptions& options = {}, HttpHandler* handler = nullptr);
  void Stop(Duration within = absl::ZeroDuration());

  [[nodiscard]] int port() const { return port_; }
  [[nodiscard]] Server& server() { return *server_; }

 private:
  class Method final : public GrpcMethod {
   public:
    explicit Method(TestCall::Function work) : work_(std::move(work)) {}
    GrpcHandler* Begin(GrpcCall* call) override { return new TestCall(call, &work_); }

   private:
    const TestCall::Function work_;
  };

  GrpcMethods methods_;
  bool is_http2_ = true;
  std::shared_ptr<const TlsServerContext> tls_;
  int port_ = 0;
  std::unique_ptr<Server> server_;
  std::unique_ptr<EventLoop> accepting_;
  std::unique_ptr<Acceptor> acceptor_;
  std::thread thread_;
};

}  // namespace sluice::net::testing
