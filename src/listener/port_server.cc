// SPDX-License-Identifier: Apache-2.0
#include "listener/port_server.h"

#include <algorithm>
#include <utility>

#include "listener/bound_sockets.h"
#include "listener/cpu_limit.h"
#include "listener/grpc_reflection.h"
#include "listener/tls.h"
#include "net/byte_stream.h"

namespace sluice::listener {
namespace {

constexpr Duration kFirstBytesWait = absl::Milliseconds(100);

StatusOr<std::vector<BoundSocket>> Bind(const PortServerOptions& options,
                                        const BindFunction& bind) {
  if (options.listen.empty()) return InvalidArgument("no listen address is given");
  std::vector<ListenEntry> entries;
  for (const std::string& text : options.listen) {
    SLUICE_ASSIGN_OR_RETURN(const ListenEntry entry, ListenEntry::Parse(text));
    if (!entry.address.IsLoopback() && !options.is_remote_plaintext_allowed && !options.tls) {
      return FailedPrecondition(
          "listen address {} is reachable from other machines and no TLS certificate is "
          "configured; configure one, listen on a loopback address, or allow plain text for "
          "other machines explicitly",
          text);
    }
    entries.push_back(entry);
  }
  return BindSockets(entries, bind);
}

// One thread is enough for two cores, since the engine and the store need time too
// (docs/adr/0003).
int Threads() { return std::clamp(static_cast<int>(UsableCores()) / 2, 1, 8); }

net::ServerOptions TransportOptions(const PortServerOptions& options) {
  net::ServerOptions transport;
  transport.threads = Threads();
  transport.memory_bytes_max = options.memory_bytes_max;
  transport.on_closed_for_memory = options.on_closed_for_memory;
  transport.message_bytes_max = static_cast<std::size_t>(options.grpc.receive_bytes_max);
  transport.http2.streams_max = static_cast<std::uint32_t>(options.grpc.streams_max);
  transport.http2.header_bytes_max = static_cast<std::uint32_t>(options.grpc.metadata_bytes_max);
  transport.http = options.http;
  transport.keep_alive.handshake_max = options.grpc.handshake_deadline;
  transport.keep_alive.ping_after = options.grpc.keepalive_time;
  transport.keep_alive.ping_timeout = options.grpc.keepalive_timeout;
  return transport;
}

}  // namespace

StatusOr<std::unique_ptr<PortServer>> PortServer::Start(const PortServerOptions& options,
                                                        net::GrpcMethods methods,
                                                        net::HttpHandler* handler) {
  std::unique_ptr<PortServer> server(new PortServer(options));
  if (options.tls) {
    SLUICE_ASSIGN_OR_RETURN(server->tls_, ServerTls::Start(*options.tls, options.on_tls_change));
  }
  SLUICE_ASSIGN_OR_RETURN(std::vector<BoundSocket> bound, Bind(options, net::BindAndListen));
  server->port_ = bound.front().address.Port();
  std::vector<ListenSocket> sockets;
  for (BoundSocket& socket : bound) {
    server->addresses_.push_back(socket.address.ToString());
    const bool is_loopback = socket.address.IsLoopback();
    sockets.push_back({std::move(socket.fd), is_loopback || options.is_remote_plaintext_allowed,
                       options.tls.has_value(), is_loopback});
  }
  if (options.on_bound) options.on_bound(server->port_);
  server->health_.AddTo(&methods);
  AddReflection(&methods);
  SLUICE_ASSIGN_OR_RETURN(server->transport_, net::Server::Start(TransportOptions(options),
                                                                 std::move(methods), handler));
  SLUICE_ASSIGN_OR_RETURN(server->listener_,
                          Listener::Start(std::move(sockets), options.connections, server.get()));
  return server;
}

Status PortServer::Check(const PortServerOptions& options) {
  if (options.tls) SLUICE_RETURN_IF_ERROR(ServerTls::Start(*options.tls).status());
  return Bind(options, net::BindOnly).status();
}

PortServer::PortServer(const PortServerOptions& options)
    : drain_deadline_(options.drain_deadline), lingers_in_drain_(options.http.lingers_in_drain) {}

PortServer::~PortServer() { Stop(); }

Status PortServer::ReloadTls() { return tls_ == nullptr ? absl::OkStatus() : tls_->Reload(); }

std::shared_ptr<const net::TlsServerContext> PortServer::tls_context() {
  return tls_ == nullptr ? nullptr : tls_->context();
}

void PortServer::Take(AcceptedConnection connection) {
  net::IncomingConnection incoming;
  incoming.peer.address = connection.peer.ToString();
  incoming.peer.is_tls = connection.protocol == Protocol::kTls;
  incoming.peer.is_loopback_listener = connection.is_loopback_listener;
  incoming.is_http2 = connection.protocol == Protocol::kHttp2;
  incoming.slot = std::make_shared<ConnectionPlace>(std::move(connection.place));
  if (incoming.peer.is_tls) {
    incoming.stream = tls_context()->Accept(std::move(connection.fd));
  } else {
    incoming.stream = std::make_unique<net::SocketStream>(std::move(connection.fd));
  }
  transport_->Serve(std::move(incoming));
}

ListenerStats PortServer::stats() const {
  ListenerStats stats = listener_->stats();
  stats.grpc = transport_->http2_total();
  stats.http1 = transport_->http1_total();
  stats.closed_for_memory = transport_->closed_for_memory();
  return stats;
}

void PortServer::DismissClients() { transport_->DismissClients(); }

void PortServer::Stop(const std::function<void()>& after_drain, Duration ack_wait) {
  if (listener_ == nullptr) return;  // Start has failed
  health_.SetServing(false);         // open watches get this before they end
  listener_->Stop(lingers_in_drain_ ? kFirstBytesWait : absl::ZeroDuration());
  transport_->Stop(drain_deadline_, after_drain, ack_wait);
}

}  // namespace sluice::listener
