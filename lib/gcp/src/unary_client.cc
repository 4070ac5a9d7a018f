// SPDX-License-Identifier: Apache-2.0
#include "sluice/gcp/unary_client.h"

#include <google/protobuf/message_lite.h>

#include <chrono>
#include <future>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "net/client/grpc_channel.h"
#include "net/grpc_message.h"
#include "request_headers.h"
#include "sluice/env/monotonic_clock.h"
#include "sluice/env/mutex.h"
#include "wire.h"

namespace sluice::gcp {

// A call that is ready to be sent.
struct UnaryClient::Request {
  std::shared_ptr<Call> call;
  net::GrpcRequest head;
  net::Payload message;
  google::protobuf::MessageLite* response;  // null if it is not parsed

  void Send();
};

// What calls use until they end. Their callbacks run at the end of the loop's round: a thread that
// waits for several calls wakes up once for all that ended in it.
struct UnaryClient::State final : net::LoopTask {
  explicit State(std::shared_ptr<ChannelPool> used)
      : pool(std::move(used)), headers(&pool->quota_project()) {}

  /// On the loop's thread, as is Run.
  void OnEnd(std::shared_ptr<Call> call);
  void Run() override;

  const std::shared_ptr<ChannelPool> pool;
  std::vector<std::shared_ptr<Call>> ended;  // the loop's thread

  env::Mutex mutex;
  env::CondVar idle;
  RequestHeaders headers ABSL_GUARDED_BY(mutex);
  absl::flat_hash_set<Call*> calls ABSL_GUARDED_BY(mutex);
  bool is_closed ABSL_GUARDED_BY(mutex) = false;
  bool is_corked ABSL_GUARDED_BY(mutex) = false;
  std::vector<Request> kept ABSL_GUARDED_BY(mutex);
  env::MonotonicTime kept_since ABSL_GUARDED_BY(mutex);  // when the first of them came
};

// Shared with the caller, who may keep it longer than the client exists, and with the transport's
// call until that has ended.
class UnaryClient::Call final : public PendingCall {
 public:
  Call(State* state, std::size_t channel, Done done)
      : state_(state), channel_(channel), done_(std::move(done)) {}

  /// Lasts until the callback has run.
  [[nodiscard]] State* state() const { return state_; }
  [[nodiscard]] std::size_t channel() const { return channel_; }

  void Cancel() override {
    const env::MutexLock lock(mutex_);
    is_cancelled_ = true;
    if (sent_ != nullptr) sent_->Cancel();
  }

  /// The call was sent, and may have ended already.
  void OnSent(std::shared_ptr<net::GrpcClientCall> sent) {
    const env::MutexLock lock(mutex_);
    if (is_over_) return;
    sent_ = std::move(sent);
    if (is_cancelled_) sent_->Cancel();
  }

  void SetOutcome(const net::GrpcStatus& status) {
    outcome_ = ToStatus(status);
    std::shared_ptr<net::GrpcClientCall> sent;
    const env::MutexLock lock(mutex_);
    is_over_ = true;
    sent.swap(sent_);
    // Servers of gRPC end calls that arrive during their shutdown in this way.
    if (status.code == absl::StatusCode::kCancelled && !is_cancelled_) {
      outcome_ = Unavailable("the service cancelled the call: {}", status.message);
    }
  }

  void RunCallback() {
    Done done = std::move(done_);
    done(std::move(outcome_));
  }

 private:
  State* const state_;
  const std::size_t channel_;
  Done done_;
  Status outcome_;

  env::Mutex mutex_;
  std::shared_ptr<net::GrpcClientCall> sent_ ABSL_GUARDED_BY(mutex_);
  bool is_cancelled_ ABSL_GUARDED_BY(mutex_) = false;
  bool is_over_ ABSL_GUARDED_BY(mutex_) = false;
};

void UnaryClient::Request::Send() {
  net::GrpcChannel& channel = call->state()->pool->transport(call->channel());
  const auto end = [call = call](const net::GrpcStatus& status) {
    call->SetOutcome(status);
    call->state()->OnEnd(call);
  };
  if (response == nullptr) {
    call->OnSent(channel.Call(std::move(head), std::move(message), end));
    return;
  }
  call->OnSent(channel.Call(
      std::move(head), std::move(message),
      [end, response = response](const net::GrpcStatus& status, std::string_view bytes) {
        const bool is_valid =
            status.code != absl::StatusCode::kOk ||
            response->ParseFromArray(bytes.data(), static_cast<int>(bytes.size()));
        end(is_valid ? status
                     : net::GrpcStatus{absl::StatusCode::kInternal,
                                       "the response has an unexpected format"});
      }));
}

void UnaryClient::State::OnEnd(std::shared_ptr<Call> call) {
  pool->Release(call->channel());
  if (ended.empty()) pool->loop().RunAtEnd(this);
  ended.push_back(std::move(call));
}

void UnaryClient::State::Run() {
  const std::vector<std::shared_ptr<Call>> finished = std::exchange(ended, {});
  for (const auto& call : finished) call->RunCallback();
  const env::MutexLock lock(mutex);
  for (const auto& call : finished) calls.erase(call.get());
  if (calls.empty()) idle.NotifyAll();  // Close may return, and the client be destroyed
}

UnaryClient::UnaryClient(std::shared_ptr<ChannelPool> pool)
    : state_(std::make_unique<State>(std::move(pool))) {}

UnaryClient::~UnaryClient() { Close(absl::ZeroDuration()); }

std::shared_ptr<PendingCall> UnaryClient::Send(const Method& method, std::string_view resource,
                                               const google::protobuf::MessageLite& request,
                                               Duration timeout, Done done) {
  net::Payload payload = net::ToGrpcPayload(request);
  return Start(method, resource, &payload, timeout, nullptr, std::move(done));
}

std::shared_ptr<PendingCall> UnaryClient::Send(const Method& method, std::string_view resource,
                                               std::span<const std::string_view> request,
                                               Duration timeout, Done done) {
  net::Payload payload = net::ToGrpcPayload(request);
  return Start(method, resource, &payload, timeout, nullptr, std::move(done));
}

std::shared_ptr<PendingCall> UnaryClient::Ask(const Method& method, std::string_view resource,
                                              const google::protobuf::MessageLite& request,
                                              Duration timeout,
                                              google::protobuf::MessageLite* response, Done done) {
  net::Payload payload = net::ToGrpcPayload(request);
  return Start(method, resource, &payload, timeout, response, std::move(done));
}

Status UnaryClient::AskAndWait(const Method& method, std::string_view resource,
                               const google::protobuf::MessageLite& request, Duration timeout,
                               google::protobuf::MessageLite* response) {
  // Shared, since this thread may continue before set_value has returned.
  const auto ended = std::make_shared<std::promise<Status>>();
  Ask(method, resource, request, timeout, response,
      [ended](Status status) { ended->set_value(std::move(status)); });
  return ended->get_future().get();
}

std::shared_ptr<PendingCall> UnaryClient::Start(const Method& method, std::string_view resource,
                                                net::Payload* request, Duration timeout,
                                                google::protobuf::MessageLite* response,
                                                Done done) {
  State& state = *state_;
  const auto call = std::make_shared<Call>(&state, state.pool->Acquire(), std::move(done));
  std::shared_ptr<const net::GrpcRequestHeader> header;
  {
    const env::MutexLock lock(state.mutex);
    if (!state.is_closed) {
      state.calls.insert(call.get());
      header = state.headers.Of(method, resource);
      if (state.is_corked) {
        if (state.kept.empty()) state.kept_since = std::chrono::steady_clock::now();
        state.kept.push_back({call, {header, timeout}, std::move(*request), response});
        return call;
      }
    }
  }
  if (header != nullptr) {
    Request{call, {header, timeout}, std::move(*request), response}.Send();
    return call;
  }
  state.pool->Release(call->channel());
  call->SetOutcome(
      {absl::StatusCode::kUnavailable, fmt::format("the client of {} is closed", resource)});
  call->RunCallback();
  return call;
}

void UnaryClient::Cork() {
  const env::MutexLock lock(state_->mutex);
  state_->is_corked = !state_->is_closed;
}

void UnaryClient::Uncork() {
  std::vector<Request> kept;
  env::MonotonicTime since;
  {
    const env::MutexLock lock(state_->mutex);
    state_->is_corked = false;
    kept.swap(state_->kept);
    since = state_->kept_since;
  }
  if (kept.empty()) return;
  // One round of the loop sends them.
  state_->pool->loop().Post([kept = std::move(kept), since]() mutable {
    const Duration waited = absl::FromChrono(std::chrono::steady_clock::now() - since);
    for (Request& request : kept) {
      request.head.timeout -= waited;
      request.Send();
    }
  });
}

std::size_t UnaryClient::Close(Duration limit) {
  {
    const env::MutexLock lock(state_->mutex);
    state_->is_closed = true;
  }
  Uncork();  // from now on it cannot be corked
  State& state = *state_;
  const env::MutexLock lock(state.mutex);
  const auto is_idle = [&state]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(state.mutex) {
    return state.calls.empty();
  };
  if (state.idle.WaitFor(state.mutex, limit, is_idle)) return 0;
  const std::size_t left = state.calls.size();
  for (Call* call : state.calls) call->Cancel();
  state.idle.Wait(state.mutex, is_idle);
  return left;
}

}  // namespace sluice::gcp
