// SPDX-License-Identifier: Apache-2.0
#include "net/server.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "env/sleep.h"

namespace sluice::net {
namespace {

// The HTTP handler of a gRPC-only server.
class GrpcOnly final : public HttpHandler {
 public:
  void Handle(HttpRequest /*request*/, HttpResponder responder) override {
    responder.Send(ErrorResponse(415, "only gRPC is served here"));
  }
};

HttpHandler* GrpcOnlyHandler() {
  static GrpcOnly handler;
  return &handler;
}

}  // namespace

StatusOr<std::unique_ptr<Server>> Server::Start(const ServerOptions& options, GrpcMethods methods,
                                                HttpHandler* handler) {
  if (handler == nullptr) handler = GrpcOnlyHandler();
  std::unique_ptr<Server> server(new Server(options, std::move(methods), handler));
  std::vector<std::unique_ptr<Worker>> workers;
  for (int i = 0; i < options.threads; ++i) {
    SLUICE_ASSIGN_OR_RETURN(std::unique_ptr<EventLoop> loop, EventLoop::Make());
    workers.push_back(std::make_unique<Worker>(std::move(loop), &server->group_));
  }
  server->workers_ = std::move(workers);
  server->group_.shed_memory = [all = &server->workers_] {
    for (const auto& worker : *all) worker->RequestShedding();
  };
  for (const auto& worker : server->workers_) worker->Start();
  return server;
}

void Server::Serve(IncomingConnection incoming) {
  // Ties are broken round-robin.
  const std::size_t turn = next_worker_++;
  Worker* least_loaded = workers_[turn % workers_.size()].get();
  for (std::size_t i = 1; i < workers_.size(); ++i) {
    Worker* const other = workers_[(turn + i) % workers_.size()].get();
    if (other->connections() < least_loaded->connections()) least_loaded = other;
  }
  least_loaded->Serve(std::move(incoming));
}

void Server::DismissClients() {
  for (const auto& worker : workers_) worker->DismissClients();
}

void Server::Stop(Duration within, const std::function<void()>& after_drain, Duration ack_wait) {
  if (workers_.empty()) return;
  if (within > absl::ZeroDuration()) {
    group_.pending_drain_notices = static_cast<int>(workers_.size());
    const env::MonotonicTime acks_until = env::After(std::chrono::steady_clock::now(), ack_wait);
    for (const auto& worker : workers_) worker->BeginDrain(acks_until);
    env::MutexLock lock(group_.mutex);
    group_.all_closed.WaitFor(group_.mutex, within, [this] { return group_.connections == 0; });
    lock.Unlock();
    env::PollUntil(absl::FromChrono(acks_until - std::chrono::steady_clock::now()), [this] {
      return std::none_of(workers_.begin(), workers_.end(),
                          [](const auto& worker) { return worker->IsAwaitingDrainAcks(); });
    });
  }
  if (after_drain) after_drain();
  for (const auto& worker : workers_) worker->BeginStop();
  for (const auto& worker : workers_) worker->Join();
  workers_.clear();
}

}  // namespace sluice::net
