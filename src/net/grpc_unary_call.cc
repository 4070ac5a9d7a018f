// SPDX-License-Identifier: Apache-2.0
#include "net/grpc_unary_call.h"

#include <algorithm>

namespace sluice::net {
namespace {

// The estimated memory of a call's messages and work, in addition to the request bytes.
constexpr std::size_t kCallWorkBytes = 4096;

}  // namespace

GrpcUnaryCall::GrpcUnaryCall(GrpcCall* call)
    : context_(&call->context()),
      call_(call),
      deadline_(call->deadline()),
      share_(context_->budget) {}

void GrpcUnaryCall::OnMessage(std::string_view message) {
  GrpcStatus status = has_request_ ? GrpcStatus{absl::StatusCode::kUnimplemented,
                                                "the method takes one request, but received more"}
                                   : Parse(message);
  has_request_ = true;
  if (status.code != absl::StatusCode::kOk) {
    call_->Finish(status);
    delete this;
    return;
  }
  request_bytes_ = kCallWorkBytes + std::max(message.size(), ParsedBytes());
  call_->HoldRequest(request_bytes_);
}

void GrpcUnaryCall::OnHalfClose() {
  if (!has_request_) {
    call_->Finish(
        {absl::StatusCode::kUnimplemented, "the method takes a request, but received none"});
    delete this;
    return;
  }
  is_working_ = true;
  context_->BeginWork();
  token_ = call_->token();
  Work();
}

void GrpcUnaryCall::OnCancel() {
  if (!is_working_) {
    delete this;
    return;
  }
  is_cancelled_.store(true, std::memory_order_relaxed);
  share_.Set(request_bytes_);
  OnAbandoned();
}

void GrpcUnaryCall::Done() {
  if (context_->loop->IsOwnThread()) return Run();
  context_->loop->Post(this);
}

void GrpcUnaryCall::Run() {
  if (GrpcCall* const call = context_->calls.Find(token_); call != nullptr) Respond(call);
  context_->EndWork();
  delete this;
}

}  // namespace sluice::net
