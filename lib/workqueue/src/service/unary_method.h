// SPDX-License-Identifier: Apache-2.0
#pragma once

// A unary method that responds asynchronously, from any thread.
//
// Threading: the function runs on the threads of the server's loops, concurrently, and must not
// block. Reply and the constant parts of a call from any thread.
// Ownership: a call owns itself, and may be destroyed as soon as Reply is called.

#include <functional>
#include <stop_token>
#include <string>
#include <string_view>
#include <utility>

#include "net/grpc_function.h"
#include "net/grpc_message.h"
#include "net/grpc_unary_call.h"

namespace sluice::workqueue {

template <typename Request, typename Response>
class UnaryMethod final : public net::GrpcMethod {
 public:
  class Call final : public net::GrpcUnaryCall {
   public:
    using Function = std::function<void(Call*)>;

    Call(net::GrpcCall* call, const UnaryMethod* method)
        : GrpcUnaryCall(call),
          function_(method->function_),
          metadata_(method->metadata_.empty()
                        ? std::string()
                        : std::string(call->request_headers().Find(method->metadata_))) {}

    [[nodiscard]] const Request& request() const { return request_; }
    /// The value of the field that the method names; empty without one.
    [[nodiscard]] const std::string& metadata() const { return metadata_; }
    /// Stop is requested when nobody waits for the response any more.
    [[nodiscard]] std::stop_token left() const { return left_.get_token(); }

    /// Ends the call. `response` is sent with the status OK. Requires: called once.
    void Reply(net::GrpcStatus status, Response response = {}) {
      status_ = std::move(status);
      response_ = std::move(response);
      Done();
    }

   private:
    net::GrpcStatus Parse(std::string_view request) override {
      return net::ParseGrpcMessage(request, &request_);
    }
    void Work() override { function_(this); }
    void OnAbandoned() override { left_.request_stop(); }
    void Respond(net::GrpcCall* call) override {
      if (status_.code == absl::StatusCode::kOk) call->Send(net::ToGrpcPayload(response_));
      call->Finish(status_);
    }

    const Function& function_;
    const std::string metadata_;
    Request request_;
    std::stop_source left_;
    net::GrpcStatus status_;
    Response response_;
  };

  /// `function` leads to one Reply for each call. `metadata`: the name of a field of the request's
  /// metadata that calls keep; may be empty.
  explicit UnaryMethod(typename Call::Function function, std::string metadata = {})
      : function_(std::move(function)), metadata_(std::move(metadata)) {}

  net::GrpcHandler* Begin(net::GrpcCall* call) override { return new Call(call, this); }

 private:
  const typename Call::Function function_;
  const std::string metadata_;
};

}  // namespace sluice::workqueue
