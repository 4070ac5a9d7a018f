// SPDX-License-Identifier: Apache-2.0
#include "sluice/workqueue/receiver.h"

#include <algorithm>
#include <atomic>
#include <limits>
#include <utility>

#include "../context.h"
#include "env/thread_pool.h"
#include "service/key_coalescer.h"
#include "service/outcome_wire.h"
#include "service/service_server.h"
#include "service/unary_method.h"
#include "sluice/workqueue/key_metadata.h"

namespace sluice::workqueue {
namespace {

using absl::StatusCode;
using ProcessMethod = UnaryMethod<wire::ProcessRequest, wire::ProcessResponse>;
using KeyStateMethod = UnaryMethod<wire::GetKeyStateRequest, wire::KeyState>;

constexpr Duration kHintDelay = absl::Seconds(1);

/// The code tells the client what to do: change the request, retry it, or neither.
StatusCode CodeFor(const Status& status) {
  switch (status.code()) {
    case StatusCode::kOk:
    case StatusCode::kInvalidArgument:
    case StatusCode::kNotFound:
    case StatusCode::kResourceExhausted:
      return status.code();
    case StatusCode::kAborted:
    case StatusCode::kDeadlineExceeded:
    case StatusCode::kUnavailable:
      return StatusCode::kUnavailable;
    default:
      return StatusCode::kInternal;
  }
}

net::GrpcStatus ToGrpcStatus(std::string_view operation, const Status& status) {
  if (status.ok()) return {};
  return {CodeFor(status), fmt::format("{} = {}", operation, Message(status))};
}

wire::KeyState ToWire(const std::string& key, const KeyInfo& info) {
  const Metadata& metadata = info.object.metadata;
  wire::KeyState state;
  state.set_key(key);
  state.set_priority(PriorityOf(metadata));
  constexpr std::int64_t kMax = std::numeric_limits<std::int32_t>::max();
  state.set_attempts(
      static_cast<std::int32_t>(std::clamp<std::int64_t>(AttemptsOf(metadata), 0, kMax)));
  state.set_not_before_time(absl::ToUnixSeconds(NotBeforeOf(metadata)));
  if (info.state == KeyState::kInProgress) {
    state.set_status(wire::KeyState::IN_PROGRESS);
    return state;
  }
  state.set_status(info.state == KeyState::kQueued ? wire::KeyState::QUEUED
                                                   : wire::KeyState::DEAD_LETTER);
  state.set_queued_time(absl::ToUnixSeconds(info.object.created));
  return state;
}

}  // namespace

class Receiver::Service {
 public:
  Service(WorkQueue* queue, const ReceiverOptions& options)
      : queue_(*queue),
        pool_({.name = "work-receiver",
               .threads_max = options.threads,
               .leftovers = env::ThreadPool::Leftovers::kRun}),
        keys_(queue, &pool_, options.write_interval) {}
  ~Service() {
    server_.reset();
    pool_.Stop();  // its jobs use the other members
  }

  Status Start(const ReceiverOptions& options) {
    net::GrpcMethods methods;
    methods.Add(kProcessPath, std::make_unique<ProcessMethod>([this](auto* call) { Queue(call); }));
    methods.Add(kGetKeyStatePath, std::make_unique<KeyStateMethod>([this](auto* call) {
                  pool_.Post([this, call] { GetState(call); });
                }));
    SLUICE_ASSIGN_OR_RETURN(
        server_, ServiceServer::Start(options.listen, std::move(methods), options.metrics));
    return absl::OkStatus();
  }

  [[nodiscard]] ServiceServer& server() { return *server_; }

 private:
  void Queue(ProcessMethod::Call* call) {
    const wire::ProcessRequest& request = call->request();
    const EnqueueOptions options =
        ToEnqueueOptions(request.priority(), request.delay_seconds(), queue_.context().store.Now());
    const bool is_urgent = options.priority > 0;
    keys_.Enqueue(request.key(), options, [this, call, is_urgent](const Status& status) {
      if (status.ok() && is_urgent) LeaveHintsSoon();
      call->Reply(ToGrpcStatus("Queue()", status));
    });
  }

  void GetState(KeyStateMethod::Call* call) {
    const std::string& key = call->request().key();
    const StatusOr<KeyInfo> info = queue_.Get(key);
    if (!info.ok()) return call->Reply(ToGrpcStatus("Get()", info.status()));
    call->Reply({}, ToWire(key, *info));
  }

  /// The queue buffers hints, and would keep the last ones until the next urgent key.
  void LeaveHintsSoon() {
    if (is_hint_scheduled_.exchange(true)) return;
    pool_.PostAfter(kHintDelay, [this] {
      is_hint_scheduled_ = false;
      queue_.FlushHints();
    });
  }

  WorkQueue& queue_;
  env::ThreadPool pool_;
  KeyCoalescer keys_;
  std::atomic<bool> is_hint_scheduled_ = false;
  std::unique_ptr<ServiceServer> server_;
};

Receiver::Receiver(std::unique_ptr<Service> service) : service_(std::move(service)) {}
Receiver::~Receiver() = default;

StatusOr<std::unique_ptr<Receiver>> Receiver::Start(WorkQueue* queue,
                                                    const ReceiverOptions& options) {
  auto service = std::make_unique<Service>(queue, options);
  SLUICE_RETURN_IF_ERROR(service->Start(options));
  return std::unique_ptr<Receiver>(new Receiver(std::move(service)));
}

const std::string& Receiver::address() const { return service_->server().address(); }

void Receiver::Stop() {
  service_->server().BeginDrain();
  service_->server().Stop();
}

}  // namespace sluice::workqueue
