// SPDX-License-Identifier: Apache-2.0
#pragma once

// One connection of a channel, from the DNS lookup until it closes.
//
// Threading: the loop's thread.
// Ownership: owned by a channel, which deletes it in OnEnd.
// Failure: the cause of the close names the host.

#include <cstddef>
#include <memory>
#include <string>

#include "net/client/grpc_channel_options.h"
#include "net/client/host_connector.h"
#include "net/client/http2_client_session.h"
#include "net/connection.h"
#include "net/event_loop.h"
#include "net/memory_budget.h"
#include "sluice/status.h"

namespace sluice::net {

class GrpcConnection final : private Connection::Owner,
                             private Http2ClientSession::Owner,
                             private Timer {
 public:
  class Owner {
   public:
    /// The connection may have capacity for more calls.
    virtual void OnCapacity() = 0;
    /// The connection has closed and must be deleted. `cause` is never OK.
    virtual void OnEnd(GrpcConnection* connection, const Status& cause) = 0;

   protected:
    ~Owner() = default;
  };

  /// `options` outlive the connection.
  GrpcConnection(EventLoop* loop, MemoryBudget* budget, const GrpcChannelOptions* options,
                 const HostPort& to, bool is_secure, Owner* owner);
  ~GrpcConnection() override;

  /// The server speaks HTTP/2.
  [[nodiscard]] bool is_ready() const { return session_ != nullptr && session_->is_ready(); }
  /// No more calls can begin.
  [[nodiscard]] bool is_closing() const { return is_ready() && session_->is_closing(); }
  /// One more call can begin now.
  [[nodiscard]] bool HasCapacity() const {
    return is_ready() && session_->HasCapacity() && !is_closing();
  }
  [[nodiscard]] std::size_t calls() const { return session_ == nullptr ? 0 : session_->streams(); }
  /// Whether a call was ever sent.
  [[nodiscard]] bool is_used() const { return is_used_; }

  /// After its end: whether the server seems to serve only plain text.
  [[nodiscard]] bool lacks_tls() const { return lacks_tls_; }

  /// The session for one more call. Requires: HasCapacity.
  Http2ClientSession* Use();
  /// Holds the cause once the connection has closed.
  [[nodiscard]] const std::string* reason() const { return &reason_; }

 private:
  void OnSocket(StatusOr<UniqueFd> socket);
  std::unique_ptr<Session> MakeSession(Connection* connection) override;
  void OnEnd(Connection* connection) override;
  void OnMemoryExceeded() override;
  void OnCapacity() override;
  void OnPingAck() override;
  void OnTimer() override;
  void End(const std::string& reason);

  EventLoop* const loop_;
  MemoryBudget* const budget_;
  const GrpcChannelOptions* const options_;
  const std::string to_;    // for messages
  const std::string host_;  // to be verified
  const bool is_secure_;
  GrpcConnection::Owner* const owner_;
  const env::MonotonicTime connect_deadline_;
  std::string reason_;
  HostConnector connector_;
  std::unique_ptr<Connection> connection_;  // null while the socket is being connected
  Http2ClientSession* session_ = nullptr;   // of the connection
  int pings_ = 0;                           // since the last message
  bool is_ping_pending_ = false;
  bool is_used_ = false;
  bool lacks_tls_ = false;
  bool was_ready_ = false;        // the timer is for the SETTINGS ack
  bool was_established_ = false;  // the timer is for keepalive
  bool is_over_budget_ = false;
};

}  // namespace sluice::net
