// SPDX-License-Identifier: Apache-2.0
#include "front/cluster/forwarded_call.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "front/access/refusals.h"
#include "front/errors_grpc.h"
#include "net/grpc_call.h"
#include "net/long_details.h"
#include "sluice/env/mutex.h"

namespace sluice::front::cluster {
namespace {

/// After so many bytes in one direction, reading rests until the other side has taken them.
constexpr std::size_t kBurstBytes = net::Http2Stream::kQueueHighBytes;
/// What a forwarded call holds beside its messages.
constexpr std::size_t kForwardedCallBytes = 4096;

/// False for the fields of one hop. Host and origin are checked by the node that the client calls.
bool IsForOwner(std::string_view name) {
  constexpr std::array<std::string_view, 7> kOfHop = {
      "content-length", "content-type", "host", "origin", "te", "user-agent", kProofHeader};
  return !name.starts_with(':') && !name.starts_with("grpc-") &&
         std::ranges::find(kOfHop, name) == kOfHop.end();
}

// Lives until the call to the owner has ended, which is the last thing that is posted for it.
class ForwardedCall final : public net::GrpcHandler {
 public:
  ForwardedCall(net::GrpcCall* call, FindRoute find, bool is_unary)
      : context_(call->context()),
        call_(call),
        path_(call->request_headers().Find(":path")),
        find_(std::move(find)),
        is_unary_(is_unary),
        wait_{.deadline = call->deadline()} {
    const net::HeaderBlock& headers = call->request_headers();
    for (std::size_t i = 0; i < headers.size(); ++i) {
      if (!IsForOwner(headers.name(i))) continue;
      metadata_.push_back({std::string(headers.name(i)), std::string(headers.value(i))});
    }
    context_.BeginWork();
    call_->HoldRequest(kForwardedCallBytes);
  }

  void AwaitRoute() {
    find_(wait_, [this](const RouteOr& route) {
      // Only an immediate result arrives on this thread.
      if (route.ok() && context_.loop->IsOwnThread()) return Open(**route);
      context_.loop->Post([this, route] {
        if (call_ == nullptr || !route.ok()) return End(ToGrpcStatus(route.status()));
        Open(**route);
        call_->ResumeReading();
      });
    });
    if (upstream_ == nullptr) call_->PauseReading();
  }

 private:
  // Hears the owner on the thread of the link's loop.
  class Responses final : public net::GrpcResponseHandler {
   public:
    Responses(ForwardedCall* forwarded, bool is_unary)
        : forwarded_(forwarded), is_unary_(is_unary) {}

    void OnHeader() override {
      if (is_unary_) return;
      Post([](ForwardedCall& to) {
        to.ForgetRequest();
        to.call_->SendInitialHeaders();
      });
    }
    void OnMessage(std::string_view message) override {
      if (message.starts_with(net::kLongDetailsMarker)) {
        long_details_ = message.substr(net::kLongDetailsMarker.size());
        return;
      }
      net::Payload payload = net::ToGrpcPayload(message);
      if (is_unary_) {
        response_ = std::move(payload);
        return;
      }
      burst_bytes_ += payload.size;
      Post([payload = std::move(payload)](ForwardedCall& to) { to.call_->Send(payload); });
      if (burst_bytes_ < kBurstBytes) return;
      burst_bytes_ = 0;
      const env::MutexLock lock(forwarded_->opening_);
      forwarded_->upstream_->Pause();
      Post([](ForwardedCall& to) {
        if (to.call_->queued_bytes() < kBurstBytes) to.OnDrained();
      });
    }
    void OnDrained() override {
      Post([](ForwardedCall& to) { to.ReadOn(); });
    }
    void OnEnd(const net::GrpcStatus& status) override {
      net::GrpcStatus whole = status;
      if (!long_details_.empty()) whole.details = std::move(long_details_);
      forwarded_->context_.loop->Post(
          [to = forwarded_, response = std::move(response_), whole = std::move(whole)] {
            if (to->call_ != nullptr && response.size > 0) to->call_->Send(response);
            to->OnUpstreamEnd(whole);
          });
    }

   private:
    /// Runs `step` on the thread of the client's call, unless that is over by then.
    template <typename Step>
    void Post(Step step) {
      forwarded_->context_.loop->Post([to = forwarded_, step = std::move(step)] {
        if (to->call_ != nullptr) step(*to);
      });
    }

    ForwardedCall* const forwarded_;
    const bool is_unary_;
    net::Payload response_;  // of a unary call
    std::string long_details_;
    std::size_t burst_bytes_ = 0;
  };

  ~ForwardedCall() = default;

  void OnMessage(std::string_view message) override {
    net::Payload payload = net::ToGrpcPayload(message);
    burst_bytes_ += payload.size;
    if (may_repeat_) {
      request_bytes_ += payload.size;
      request_.push_back(payload);
      if (request_.size() > 1 && request_bytes_ > kBurstBytes) ForgetRequest();
    }
    upstream_->Send(std::move(payload));
    AccountForRequest();
    if (burst_bytes_ < kBurstBytes) return;
    call_->PauseReading();
    upstream_->AwaitDrained();
  }
  void OnHalfClose() override {
    is_half_closed_ = true;
    upstream_->HalfClose();
  }
  void OnDrained() override {
    if (upstream_ != nullptr) upstream_->Resume();
  }
  void OnCancel() override {
    call_ = nullptr;
    request_.clear();
    if (upstream_ != nullptr) upstream_->Cancel();
  }

  void ReadOn() {
    burst_bytes_ = 0;
    AccountForRequest();
    call_->ResumeReading();
  }

  void AccountForRequest() {
    call_->HoldRequest(kForwardedCallBytes + std::max(burst_bytes_, request_bytes_));
  }

  void ForgetRequest() {
    may_repeat_ = false;
    request_.clear();
    request_bytes_ = 0;
    AccountForRequest();
  }

  void Open(Route& route) {
    peer_ = route.counterpart.name;
    on_unavailable_ = route.counterpart.on_unavailable;
    const env::MutexLock lock(opening_);
    upstream_ = route.channel.Open(route.Request(path_, call_->peer(), wait_.TimeLeft(), metadata_),
                                   std::make_unique<Responses>(this, is_unary_));
    for (const net::Payload& message : request_) upstream_->Send(message);
    if (is_half_closed_) upstream_->HalfClose();
  }

  void OnUpstreamEnd(const net::GrpcStatus& status) {
    if (status.code == absl::StatusCode::kUnavailable) on_unavailable_();
    if (call_ == nullptr || !status.is_unsent || !may_repeat_) return End(status);
    upstream_ = nullptr;
    wait_.failure = Unavailable("{} is unreachable: {}", peer_, status.message);
    AwaitRoute();
  }

  void End(const net::GrpcStatus& status) {
    if (call_ != nullptr) {
      if (status.code == absl::StatusCode::kUnauthenticated) {
        call_->AddTrailer(kAuthenticateHeader, std::string(kAuthenticateBearer));
      }
      call_->Finish(status);
    }
    context_.EndWork();
    delete this;
  }

  net::GrpcContext& context_;
  net::GrpcCall* call_;  // of the client; null when it is over
  const std::string path_;
  const FindRoute find_;
  const bool is_unary_;
  RouteWait wait_;
  std::vector<net::HttpHeader> metadata_;
  std::vector<net::Payload> request_;  // the messages so far, while the call may be retried
  std::size_t request_bytes_ = 0;
  bool may_repeat_ = true;
  bool is_half_closed_ = false;
  std::string peer_;
  env::Mutex opening_;  // the owner may respond before `upstream_` is set
  std::shared_ptr<net::GrpcClientCall> upstream_;  // null while reading is paused for a route
  std::function<void()> on_unavailable_;
  std::size_t burst_bytes_ = 0;
};

}  // namespace

net::GrpcHandler* ForwardCall(net::GrpcCall* call, FindRoute find, bool is_unary) {
  auto* const forwarded = new ForwardedCall(call, std::move(find), is_unary);
  forwarded->AwaitRoute();
  return forwarded;
}

}  // namespace sluice::front::cluster
