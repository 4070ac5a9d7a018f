// SPDX-License-Identifier: Apache-2.0
#include "listener/listener.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>
#include <future>
#include <optional>
#include <utility>

#include "env/sleep.h"
#include "env/thread_name.h"
#include "net/thread_signals.h"

namespace sluice::listener {
namespace {

// With TCP keepalive, the kernel detects within about two minutes that a peer has disappeared, even
// while nothing is sent.
void KeepAlive(int fd) {
  const int on = 1;
  const int idle_seconds = 60;
  const int interval_seconds = 15;
  const int probes = 4;
  ::setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof on);
  ::setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &idle_seconds, sizeof idle_seconds);
  ::setsockopt(fd, IPPROTO_TCP, TCP_KEEPINTVL, &interval_seconds, sizeof interval_seconds);
  ::setsockopt(fd, IPPROTO_TCP, TCP_KEEPCNT, &probes, sizeof probes);
}

// Nothing when the peer has already gone.
std::optional<net::SocketAddress> PeerAddress(int fd) {
  sockaddr_storage storage{};
  socklen_t length = sizeof storage;
  auto* const peer = reinterpret_cast<sockaddr*>(&storage);
  if (::getpeername(fd, peer, &length) != 0) return std::nullopt;
  return net::SocketAddress(peer, length);
}

}  // namespace

StatusOr<std::unique_ptr<Listener>> Listener::Start(std::vector<ListenSocket> sockets,
                                                    const ListenerOptions& options,
                                                    ConnectionSink* sink) {
  if (options.connections_max < 1 || options.pending_max < 1) {
    return InvalidArgument("listener: connections_max {} and pending_max {} must be at least 1",
                           options.connections_max, options.pending_max);
  }
  SLUICE_ASSIGN_OR_RETURN(std::unique_ptr<net::EventLoop> loop, net::EventLoop::Make());
  std::unique_ptr<Listener> listener(new Listener(std::move(loop), options, sink));
  for (ListenSocket& socket : sockets) {
    SLUICE_RETURN_IF_ERROR(listener->Add(std::move(socket)));
  }
  listener->thread_ = std::thread([all = listener.get()] { all->Run(); });
  return listener;
}

Listener::Listener(std::unique_ptr<net::EventLoop> loop, const ListenerOptions& options,
                   ConnectionSink* sink)
    : loop_(std::move(loop)),
      places_(std::make_shared<ConnectionPlaces>(options.connections_max,
                                                 [this] { loop_->Post([this] { Update(); }); })),
      pending_(loop_.get(),
               {static_cast<std::size_t>(options.pending_max), options.pending_deadline}, sink) {}

Status Listener::Add(ListenSocket socket) {
  const PendingConnections::Rules rules{socket.is_cleartext_allowed, socket.is_tls_allowed};
  acceptors_.push_back(std::make_unique<net::Acceptor>(
      loop_.get(), std::move(socket.fd),
      [this, rules, is_loopback = socket.is_loopback](net::UniqueFd fd) {
        Take(std::move(fd), rules, is_loopback);
      },
      &out_of_descriptors_));
  if (acceptors_.back()->Start()) return absl::OkStatus();
  return Unavailable("listener: the system gives no more descriptors");
}

void Listener::Run() {
  net::BlockSignalsInThisThread();
  env::NameThisThread("listener");
  loop_->Run();
}

void Listener::Take(net::UniqueFd fd, const PendingConnections::Rules& rules, bool is_loopback) {
  ++accepted_;
  const std::optional<net::SocketAddress> peer = PeerAddress(fd.get());
  if (!peer) return;
  KeepAlive(fd.get());
  AcceptedConnection connection;
  connection.fd = std::move(fd);
  connection.is_loopback_listener = is_loopback;
  connection.peer = *peer;
  connection.place = ConnectionPlace(places_);
  pending_.Add(std::move(connection), rules);
  if (places_->WaitIfFull()) pending_.EvictExcess();
  Update();
}

void Listener::Update() {
  const bool is_full = places_->WaitIfFull();
  for (const auto& acceptor : acceptors_) acceptor->SetPaused(is_full);
}

void Listener::Stop(Duration linger) {
  if (!thread_.joinable()) return;
  if (linger > absl::ZeroDuration()) {
    std::promise<void> closed;
    loop_->Post([this, &closed] {
      for (const auto& acceptor : acceptors_) acceptor->AcceptLast();
      acceptors_.clear();
      closed.set_value();
    });
    closed.get_future().wait();
    env::PollUntil(linger, [this] { return pending_.counters().pending == 0; });
  }
  places_->EndWaiting();
  loop_->Stop();
  thread_.join();
  acceptors_.clear();
  pending_.Clear();
}

ListenerStats Listener::stats() const {
  const PendingConnections::Counters& pending = pending_.counters();
  ListenerStats stats;
  stats.accepted = accepted_;
  stats.refused = pending.refused;
  stats.pending_expired = pending.expired;
  stats.pending_evicted = pending.evicted;
  stats.pending_hung_up = pending.hung_up;
  stats.out_of_descriptors = out_of_descriptors_;
  stats.wakeups = loop_->rounds();
  stats.open = places_->taken();
  stats.pending = pending.pending;
  return stats;
}

}  // namespace sluice::listener
