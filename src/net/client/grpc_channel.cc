// SPDX-License-Identifier: Apache-2.0
#include "net/client/grpc_channel.h"

#include <fmt/format.h>

#include <algorithm>
#include <future>
#include <utility>

namespace sluice::net {
namespace {

GrpcStatus NotUnary(std::size_t messages) {
  return {absl::StatusCode::kInternal,
          fmt::format("the response to a unary call has {} messages", messages)};
}

class UnaryHandler final : public GrpcResponseHandler {
 public:
  explicit UnaryHandler(GrpcChannel::Done done) : done_(std::move(done)) {}

  void OnMessage(std::string_view message) override {
    ++messages_;
    response_ = message;
  }
  void OnEnd(const GrpcStatus& status) override {
    const bool is_ok = status.code == absl::StatusCode::kOk;
    if (is_ok && messages_ != 1) return done_(NotUnary(messages_), {});
    done_(status, is_ok ? std::string_view(response_) : std::string_view());
  }

 private:
  GrpcChannel::Done done_;
  std::string response_;
  std::size_t messages_ = 0;
};

// Does not copy the response.
class StatusHandler final : public GrpcResponseHandler {
 public:
  explicit StatusHandler(GrpcChannel::StatusDone done) : done_(std::move(done)) {}

  void OnMessage(std::string_view /*message*/) override { ++messages_; }
  void OnEnd(const GrpcStatus& status) override {
    const bool is_unary = messages_ == 1 || status.code != absl::StatusCode::kOk;
    done_(is_unary ? status : NotUnary(messages_));
  }

 private:
  GrpcChannel::StatusDone done_;
  std::size_t messages_ = 0;
};

// The service URL for credentials, as in gRPC: without the default port and the method.
std::string ServiceUrl(std::string_view authority, std::string_view path) {
  constexpr std::string_view kPortDefault = ":443";
  if (authority.ends_with(kPortDefault)) authority.remove_suffix(kPortDefault.size());
  return fmt::format("https://{}{}", authority, path.substr(0, path.rfind('/')));
}

}  // namespace

GrpcChannel::GrpcChannel(std::shared_ptr<LoopThread> thread, GrpcChannelOptions options)
    : thread_(std::move(thread)),
      loop_(thread_->loop()),
      options_(std::move(options)),
      target_(HostPort::Parse(options_.target)),
      common_{loop_,
              this,
              options_.secure != nullptr ? "https" : "http",
              options_.target,
              options_.user_agent,
              options_.message_bytes_max,
              options_.credentials != nullptr},
      waiting_share_(thread_->budget()),
      backoff_(options_.backoff) {}

GrpcChannel::~GrpcChannel() {
  SLUICE_CHECK(!loop_->IsOwnThread(), "a channel is not destroyed by its callbacks");
  std::promise<void> closed;
  loop_->Post([this, &closed] {
    Close();
    closed.set_value();
  });
  closed.get_future().wait();
}

std::shared_ptr<GrpcClientCall> GrpcChannel::Call(GrpcRequest request, Payload message, Done done) {
  return Start(std::move(request), std::move(message),
               std::make_unique<UnaryHandler>(std::move(done)));
}

std::shared_ptr<GrpcClientCall> GrpcChannel::Call(GrpcRequest request, Payload message,
                                                  StatusDone done) {
  return Start(std::move(request), std::move(message),
               std::make_unique<StatusHandler>(std::move(done)));
}

std::shared_ptr<GrpcClientCall> GrpcChannel::Open(GrpcRequest request,
                                                  std::unique_ptr<GrpcResponseHandler> handler) {
  return Start(std::move(request), {}, std::move(handler));
}

std::shared_ptr<GrpcClientCall> GrpcChannel::Start(GrpcRequest request, Payload only_message,
                                                   std::unique_ptr<GrpcResponseHandler> handler) {
  auto call = std::make_shared<GrpcClientCall>(&common_, std::move(request), std::move(handler));
  call->Start(std::move(only_message));
  return call;
}

// --- Calls ---

Status GrpcChannel::OnBegin(GrpcClientCall* call) {
  calls_.emplace(call, kNotWaiting);
  if (!target_.ok()) return target_.status();
  if (calls_.size() > options_.calls_max) {
    return ResourceExhausted("{} calls to {} are already in flight", options_.calls_max,
                             options_.target);
  }
  if (thread_->budget()->IsTight()) {
    return ResourceExhausted("the client has insufficient memory for more calls to {}",
                             options_.target);
  }
  return {};
}

void GrpcChannel::FindToken(GrpcClientCall* call) {
  if (options_.credentials == nullptr) return FindConnection(call);
  options_.credentials->Get(ServiceUrl(options_.target, call->request().header->path()),
                            [call = call->shared_from_this()](StatusOr<std::string> token) {
                              call->SetToken(std::move(token));
                            });
}

bool GrpcChannel::ReplaceToken(std::string_view authorization) {
  return options_.credentials->Replace(authorization);
}

void GrpcChannel::FindConnection(GrpcClientCall* call) {
  if (waiting_.empty()) {
    if (GrpcConnection* const connection = LeastLoaded(); connection != nullptr) {
      return call->Open(connection->Use(), connection->reason());
    }
  }
  Wait(call);
}

void GrpcChannel::Wait(GrpcClientCall* call) {
  calls_.at(call) = ++last_key_;
  waiting_.emplace(last_key_, Waiting{call, call->request_bytes()});
  waiting_share_.Set(waiting_share_.bytes() + call->request_bytes());
  ScheduleRun();
}

void GrpcChannel::StopWaiting(std::uint64_t* key) {
  const auto found = waiting_.find(std::exchange(*key, kNotWaiting));
  waiting_share_.Set(waiting_share_.bytes() - found->second.request_bytes);
  waiting_.erase(found);
}

void GrpcChannel::OnEnd(GrpcClientCall* call) {
  const auto found = calls_.find(call);
  if (found->second != kNotWaiting) StopWaiting(&found->second);
  calls_.erase(found);
}

// --- Connections ---

void GrpcChannel::ScheduleRun() {
  if (!std::exchange(is_run_scheduled_, true)) loop_->RunAtEnd(this);
}

void GrpcChannel::OnCapacity() {
  if (!waiting_.empty()) ScheduleRun();
}

void GrpcChannel::Run() {
  is_run_scheduled_ = false;
  while (!waiting_.empty()) {
    GrpcConnection* const connection = LeastLoaded();
    if (connection == nullptr) return Connect();
    GrpcClientCall* const call = waiting_.begin()->second.call;
    StopWaiting(&calls_.at(call));
    call->Open(connection->Use(), connection->reason());
  }
}

GrpcConnection* GrpcChannel::LeastLoaded() {
  GrpcConnection* best = nullptr;
  for (const auto& connection : connections_) {
    if (!connection->HasCapacity()) continue;
    if (best == nullptr || connection->calls() < best->calls()) best = connection.get();
  }
  return best;
}

void GrpcChannel::Connect() {
  const auto is_usable = [](const auto& connection) { return !connection->is_closing(); };
  const auto is_connecting = [](const auto& connection) { return !connection->is_ready(); };
  const auto usable = std::count_if(connections_.begin(), connections_.end(), is_usable);
  if (std::any_of(connections_.begin(), connections_.end(), is_connecting)) return;
  if (static_cast<std::size_t>(usable) >= options_.connections_max) return;
  if (loop_->now() < connect_after_) {
    if (usable == 0) return Fail(last_error_);
    return loop_->timers().Set(this, connect_after_);
  }
  GrpcConnection::Owner* const owner = this;
  const bool is_secure = options_.secure != nullptr && !std::exchange(is_next_plain_, false);
  connections_.push_back(std::make_unique<GrpcConnection>(loop_, thread_->budget(), &options_,
                                                          *target_, is_secure, owner));
}

void GrpcChannel::OnEnd(GrpcConnection* connection, const Status& cause) {
  const auto found =
      std::find_if(connections_.begin(), connections_.end(),
                   [connection](const auto& each) { return each.get() == connection; });
  const std::unique_ptr<GrpcConnection> ended = std::move(*found);
  connections_.erase(found);
  if (ended->is_used()) {
    backoff_.Reset();
  } else if (ended->lacks_tls() && options_.may_fall_back_to_plain_text) {
    is_next_plain_ = true;
  } else {
    last_error_ = cause;
    connect_after_ = env::After(loop_->now(), backoff_.Next(random_));
  }
  if (!waiting_.empty()) ScheduleRun();
}

void GrpcChannel::Fail(const Status& cause) {
  while (!waiting_.empty()) {
    waiting_.begin()->second.call->End({cause.code(), std::string(Message(cause))});
  }
}

void GrpcChannel::Close() {
  while (!calls_.empty()) {
    calls_.begin()->first->End({absl::StatusCode::kUnavailable, "the channel was closed"});
  }
  connections_.clear();
  loop_->timers().Clear(this);
  loop_->Unschedule(this);
}

}  // namespace sluice::net
