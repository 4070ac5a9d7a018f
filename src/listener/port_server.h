// SPDX-License-Identifier: Apache-2.0
#pragma once

// The network server: listening sockets, certificate, and the transport (src/net) with the limits
// and the health checks of this server. The methods of gRPC and the HTTP handler are arguments.
//
//   PortServerOptions options;                   // 127.0.0.1:8085, no TLS
//   SLUICE_ASSIGN_OR_RETURN(auto server, PortServer::Start(options, std::move(methods), &rest));
//   server->SetServing(true);                    // health checks say SERVING
//   ...
//   server->Stop();                              // drains
//
// Threading: all methods from any thread.
// Ownership: the HTTP handler, and what the methods refer to, must outlive the server.
// Failure: if Start fails, everything is closed again.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "listener/grpc_health.h"
#include "listener/listener.h"
#include "listener/memory_limit.h"
#include "listener/tls.h"
#include "net/grpc_handler.h"
#include "net/http.h"
#include "net/http_options.h"
#include "net/memory_budget.h"
#include "net/server.h"
#include "net/tls_server_context.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::listener {

inline constexpr const char* kDefaultListenAddress = "127.0.0.1:8085";

struct GrpcOptions {
  /// Far above the largest valid request, so that too large ones get an INVALID_ARGUMENT from the
  /// service. The transport's own error is RESOURCE_EXHAUSTED, which clients retry for minutes.
  int receive_bytes_max = 64 * 1024 * 1024;
  int metadata_bytes_max = 16 * 1024;
  /// Concurrent calls and streams of one connection. Clients of streaming pull open one stream for
  /// each subscription on the same connection.
  int streams_max = 10'000;
  /// From the first bytes to the end of the TLS and HTTP/2 handshakes, which includes the client's
  /// acknowledgement of the settings.
  Duration handshake_deadline = absl::Seconds(10);
  /// A connection without traffic for this time is pinged, and closed if there is no response
  /// within the timeout. This detects clients that disappeared.
  Duration keepalive_time = absl::Seconds(60);
  Duration keepalive_timeout = absl::Seconds(20);
};

struct PortServerOptions {
  /// With port 0 the kernel chooses a port; see Server::addresses().
  std::vector<std::string> listen = {kDefaultListenAddress};
  /// The server follows changes of these files by itself.
  std::optional<TlsFiles> tls;
  ServerTls::OnChange on_tls_change = nullptr;
  /// Whether addresses other than loopback serve plain text. Otherwise they serve TLS only and
  /// require a certificate. Loopback addresses always serve both.
  bool is_remote_plaintext_allowed = false;
  ListenerOptions connections;
  GrpcOptions grpc;
  net::HttpOptions http;
  /// For what clients send and what they have not yet taken (net/memory_budget.h).
  std::size_t memory_bytes_max = ConnectionMemoryBytes(MemoryLimitBytes());
  net::MemoryBudget::OnClosed on_closed_for_memory = nullptr;
  /// The time for open calls and requests to finish when the server stops.
  Duration drain_deadline = absl::Seconds(10);
  /// Optional. Start calls it with the port of the first address, before it accepts connections.
  std::function<void(std::uint16_t)> on_bound = nullptr;
};

class PortServer : private ConnectionSink {
 public:
  /// Returns when the server accepts connections. Adds the methods of health checks.
  /// Errors: INVALID_ARGUMENT for an address or a TLS file; FAILED_PRECONDITION
  /// for an address that would serve other machines in plain text;
  /// ALREADY_EXISTS for a port in use; UNAVAILABLE for the system's limits.
  static StatusOr<std::unique_ptr<PortServer>> Start(const PortServerOptions& options,
                                                     net::GrpcMethods methods,
                                                     net::HttpHandler* handler);
  /// Returns the error that Start would return now for a file or an address. Clients notice
  /// nothing.
  static Status Check(const PortServerOptions& options);
  PortServer(const PortServer&) = delete;
  PortServer& operator=(const PortServer&) = delete;
  ~PortServer() override;

  /// The bound addresses, in the order of `listen`, with their actual ports.
  [[nodiscard]] const std::vector<std::string>& addresses() const { return addresses_; }
  /// The port of the first address.
  [[nodiscard]] std::uint16_t port() const { return port_; }

  /// Sets the status for gRPC health checks. Initially NOT_SERVING.
  void SetServing(bool is_serving) { health_.SetServing(is_serving); }

  /// As net::Server::DismissClients.
  void DismissClients();

  /// As ServerTls::Reload. Does nothing without TLS.
  Status ReloadTls();
  [[nodiscard]] bool has_tls_failed() const { return tls_ != nullptr && tls_->has_failed(); }
  /// The context of new connections; null without TLS.
  std::shared_ptr<const net::TlsServerContext> tls_context();

  [[nodiscard]] ListenerStats stats() const;

  /// Stops accepting, waits for open calls and requests until the drain deadline, fails the rest
  /// with an error and closes all connections. Idempotent. The arguments are as in
  /// net::Server::Stop.
  void Stop(const std::function<void()>& after_drain = {},
            Duration ack_wait = absl::ZeroDuration());

 private:
  explicit PortServer(const PortServerOptions& options);
  void Take(AcceptedConnection connection) override;

  const Duration drain_deadline_;
  const bool lingers_in_drain_;
  std::vector<std::string> addresses_;
  std::uint16_t port_ = 0;
  std::unique_ptr<ServerTls> tls_;  // null without TLS
  GrpcHealth health_;
  // The listener passes connections to the transport, so it must be destroyed first.
  std::unique_ptr<net::Server> transport_;
  std::unique_ptr<Listener> listener_;
};

}  // namespace sluice::listener
