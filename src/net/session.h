// SPDX-License-Identifier: Apache-2.0
#pragma once

// The protocol of a connection, for clients and servers. A session does no I/O: the connection
// feeds it input, asks it for output, and closes when it is finished.
//
// Threading: the thread of the connection's loop.
// Ownership: the connection owns its session.

#include <cstddef>
#include <string_view>

#include "net/output.h"

namespace sluice::net {

class Connection;

class Session {
 public:
  Session() = default;
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;
  virtual ~Session() = default;

  /// Called once, when the connection can send and receive.
  virtual void Start() {}
  /// Input from the peer, in order.
  virtual void Receive(std::string_view bytes) = 0;
  /// The peer has half-closed. Returning true keeps the connection open for the remaining output.
  virtual bool ReceiveEof() { return false; }
  /// While false, input stays in the socket. Checked after each Receive and Produce.
  [[nodiscard]] virtual bool WantsInput() const { return true; }
  /// The session times out inactive peers itself, so the connection does not ping them.
  [[nodiscard]] virtual bool HasOwnDeadlines() const { return false; }
  /// Appends pending output, up to the high watermark.
  virtual void Produce(Output* output) = 0;
  /// Whether the peer has completed the protocol's preface. It must do so within handshake_max.
  [[nodiscard]] virtual bool IsEstablished() const { return true; }
  /// Tells the peer to start no new requests. The session finishes after those in flight. A second
  /// call stops waiting for the peer to acknowledge the first.
  virtual void BeginDrain() = 0;
  /// The server is stopping: fails open requests, if the protocol can. The connection is closed
  /// soon after, whether or not the errors were sent.
  virtual void Cancel() {}
  /// Sends a keepalive ping.
  virtual void Ping() = 0;
  /// No more output will be produced, and further input is ignored.
  [[nodiscard]] virtual bool IsFinished() const = 0;
  /// The memory of incomplete input and pending output.
  [[nodiscard]] virtual std::size_t held_bytes() const = 0;

 protected:
  /// Schedules Produce for the end of the loop's round.
  void WantOutput();
  /// Accounts for held_bytes() now instead of at the end of the round, in which many large
  /// responses may accumulate.
  void AccountNow();
  /// Closes the connection at the end of the loop's round, without flushing the output.
  void CloseConnection();

 private:
  friend class Connection;
  Connection* connection_ = nullptr;
};

}  // namespace sluice::net
