// SPDX-License-Identifier: Apache-2.0
#include "net/client/grpc_connection.h"

#include <fmt/format.h>

#include <utility>

namespace sluice::net {
namespace {

// Servers on gRPC close connections with more pings than this between two messages.
constexpr int kPingsMax = 2;
// Connections that hold less are not closed when memory is short.
constexpr std::size_t kLightBytes = std::size_t{1} << 20;

// All deadlines are here, where the name lookup counts too and only open calls need pings.
KeepAlive NoKeepAlive() { return {.handshake_max = absl::InfiniteDuration()}; }

}  // namespace

GrpcConnection::GrpcConnection(EventLoop* loop, MemoryBudget* budget,
                               const GrpcChannelOptions* options, const HostPort& to, Owner* owner)
    : loop_(loop),
      budget_(budget),
      options_(options),
      to_(to.ToString()),
      host_(to.host),
      owner_(owner),
      connected_until_(env::After(loop->now(), options->connect_timeout)),
      connector_(loop, options->host, to, connected_until_) {
  connector_.Start([this](StatusOr<UniqueFd> socket) { OnSocket(std::move(socket)); });
}

GrpcConnection::~GrpcConnection() { loop_->timers().Clear(this); }

void GrpcConnection::OnSocket(StatusOr<UniqueFd> socket) {
  if (!socket.ok()) return End(std::string(Message(socket.status())));
  StatusOr<std::unique_ptr<ByteStream>> stream =
      options_->secure != nullptr ? options_->secure(*std::move(socket), host_)
                                  : std::make_unique<SocketStream>(*std::move(socket));
  if (!stream.ok()) return End(std::string(Message(stream.status())));
  Connection::Owner* const owner = this;
  connection_ =
      std::make_unique<Connection>(loop_, budget_, *std::move(stream), NoKeepAlive(), owner);
  if (!connection_->Start()) return End("the system cannot watch one more descriptor");
  loop_->timers().Set(this, connected_until_);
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

void GrpcConnection::OnRoom() {
  if (session_->is_ready() && !std::exchange(was_ready_, true) && !is_too_heavy_) {
    loop_->timers().Set(this, env::After(loop_->now(), options_->connect_timeout));
  }
  if (session_->HasBegun() && !std::exchange(had_begun_, true) && !is_too_heavy_) {
    loop_->timers().Set(this, env::After(loop_->now(), options_->silence_max));
  }
  owner_->OnRoom();
}

void GrpcConnection::OnPingAnswered() {
  if (is_too_heavy_ || !std::exchange(is_asked_, false)) return;
  session_->TakeHeard();  // the silence begins now
  loop_->timers().Set(this, env::After(loop_->now(), options_->silence_max));
}

void GrpcConnection::OnEnd(Connection* connection) {
  if (session_ == nullptr) {
    return End(fmt::format("no connection to {}: {}", to_, Message(connection->error())));
  }
  if (!session_->closing_reason().empty()) {
    return End(fmt::format("{} closes the connection: {}", to_, session_->closing_reason()));
  }
  if (!session_->is_ready()) return End(fmt::format("{} does not speak HTTP/2", to_));
  const Status& error = connection->error();
  End(fmt::format("the connection to {} was lost{}{}", to_, error.ok() ? "" : ": ",
                  Message(error)));
}

void GrpcConnection::OnMemoryExceeded() {
  if (connection_->held_bytes() < kLightBytes || std::exchange(is_too_heavy_, true)) return;
  loop_->timers().Set(this, loop_->now());
}

void GrpcConnection::OnTime() {
  if (is_too_heavy_) return End(fmt::format("the client has no memory for what {} sends", to_));
  if (!is_ready()) return End(fmt::format("{} accepted, but did not answer in time", to_));
  if (!had_begun_) return End(fmt::format("{} did not acknowledge the HTTP/2 settings", to_));
  if (session_->TakeMessage()) pings_ = 0;
  Duration next = options_->silence_max;
  if (session_->TakeHeard()) {
    is_asked_ = false;
  } else if (is_asked_) {
    return End(fmt::format("{} gives no sign of life", to_));
  } else if (calls() > 0 && pings_ < kPingsMax) {
    ++pings_;
    is_asked_ = true;
    session_->Ping();
    next = options_->answer_within;
  }
  loop_->timers().Set(this, env::After(loop_->now(), next));
}

void GrpcConnection::End(const std::string& reason) {
  reason_ = reason;
  owner_->OnEnd(this, Unavailable("{}", reason_));
}

}  // namespace sluice::net
