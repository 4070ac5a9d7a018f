// SPDX-License-Identifier: Apache-2.0
#include "test_service.h"

#include <fmt/format.h>

#include <array>
#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "grpc/testing/empty.pb.h"
#include "grpc/testing/messages.pb.h"
#include "net/grpc_call.h"
#include "net/grpc_function.h"
#include "sluice/time.h"

namespace sluice::interop {
namespace {

using namespace grpc::testing;  // NOLINT(google-build-using-namespace): most names here are its
using net::GrpcCall;
using net::GrpcStatus;

constexpr std::int32_t kPayloadBytesMax = 16 * 1024 * 1024;

GrpcStatus StatusOf(const EchoStatus& status) {
  return {static_cast<absl::StatusCode>(status.code()), status.message()};
}

GrpcStatus MakePayload(std::int32_t size, Payload* payload) {
  if (size < 0 || size > kPayloadBytesMax) {
    return {absl::StatusCode::kInvalidArgument, fmt::format("a payload of {} bytes", size)};
  }
  payload->set_body(std::string(static_cast<std::size_t>(size), '\0'));
  return {};
}

// Makes another method return the metadata that the test cases send.
class EchoingMethod final : public net::GrpcMethod {
 public:
  explicit EchoingMethod(std::unique_ptr<GrpcMethod> method) : method_(std::move(method)) {}

  net::GrpcHandler* Begin(GrpcCall* call) override {
    constexpr std::string_view kInitial = "x-grpc-test-echo-initial";
    constexpr std::string_view kTrailing = "x-grpc-test-echo-trailing-bin";
    const std::string_view initial = call->request_headers().Find(kInitial);
    if (!initial.empty()) call->AddHeader(kInitial, std::string(initial));
    const std::string_view trailing = call->request_headers().Find(kTrailing);
    if (!trailing.empty()) call->AddTrailer(kTrailing, std::string(trailing));
    return method_->Begin(call);
  }

 private:
  const std::unique_ptr<GrpcMethod> method_;
};

template <typename Handler>
class StreamingMethod final : public net::GrpcMethod {
 public:
  net::GrpcHandler* Begin(GrpcCall* call) override { return new Handler(call); }
};

// StreamingInputCall: the sum of the payloads' sizes.
class InputCall final : public net::GrpcHandler {
 public:
  explicit InputCall(GrpcCall* call) : call_(call) {}

 private:
  void OnMessage(std::string_view message) override {
    StreamingInputCallRequest request;
    const GrpcStatus status = net::ParseGrpcMessage(message, &request);
    if (status.code != absl::StatusCode::kOk) return End(status);
    size_ += static_cast<std::int32_t>(request.payload().body().size());
  }
  void OnHalfClose() override {
    StreamingInputCallResponse response;
    response.set_aggregated_payload_size(size_);
    call_->Send(net::ToGrpcPayload(response));
    End({});
  }
  void OnCancel() override { delete this; }
  void End(const GrpcStatus& status) {
    call_->Finish(status);
    delete this;
  }

  GrpcCall* const call_;
  std::int32_t size_ = 0;
};

// StreamingOutputCall and FullDuplexCall: each request names responses and when they are due.
class OutputCall final : public net::GrpcHandler, private net::Timer {
 public:
  explicit OutputCall(GrpcCall* call) : call_(call), timers_(call->context().loop->timers()) {}

 private:
  ~OutputCall() override { timers_.Clear(this); }

  void OnMessage(std::string_view message) override {
    StreamingOutputCallRequest request;
    GrpcStatus status = net::ParseGrpcMessage(message, &request);
    if (status.code == absl::StatusCode::kOk) status = StatusOf(request.response_status());
    if (status.code != absl::StatusCode::kOk) return End(status);
    for (const ResponseParameters& response : request.response_parameters()) {
      due_.push_back(response);
    }
    Continue();
  }
  void OnHalfClose() override {
    has_ended_ = true;
    Continue();
  }
  void OnCancel() override { delete this; }
  void OnTimer() override {
    due_.front().set_interval_us(0);
    Continue();
  }

  void Continue() {
    if (IsSet()) return;
    for (; !due_.empty(); due_.pop_front()) {
      if (const std::int32_t wait = due_.front().interval_us(); wait > 0) {
        const env::MonotonicTime now = call_->context().loop->now();
        return timers_.Set(this, env::After(now, absl::Microseconds(wait)));
      }
      StreamingOutputCallResponse response;
      const GrpcStatus status = MakePayload(due_.front().size(), response.mutable_payload());
      if (status.code != absl::StatusCode::kOk) return End(status);
      call_->Send(net::ToGrpcPayload(response));
    }
    if (has_ended_) End({});
  }
  void End(const GrpcStatus& status) {
    call_->Finish(status);
    delete this;
  }

  GrpcCall* const call_;
  net::TimerHeap& timers_;
  std::deque<ResponseParameters> due_;
  bool has_ended_ = false;
};

}  // namespace

void AddTestService(net::GrpcMethods* methods) {
  const auto add = [methods](std::string_view name, std::unique_ptr<net::GrpcMethod> method) {
    methods->Add(fmt::format("/grpc.testing.TestService/{}", name),
                 std::make_unique<EchoingMethod>(std::move(method)));
  };
  add("EmptyCall", std::make_unique<net::GrpcFunction<Empty, Empty>>(
                       [](const Empty&, Empty*) { return GrpcStatus{}; }));
  add("UnaryCall", std::make_unique<net::GrpcFunction<SimpleRequest, SimpleResponse>>(
                       [](const SimpleRequest& request, SimpleResponse* response) {
                         GrpcStatus status = StatusOf(request.response_status());
                         if (status.code != absl::StatusCode::kOk) return status;
                         return MakePayload(request.response_size(), response->mutable_payload());
                       }));
  add("StreamingInputCall", std::make_unique<StreamingMethod<InputCall>>());
  add("StreamingOutputCall", std::make_unique<StreamingMethod<OutputCall>>());
  add("FullDuplexCall", std::make_unique<StreamingMethod<OutputCall>>());
}

}  // namespace sluice::interop
