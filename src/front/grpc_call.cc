// SPDX-License-Identifier: Apache-2.0
#include "front/grpc_call.h"

#include <fmt/format.h>
#include <google/protobuf/arena.h>
#include <google/protobuf/descriptor.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>

#include <array>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <memory>
#include <string>
#include <utility>

#include "base/trace_parent.h"
#include "engine/client_wait.h"
#include "front/access/entry_guard.h"
#include "front/errors_grpc.h"
#include "listener/request_fields.h"
#include "net/grpc_message.h"
#include "net/grpc_unary_call.h"

namespace sluice::front {
namespace {

using ProtoMessage = google::protobuf::Message;
// A field takes at least two bytes, so smaller requests cannot have too many.
constexpr std::size_t kUncountedBytesMax = std::size_t{2} * listener::kRequestFieldsMax;

using RunFunction = absl::AnyInvocable<void(ProtoMessage&, ProtoMessage&, Call&) const>;

class UnaryMethod final : public net::GrpcMethod {
 public:
  /// `request` and `response` are the default instances of their types.
  UnaryMethod(const ProtoMessage& request, const ProtoMessage& response, RunFunction run)
      : request_(request), response_(response), run_(std::move(run)) {}

  net::GrpcHandler* Begin(net::GrpcCall* call) override;
  void BeginDrain() override { is_draining_.store(true, std::memory_order_relaxed); }

  [[nodiscard]] const ProtoMessage& request() const { return request_; }
  [[nodiscard]] const ProtoMessage& response() const { return response_; }
  void Run(ProtoMessage& request, ProtoMessage& response, Call& call) const {
    run_(request, response, call);
  }

 private:
  const ProtoMessage& request_;
  const ProtoMessage& response_;
  const RunFunction run_;
  std::atomic<bool> is_draining_ = false;
};

// Request and response share an arena, since a CreateTask request consists of a dozen small
// objects. String contents are on the heap, so a service can move them out of the request.
class Messages {
 public:
  explicit Messages(const UnaryMethod& method)
      : arena_(block_.data(), block_.size()),
        request_(method.request().New(&arena_)),
        response_(method.response().New(&arena_)) {}

  [[nodiscard]] ProtoMessage* request() const { return request_; }
  [[nodiscard]] ProtoMessage* response() { return response_; }
  /// What the arena has allocated. The text of long strings and unknown fields are outside it.
  [[nodiscard]] std::size_t added_bytes() const { return arena_.SpaceAllocated() - kBlockBytes; }

 private:
  /// Enough for a task with some headers; the arena grows for larger ones.
  static constexpr std::size_t kBlockBytes = 3072;

  alignas(std::max_align_t) std::array<char, kBlockBytes> block_;
  google::protobuf::Arena arena_;
  ProtoMessage* const request_;
  ProtoMessage* const response_;
};

class UnaryCall final : public Call, public net::GrpcUnaryCall {
 public:
  UnaryCall(net::GrpcCall* call, const UnaryMethod& method)
      : GrpcUnaryCall(call),
        method_(method),
        loop_(*call->context().loop),
        trace_parent_(ValidTraceParent(call->request_headers().Find(kTraceParentHeader))),
        caller_(CallerFrom(call->caller())),
        address_{call->peer().address,
                 std::string(call->request_headers().Find(kForwardedForHeader))} {}

  [[nodiscard]] bool IsCancelled() const override { return is_cancelled(); }
  [[nodiscard]] engine::ClientWait* client_wait() override { return &wait_; }
  [[nodiscard]] Duration TimeLeft() const override {
    if (deadline() == env::MonotonicTime::max()) return absl::InfiniteDuration();
    return absl::FromChrono(deadline() - std::chrono::steady_clock::now());
  }
  [[nodiscard]] std::string_view TraceParent() const override { return trace_parent_; }
  [[nodiscard]] const access::Caller* caller() const override { return caller_.get(); }
  [[nodiscard]] ClientAddress address() const override { return address_; }
  [[nodiscard]] const ProtoMessage* request() const override { return messages_->request(); }
  void Finish(Status status) override {
    status_ = std::move(status);
    Done();
  }

 private:
  net::GrpcStatus Parse(std::string_view bytes) override {
    messages_ = std::make_unique<Messages>(method_);
    return ToGrpcStatus(ParseRequest(bytes, messages_->request()));
  }
  [[nodiscard]] std::size_t ParsedBytes() const override { return messages_->added_bytes(); }
  void Work() override {
    wait_.since = loop_.now();
    wait_.deadline = deadline();
    method_.Run(*messages_->request(), *messages_->response(), *this);
  }
  void OnAbandoned() override { wait_.left_at = loop_.now(); }
  void Respond(net::GrpcCall* call) override {
    if (IsDropCall(status_)) return call->Abort();
    if (status_.ok()) call->Send(net::ToGrpcPayload(*messages_->response()));
    call->Finish(ToGrpcStatus(status_));
  }

  const UnaryMethod& method_;
  const net::EventLoop& loop_;
  const std::string trace_parent_;
  const access::CallerPtr caller_;
  const ClientAddress address_;
  engine::ClientWait wait_;
  Status status_;
  std::unique_ptr<Messages> messages_;  // null until the request arrives: idle calls stay small
};

net::GrpcHandler* UnaryMethod::Begin(net::GrpcCall* call) {
  if (!is_draining_.load(std::memory_order_relaxed)) return new UnaryCall(call, *this);
  call->Finish(ToGrpcStatus(Unavailable("the server is stopping")));
  return nullptr;
}

}  // namespace

Status ParseRequest(std::string_view bytes, ProtoMessage* request) {
  const auto size = static_cast<int>(bytes.size());
  const google::protobuf::Descriptor& type = *request->GetDescriptor();
  if (bytes.size() > kUncountedBytesMax) {
    google::protobuf::io::ArrayInputStream in(bytes.data(), size);
    SLUICE_RETURN_IF_ERROR(listener::CheckFieldCount(type, &in));
  }
  if (request->ParseFromArray(bytes.data(), size)) return absl::OkStatus();
  return InvalidArgument("the request is not a valid {}", type.full_name());
}

void GrpcService::Add(std::string_view name, std::unique_ptr<net::GrpcMethod> method) {
  methods_->Add(fmt::format("/{}/{}", name_, name), std::move(method));
}

void GrpcService::AddUnary(std::string_view name, const ProtoMessage& request,
                           const ProtoMessage& response, Run run) {
  Add(name, std::make_unique<UnaryMethod>(request, response, std::move(run)));
}

}  // namespace sluice::front
