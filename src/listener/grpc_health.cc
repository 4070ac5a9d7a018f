// SPDX-License-Identifier: Apache-2.0
#include "listener/grpc_health.h"

#include <fmt/format.h>
#include <grpc/health/v1/health.pb.h>

#include <set>
#include <string_view>

#include "net/grpc_call.h"
#include "net/grpc_function.h"
#include "sluice/env/mutex.h"

namespace sluice::listener {
namespace {

namespace health = grpc::health::v1;
using HealthResponse = health::HealthCheckResponse;
using net::GrpcStatus;
using net::kSmallRequestBytesMax;

// Of a name that is not known, in an error.
constexpr std::size_t kNameBytesShown = 100;

GrpcStatus UnknownService(std::string_view name) {
  return {absl::StatusCode::kNotFound,
          fmt::format("there is no service \"{}\"", name.substr(0, kNameBytesShown))};
}

}  // namespace

class GrpcHealth::State {
 public:
  [[nodiscard]] HealthResponse::ServingStatus Status() {
    const env::MutexLock lock(mutex_);
    return is_serving_ ? HealthResponse::SERVING : HealthResponse::NOT_SERVING;
  }
  [[nodiscard]] bool IsEnding() {
    const env::MutexLock lock(mutex_);
    return is_ending_;
  }

  void SetServing(bool is_serving);
  void BeginEnd();
  void Add(Watch* watch) {
    const env::MutexLock lock(mutex_);
    watches_.insert(watch);
  }
  void Remove(Watch* watch) {
    const env::MutexLock lock(mutex_);
    watches_.erase(watch);
  }

 private:
  // Each removes itself before its call ends, and so before its loop goes.
  void WakeAll() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  env::Mutex mutex_;
  bool is_serving_ ABSL_GUARDED_BY(mutex_) = false;
  bool is_ending_ ABSL_GUARDED_BY(mutex_) = false;
  std::set<Watch*> watches_ ABSL_GUARDED_BY(mutex_);
};

// Sends the status when the call begins and after each change.
class GrpcHealth::Watch final : public net::GrpcHandler {
 public:
  Watch(net::GrpcCall* call, State* state) : call_(call), state_(state) {}

  /// From any thread while the watch is in the state's list.
  void Wake() {
    net::GrpcContext& context = call_->context();
    context.loop->Post([this, &context, token = token_] {
      if (context.calls.Find(token) != nullptr) Update();
    });
  }

 private:
  void OnMessage(std::string_view message) override {
    health::HealthCheckRequest request;
    GrpcStatus status = net::ParseGrpcMessage(message, &request, kSmallRequestBytesMax);
    if (has_request_) status = {absl::StatusCode::kUnimplemented, "Watch takes one request"};
    if (status.code != absl::StatusCode::kOk) return End(status);
    has_request_ = true;
    is_known_ = request.service().empty();
  }

  void OnHalfClose() override {
    if (!has_request_) return End({absl::StatusCode::kUnimplemented, "Watch takes a request"});
    token_ = call_->token();
    state_->Add(this);
    Update();
  }

  void OnCancel() override {
    state_->Remove(this);
    delete this;
  }

  void Update() {
    // Before the status: a stopping server sets the status first.
    const bool is_ending = state_->IsEnding();
    const HealthResponse::ServingStatus status =
        is_known_ ? state_->Status() : HealthResponse::SERVICE_UNKNOWN;
    if (status != last_sent_) {
      last_sent_ = status;
      HealthResponse response;
      response.set_status(status);
      call_->Send(net::ToGrpcPayload(response));
    }
    if (is_ending) End({absl::StatusCode::kUnavailable, "the server is stopping"});
  }

  void End(const GrpcStatus& status) {
    state_->Remove(this);
    call_->Finish(status);
    delete this;
  }

  net::GrpcCall* const call_;
  State* const state_;
  net::Token token_;
  bool has_request_ = false;
  bool is_known_ = false;
  HealthResponse::ServingStatus last_sent_ = HealthResponse::UNKNOWN;  // which is never sent
};

class GrpcHealth::WatchMethod final : public net::GrpcMethod {
 public:
  explicit WatchMethod(State* state) : state_(state) {}
  net::GrpcHandler* Begin(net::GrpcCall* call) override { return new Watch(call, state_); }
  void BeginDrain() override { state_->BeginEnd(); }

 private:
  State* const state_;
};

void GrpcHealth::State::SetServing(bool is_serving) {
  const env::MutexLock lock(mutex_);
  is_serving_ = is_serving;
  WakeAll();
}

void GrpcHealth::State::BeginEnd() {
  const env::MutexLock lock(mutex_);
  is_ending_ = true;
  WakeAll();
}

void GrpcHealth::State::WakeAll() {
  for (Watch* watch : watches_) watch->Wake();
}

GrpcHealth::GrpcHealth() : state_(std::make_unique<State>()) {}
GrpcHealth::~GrpcHealth() = default;

void GrpcHealth::AddTo(net::GrpcMethods* methods) {
  State* const state = state_.get();
  using Check = net::GrpcFunction<health::HealthCheckRequest, HealthResponse>;
  const auto check = [state](const auto& request, HealthResponse* response) -> GrpcStatus {
    if (!request.service().empty()) return UnknownService(request.service());
    response->set_status(state->Status());
    return {};
  };
  methods->Add("/grpc.health.v1.Health/Check",
               std::make_unique<Check>(check, kSmallRequestBytesMax));
  using List = net::GrpcFunction<health::HealthListRequest, health::HealthListResponse>;
  const auto list = [state](const auto& /*request*/, auto* response) -> GrpcStatus {
    (*response->mutable_statuses())[""].set_status(state->Status());
    return {};
  };
  methods->Add("/grpc.health.v1.Health/List", std::make_unique<List>(list, kSmallRequestBytesMax));
  methods->Add("/grpc.health.v1.Health/Watch", std::make_unique<WatchMethod>(state));
}

void GrpcHealth::SetServing(bool is_serving) { state_->SetServing(is_serving); }

}  // namespace sluice::listener
