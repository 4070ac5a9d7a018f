// SPDX-License-Identifier: Apache-2.0
#include "net/client/grpc_connection.h"

#include <fmt/format.h>

#include <utility>

namespace sluice::net {
namespace {

// gRPC servers close connections with more pings than this between two messages.
constexpr int kPingsMax = 2;
// Smaller connections are not closed when the budget is exceeded.
constexpr std::size_t kSmallConnectionBytes = std::size_t{1} << 20;

// This class has its own timers: they include the DNS lookup, and ping only during calls.
KeepAlive NoKeepAlive() { return {.handshake_max = absl::InfiniteDuration()}; }

}  // namespace

GrpcConnection::GrpcConnection(EventLoop* loop, MemoryBudget* budget,
                               const GrpcChannelOptions* options, const HostPort& to,
                               bool is_secure, Owner* owner)
    : loop_(loop),
      budget_(budget),
      options_(options),
      to_(to.ToString()),
      host_(to.host),
      is_secure_(is_secure),
      owner_(owner),
      connect_deadline_(env::After(loop->now(), options->connect_timeout)),
      connector_(loop, options->host, to, connect_deadline_) {
  connector_.Start([this](StatusOr<UniqueFd> socket) { OnSocket(std::move(socket)); });
}

GrpcConnection::~GrpcConnection() { loop_->timers().Clear(this); }

void GrpcConnection::OnSocket(StatusOr<UniqueFd> socket) {
  if (!socket.ok()) return End(std::string(Message(socket.status())));
  StatusOr<std::unique_ptr<ByteStream>> stream =
      is_secure_ ? options_->secure(*std::move(socket), host_)
                 : std::make_unique<SocketStream>(*std::move(socket));
  if (!stream.ok()) return End(std::string(Message(stream.status())));
  Connection::Owner* const owner = this;
  connection_ =
      std::make_unique<Connection>(loop_, budget_, *std::move(stream), NoKeepAlive(), owner);
  if (!connection_->Start()) return End("cannot add a file descriptor to epoll");
  loop_->timers().Set(this, connect_deadline_);
}

std::unique_ptr<Session> GrpcConnection::MakeSession(Connection* /*connection*/) {
  Http2ClientSession::Owner* const owner = this;
  auto session = std::make_unique<Http2ClientSession>(options_->http2, owner);
  session_ = session.get();
  return session;
}

Http2ClientSession* GrpcConnection::Use() {
  is_used_ = true;
  pings_ = 0;
  return session_;
}

void GrpcConnection::OnCapacity() {
  if (session_->is_ready() && !std::exchange(was_ready_, true) && !is_over_budget_) {
    loop_->timers().Set(this, env::After(loop_->now(), options_->connect_timeout));
  }
  if (session_->IsEstablished() && !std::exchange(was_established_, true) && !is_over_budget_) {
    loop_->timers().Set(this, env::After(loop_->now(), options_->ping_after));
  }
  owner_->OnCapacity();
}

void GrpcConnection::OnPingAck() {
  if (is_over_budget_ || !std::exchange(is_ping_pending_, false)) return;
  session_->TakeReadActivity();  // restarts the inactivity period
  loop_->timers().Set(this, env::After(loop_->now(), options_->ping_after));
}

void GrpcConnection::OnEnd(Connection* connection) {
  if (session_ == nullptr) {
    lacks_tls_ = connection->stream().is_handshake_ignored();
    return End(fmt::format("no connection to {}: {}", to_, Message(connection->error())));
  }
  if (!session_->closing_reason().empty()) {
    return End(fmt::format("{} closed the connection: {}", to_, session_->closing_reason()));
  }
  const Status& error = connection->error();
  if (!session_->is_ready()) {
    // With TLS 1.3, this is where a refused client certificate shows.
    if (is_secure_ && !error.ok())
      return End(fmt::format("no connection to {}: {}", to_, Message(error)));
    return End(
        fmt::format("{} does not speak HTTP/2: it expects TLS, or it is not a Sluice server or "
                    "another gRPC service",
                    to_));
  }
  End(fmt::format("the connection to {} was lost{}{}", to_, error.ok() ? "" : ": ",
                  Message(error)));
}

void GrpcConnection::OnMemoryExceeded() {
  if (connection_->held_bytes() < kSmallConnectionBytes || std::exchange(is_over_budget_, true))
    return;
  loop_->timers().Set(this, loop_->now());
}

void GrpcConnection::OnTimer() {
  if (is_over_budget_)
    return End(fmt::format("the client has insufficient memory for the responses of {}", to_));
  if (!is_ready())
    return End(fmt::format("{} accepted the connection, but did not respond in time", to_));
  if (!was_established_) return End(fmt::format("{} did not acknowledge the HTTP/2 settings", to_));
  if (session_->TakeMessageSent()) pings_ = 0;
  Duration next = options_->ping_after;
  if (session_->TakeReadActivity()) {
    is_ping_pending_ = false;
  } else if (is_ping_pending_) {
    return End(fmt::format("{} did not respond to a keepalive ping", to_));
  } else if (calls() > 0 && pings_ < kPingsMax) {
    ++pings_;
    is_ping_pending_ = true;
    session_->Ping();
    next = options_->ping_timeout;
  }
  loop_->timers().Set(this, env::After(loop_->now(), next));
}

void GrpcConnection::End(const std::string& reason) {
  reason_ = reason;
  owner_->OnEnd(this, Unavailable("{}", reason_));
}

}  // namespace sluice::net
