// SPDX-License-Identifier: Apache-2.0
#pragma once

// An accepted or connecting socket with its protocol session. Reads once per loop round and writes
// at the end of the round. It keeps reading while writes are blocked, since two peers that each
// wait for the other to read would deadlock. The memory budget bounds what that buffers.
//
// A finished session closes gracefully: the output is flushed, the socket is half-closed, and input
// is discarded for a short time. Closing a socket with unread input makes the kernel send a reset,
// which can overtake the last response.
//
// Keepalive: a peer must read its pending output or, if there is none, send at least a ping ack.
//
// Threading: the loop's thread.
// Ownership: owns the socket and the session. The owner deletes the connection in OnEnd.
// Failure: error() has the cause.

#include <cstddef>
#include <cstdint>
#include <memory>

#include "net/byte_stream.h"
#include "net/event_loop.h"
#include "net/memory_budget.h"
#include "net/output.h"
#include "net/session.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::net {

struct KeepAlive {
  /// The time to establish the stream and the session. For a client it includes connecting.
  Duration handshake_max = absl::Seconds(10);
  /// An inactive peer is pinged after this time, and disconnected after a further `ping_timeout`.
  Duration ping_after = absl::Seconds(60);
  Duration ping_timeout = absl::Seconds(20);
};

class Connection final : private FdWatcher, private LoopTask, private Timer {
 public:
  class Owner {
   public:
    /// Returns the session for ByteStream::protocol. Null closes the connection.
    virtual std::unique_ptr<Session> MakeSession(Connection* connection) = 0;
    /// The connection has closed and must be deleted.
    virtual void OnEnd(Connection* connection) = 0;
    /// The budget is exceeded. Must not destroy the connection synchronously.
    virtual void OnMemoryExceeded() = 0;

   protected:
    ~Owner() = default;
  };

  /// The fixed memory charge for a connection and its session.
  static constexpr std::size_t kBytesMin = std::size_t{16} * 1024;

  Connection(EventLoop* loop, MemoryBudget* budget, std::unique_ptr<ByteStream> stream,
             const KeepAlive& keep_alive, Owner* owner);
  ~Connection() override;

  /// Starts reading and writing. Returns false if the socket cannot be added to epoll.
  [[nodiscard]] bool Start();
  [[nodiscard]] std::size_t held_bytes() const { return share_.bytes(); }
  [[nodiscard]] const ByteStream& stream() const { return *stream_; }
  /// Null during the stream's handshake.
  [[nodiscard]] Session* session() { return session_.get(); }
  /// For OnEnd: UNAVAILABLE if the connection failed or was lost; OK if the session or the peer
  /// closed it.
  [[nodiscard]] const Status& error() const { return error_; }

 private:
  friend class Session;

  void ScheduleWrite();
  void ScheduleClose();
  void Account();

  void OnReady(std::uint32_t events) override;
  void Run() override;  // writes
  void OnTimer() override;

  /// These return false if the connection has closed and was destroyed.
  bool Handshake();
  bool Read();
  bool Serve();
  bool Write();
  bool Linger();
  bool ShutdownWrite();
  bool End(Status cause);

  void DiscardInput();
  void ReadRemaining();

  [[nodiscard]] bool IsReading() const { return !has_peer_ended_ && session_->WantsInput(); }
  /// Whether the connection is waiting for the socket to become writable.
  [[nodiscard]] bool IsBlocked() const { return (events_ & EPOLLOUT) != 0; }
  void Watch(bool is_reading, bool is_blocked);
  void RecordActivity();
  [[nodiscard]] int UnackedBytes() const;

  EventLoop* const loop_;
  const std::unique_ptr<ByteStream> stream_;
  std::unique_ptr<Session> session_;  // null during the handshake
  const KeepAlive keep_alive_;
  Owner* const owner_;
  MemoryShare share_;
  Output output_;
  Status error_;
  const env::MonotonicTime handshake_deadline_;
  env::MonotonicTime last_activity_;
  int unacked_bytes_ = 0;  // when the ping was sent
  std::uint32_t events_ = EPOLLIN;
  bool is_ping_pending_ = false;  // no activity since the ping
  bool is_write_scheduled_ = false;
  bool is_close_scheduled_ = false;
  bool has_peer_ended_ = false;
  bool is_lingering_ = false;  // half-closed; input is discarded
};

}  // namespace sluice::net
