// SPDX-License-Identifier: Apache-2.0
#include "net/worker.h"

#include <algorithm>
#include <future>
#include <string_view>
#include <vector>

#include "env/thread_name.h"
#include "net/http1_session.h"
#include "net/http2_request.h"
#include "net/thread_signals.h"

namespace sluice::net {
namespace {

// For clients to receive the drain notice, and for their earlier calls to arrive.
constexpr Duration kDrainNoticeTimeout = absl::Seconds(1);
// A proxy reuses an HTTP/1.1 connection only briefly, but a busy proxy notices late that this time
// is over. A connection that has been idle for longer belongs to another kind of client.
constexpr Duration kLateReuseMax = absl::Seconds(3);
// For the errors of open calls and requests to reach their clients.
constexpr Duration kStopFlushTimeout = absl::Milliseconds(500);

}  // namespace

// A connection with the state that its session refers to. On HTTP/2, gRPC calls and other requests
// may share a connection.
struct Worker::Entry final : Http2Session::Factory {
  Entry(Worker* owner, IncomingConnection incoming)
      : worker(owner),
        slot(std::move(incoming.slot)),
        peer(std::move(incoming.peer)),
        is_http2(incoming.is_http2) {
    Connection::Owner* const as_owner = owner;
    connection = std::make_unique<Connection>(owner->loop_.get(), &owner->group_->budget,
                                              std::move(incoming.stream),
                                              owner->group_->options.keep_alive, as_owner);
  }

  std::unique_ptr<Http2Stream> MakeStream(const HeaderBlock& headers) override {
    if (headers.Find("content-type").starts_with("application/grpc")) {
      auto refused = Http2Request::CheckOrigin(&worker->http_, &peer, headers);
      if (refused != nullptr) return refused;
      return std::make_unique<GrpcCall>(&worker->grpc_, &peer);
    }
    return std::make_unique<Http2Request>(&worker->http_, &peer);
  }

  /// HTTP/1.1 has no drain notice. Its client confirms the drain by closing or by one more request.
  [[nodiscard]] bool IsAwaitingDrainAck() const {
    if (http1_session != nullptr) return http1_session->ExpectsLastRequest(kLateReuseMax);
    return http2_session != nullptr && http2_session->IsAwaitingDrainAck();
  }

  Worker* const worker;
  const std::shared_ptr<void> slot;  // released last
  PeerInfo peer;
  const bool is_http2;
  bool is_dismissed = false;
  std::unique_ptr<Connection> connection;
  const Http1Session* http1_session = nullptr;  // owned by `connection`
  const Http2Session* http2_session = nullptr;  // owned by `connection`
};

Worker::Worker(std::unique_ptr<EventLoop> loop, WorkerGroup* group)
    : loop_(std::move(loop)),
      group_(group),
      grpc_{loop_.get(), &group->budget, &group->methods, group->options.message_bytes_max},
      http_{loop_.get(), &group->budget, group->handler, group->options.http} {}

Worker::~Worker() { loop_->RunPosted(); }

void Worker::Start() {
  thread_ = std::thread([this] {
    BlockSignalsInThisThread();
    env::NameThisThread("net");
    loop_->Run();
  });
}

// --- Connections ---

void Worker::Serve(IncomingConnection incoming) {
  ++connection_count_;
  ++group_->connections;
  loop_->Post([this, incoming = std::move(incoming)]() mutable { Add(std::move(incoming)); });
}

void Worker::Add(IncomingConnection incoming) {
  // Connections are accepted even under memory pressure; the largest ones are closed instead.
  if (phase_ == Phase::kStopping) return CountClosed();  // closes it by going out of scope
  auto entry = std::make_unique<Entry>(this, std::move(incoming));
  Connection* const connection = entry->connection.get();
  if (!connection->Start()) return CountClosed();
  connections_.emplace(connection, std::move(entry));
}

std::unique_ptr<Session> Worker::MakeSession(Connection* connection) {
  Entry& entry = *connections_.at(connection);
  const std::string_view protocol = connection->stream().protocol();
  const bool is_http2 = protocol.empty() ? entry.is_http2 : protocol == "h2";
  entry.peer.certificate_name = connection->stream().peer_name();
  if (phase_ == Phase::kDraining && group_->options.http.lingers_in_drain) {
    loop_->Post([this, connection] {
      if (connections_.contains(connection) && connection->session() != nullptr)
        connection->session()->BeginDrain();
    });
  }
  ++(is_http2 ? group_->http2_total : group_->http1_total);
  if (!is_http2) {
    auto session = std::make_unique<Http1Session>(&http_, &entry.peer);
    entry.http1_session = session.get();
    return session;
  }
  Http2Session::Factory* const factory = &entry;
  auto session = std::make_unique<Http2Session>(group_->options.http2, &group_->budget, factory);
  entry.http2_session = session.get();
  return session;
}

void Worker::OnEnd(Connection* connection) {
  connections_.erase(connection);
  CountClosed();
  StopIfDone();
}

void Worker::CountClosed() {
  --connection_count_;
  if (--group_->connections > 0) return;
  const env::MutexLock lock(group_->mutex);
  group_->all_closed.NotifyAll();
}

// --- Memory ---

void Worker::OnMemoryExceeded() {
  loop_->EndRoundEarly();
  ScheduleShedding();
  group_->shed_memory();
}

void Worker::RequestShedding() {
  if (loop_->IsOwnThread() || is_shedding_posted_.exchange(true)) return;
  loop_->Post([this] {
    is_shedding_posted_ = false;
    ScheduleShedding();
  });
}

void Worker::ScheduleShedding() {
  if (shedding_ != Shedding::kNone) return;
  shedding_ = Shedding::kScheduled;
  loop_->RunAtEnd(this);
}

void Worker::Run() {
  if (shedding_ == Shedding::kScheduled) {
    // Run after the connections of this round, which flush their output and update their usage.
    shedding_ = Shedding::kRescheduled;
    return loop_->RunAtEnd(this);
  }
  shedding_ = Shedding::kNone;
  if (!group_->budget.IsExceeded()) return;
  const std::size_t fair_share = group_->budget.fair_share();
  std::vector<Connection*> oversized;
  for (const auto& [connection, entry] : connections_) {
    if (connection->held_bytes() > fair_share) oversized.push_back(connection);
  }
  std::sort(oversized.begin(), oversized.end(),
            [](auto* a, auto* b) { return a->held_bytes() > b->held_bytes(); });
  for (Connection* connection : oversized) {
    if (!group_->budget.IsExceeded()) return;
    group_->budget.ReportClosed(connections_.at(connection)->peer.address);
    OnEnd(connection);
  }
}

void Worker::DismissClients() {
  loop_->Post([this] {
    if (phase_ != Phase::kServing) return;
    for (const auto& [connection, entry] : connections_) {
      Session* const session = connection->session();
      if (session == nullptr) continue;
      if (std::exchange(entry->is_dismissed, true)) {
        session->Cancel();
      } else {
        session->BeginDrain();
      }
    }
  });
}

// --- Shutdown ---

void Worker::BeginDrain(env::MonotonicTime acks_until) {
  loop_->Post([this, acks_until] {
    phase_ = Phase::kDraining;
    drain_acks_until_ = acks_until;
    DrainSessions();
    // Runs in the next round, after this one has sent the notices.
    loop_->Post([this] {
      if (--group_->pending_drain_notices == 0) group_->methods.BeginDrain();
    });
  });
}

bool Worker::IsAwaitingDrainAcks() {
  std::promise<bool> promise;
  std::future<bool> result = promise.get_future();
  loop_->Post([this, promise = std::move(promise)]() mutable {
    promise.set_value(std::any_of(connections_.begin(), connections_.end(), [](const auto& each) {
      return each.second->IsAwaitingDrainAck();
    }));
  });
  return result.get();
}

// From the second call on, sessions no longer wait for their clients, except for peers that still
// have time to acknowledge the drain.
void Worker::DrainSessions() {
  const bool awaits_acks = loop_->now() < drain_acks_until_;
  for (const auto& [connection, entry] : connections_) {
    if (awaits_acks && entry->IsAwaitingDrainAck()) continue;
    if (connection->session() != nullptr) connection->session()->BeginDrain();
  }
  loop_->timers().Set(this, env::After(loop_->now(), kDrainNoticeTimeout));
}

void Worker::BeginStop() {
  loop_->Post([this] {
    phase_ = Phase::kStopping;
    CloseAll(/*with_session=*/false);
    for (const auto& [connection, entry] : connections_) connection->session()->Cancel();
    loop_->timers().Set(this, env::After(loop_->now(), kStopFlushTimeout));
    StopIfDone();
  });
}

void Worker::OnTimer() {
  // A connection that is still in its handshake has no request in flight.
  CloseAll(/*with_session=*/phase_ == Phase::kStopping);
  if (phase_ == Phase::kDraining) DrainSessions();
}

void Worker::CloseAll(bool with_session) {
  std::vector<Connection*> closed;
  for (const auto& [connection, entry] : connections_) {
    if (with_session || connection->session() == nullptr) closed.push_back(connection);
  }
  for (Connection* connection : closed) OnEnd(connection);
}

void Worker::StopIfDone() {
  if (phase_ != Phase::kStopping || !connections_.empty()) return;
  loop_->timers().Clear(this);
  grpc_.is_stopping = true;
  if (grpc_.pending_work == 0) loop_->Stop();
}

}  // namespace sluice::net
