// SPDX-License-Identifier: Apache-2.0
#include "net/connection.h"

#include <linux/sockios.h>
#include <sys/ioctl.h>

#include <algorithm>
#include <chrono>
#include <span>
#include <utility>

namespace sluice::net {
namespace {

// How long the peer may take to close after our half-close.
constexpr auto kLingerMax = std::chrono::seconds(2);
// Keeps a fast reader from starving other connections.
constexpr int kWritesPerRound = 8;

}  // namespace

void Session::WantOutput() { connection_->ScheduleWrite(); }
void Session::AccountNow() { connection_->Account(); }
void Session::CloseConnection() { connection_->ScheduleClose(); }

Connection::Connection(EventLoop* loop, MemoryBudget* budget, std::unique_ptr<ByteStream> stream,
                       const KeepAlive& keep_alive, Owner* owner)
    : loop_(loop),
      stream_(std::move(stream)),
      keep_alive_(keep_alive),
      owner_(owner),
      share_(budget),
      handshake_deadline_(env::After(loop->now(), keep_alive.handshake_max)),
      last_activity_(loop->now()) {
  share_.Set(kBytesMin + stream_->held_bytes());
}

Connection::~Connection() {
  loop_->timers().Clear(this);
  if (is_write_scheduled_) loop_->Unschedule(this);
  loop_->Unwatch(stream_->fd(), this);
}

bool Connection::Start() {
  if (!loop_->Watch(stream_->fd(), events_, this)) return false;
  loop_->timers().Set(this, handshake_deadline_);
  ScheduleWrite();  // begins the handshake
  return true;
}

void Connection::ScheduleWrite() {
  if (std::exchange(is_write_scheduled_, true)) return;
  loop_->RunAtEnd(this);
}

void Connection::ScheduleClose() {
  is_close_scheduled_ = true;
  ScheduleWrite();
}

void Connection::Account() {
  const std::size_t session_bytes = session_ != nullptr ? session_->held_bytes() : 0;
  share_.Set(kBytesMin + stream_->held_bytes() + session_bytes + output_.size());
  if (share_.budget().IsExceeded()) owner_->OnMemoryExceeded();
}

void Connection::OnReady(std::uint32_t events) {
  const bool is_writable = (events & EPOLLOUT) != 0;
  const bool is_readable = (events & ~static_cast<std::uint32_t>(EPOLLOUT)) != 0;
  if (is_writable) RecordActivity();  // the peer has read some output
  if (is_lingering_) {
    if (is_writable && !ShutdownWrite()) return;
    if (is_readable) DiscardInput();
    return;
  }
  if (session_ != nullptr && is_readable) {
    if (IsReading()) {
      if (!Read()) return;
    } else if ((events & (EPOLLHUP | EPOLLERR)) != 0) {
      End(Unavailable("the peer has reset the connection"));  // epoll would keep reporting it
      return;
    }
  }
  ScheduleWrite();
}

void Connection::Run() {
  is_write_scheduled_ = false;
  if (is_close_scheduled_) {
    End(absl::OkStatus());
    return;
  }
  if (is_lingering_) return;
  if (session_ == nullptr && !Handshake()) return;
  if (session_ != nullptr && !Serve()) return;
  Account();
}

bool Connection::Handshake() {
  const IoResult result = stream_->Handshake();
  if (result == IoResult::kEnd) return End(stream_->error());
  const bool is_blocked = result == IoResult::kWantWrite;
  Watch(!is_blocked, is_blocked);
  if (result != IoResult::kDone) return true;
  session_ = owner_->MakeSession(this);
  if (session_ == nullptr) return End(absl::OkStatus());
  session_->connection_ = this;
  RecordActivity();
  if (session_->HasOwnDeadlines()) {
    loop_->timers().Clear(this);
  } else {
    loop_->timers().Set(
        this, std::min(handshake_deadline_, env::After(last_activity_, keep_alive_.ping_after)));
  }
  session_->Start();
  return true;
}

bool Connection::Read() {
  const std::span<char> buffer = loop_->input_buffer();
  do {
    std::size_t size = 0;
    const IoResult result = stream_->Read(buffer, &size);
    if (result == IoResult::kEnd) {
      has_peer_ended_ = true;
      return session_->ReceiveEof() || End(stream_->error());
    }
    if (result != IoResult::kDone) return true;
    // A peer that sends but never reads must time out, or its responses would stay buffered.
    if (!IsBlocked()) RecordActivity();
    session_->Receive({buffer.data(), size});
  } while (stream_->HasPending() && IsReading());
  return true;
}

bool Connection::Serve() {
  if (!Write()) return false;
  // Bytes buffered during the handshake or a read pause, which epoll does not report.
  if (stream_->HasPending() && IsReading()) {
    ScheduleWrite();
    return Read();
  }
  return output_.size() > 0 || !session_->IsFinished() || Linger();
}

bool Connection::Write() {
  IoResult result = IoResult::kDone;
  for (int i = 0; result == IoResult::kDone; ++i) {
    if (!output_.IsHigh()) session_->Produce(&output_);
    if (output_.size() == 0) break;
    // At the limit, epoll reports the socket again in the next round.
    result = i < kWritesPerRound ? stream_->Write(&output_) : IoResult::kWantWrite;
  }
  if (result == IoResult::kEnd) {
    ReadRemaining();
    return End(stream_->error());
  }
  Watch(IsReading(), result == IoResult::kWantWrite);
  return true;
}

// The peer closed before reading everything. Its last bytes may explain why: a server can reject a
// request without reading all of it.
void Connection::ReadRemaining() {
  const std::span<char> buffer = loop_->input_buffer();
  std::size_t size = 0;
  while (IsReading() && stream_->Read(buffer, &size) == IoResult::kDone) {
    session_->Receive({buffer.data(), size});
  }
}

void Connection::Watch(bool is_reading, bool is_blocked) {
  const std::uint32_t events =
      (is_reading ? std::uint32_t{EPOLLIN} : 0U) | (is_blocked ? std::uint32_t{EPOLLOUT} : 0U);
  if (std::exchange(events_, events) != events) loop_->Rewatch(stream_->fd(), events, this);
}

bool Connection::Linger() {
  is_lingering_ = true;
  is_ping_pending_ = false;
  loop_->timers().Set(this, loop_->now() + kLingerMax);
  return ShutdownWrite();
}

bool Connection::ShutdownWrite() {
  const bool is_blocked = stream_->ShutdownWrite() == IoResult::kWantWrite;
  if (has_peer_ended_ && !is_blocked) return End(absl::OkStatus());
  Watch(!has_peer_ended_, is_blocked);
  return true;
}

void Connection::DiscardInput() {
  const std::span<char> buffer = loop_->input_buffer();
  IoResult result = IoResult::kDone;
  do {
    std::size_t size = 0;
    result = stream_->Read(buffer, &size);
  } while (result == IoResult::kDone && stream_->HasPending());
  if (result == IoResult::kEnd) End(absl::OkStatus());
}

void Connection::RecordActivity() {
  last_activity_ = loop_->now();
  if (!std::exchange(is_ping_pending_, false)) return;
  loop_->timers().Set(this, env::After(last_activity_, keep_alive_.ping_after));
}

// Bytes in the kernel's send queue that the peer has not acknowledged.
int Connection::UnackedBytes() const {
  int bytes = 0;
  ::ioctl(stream_->fd(), SIOCOUTQ, &bytes);
  return bytes;
}

// Activity does not reset the timer; the timer checks when the last activity was.
void Connection::OnTimer() {
  if (is_lingering_) {
    End(absl::OkStatus());
    return;
  }
  if (session_ == nullptr || !session_->IsEstablished()) {
    if (loop_->now() < handshake_deadline_) return loop_->timers().Set(this, handshake_deadline_);
    End(Unavailable("the connection was not established within {}",
                    absl::FormatDuration(keep_alive_.handshake_max)));
    return;
  }
  // epoll reports a blocked socket only when much of its buffer is free, so check for slow readers.
  const bool is_peer_reading = is_ping_pending_ && IsBlocked() && UnackedBytes() != unacked_bytes_;
  const bool is_read_paused = !IsBlocked() && !IsReading();  // our choice, not the peer's fault
  if (is_peer_reading || is_read_paused) RecordActivity();
  if (is_ping_pending_) {
    End(Unavailable("keepalive timeout: the peer was inactive for {}",
                    absl::FormatDuration(keep_alive_.ping_after + keep_alive_.ping_timeout)));
    return;
  }
  env::MonotonicTime next = env::After(last_activity_, keep_alive_.ping_after);
  if (next <= loop_->now()) {
    is_ping_pending_ = true;
    unacked_bytes_ = UnackedBytes();
    session_->Ping();
    next = env::After(loop_->now(), keep_alive_.ping_timeout);
  }
  loop_->timers().Set(this, next);
}

bool Connection::End(Status cause) {
  error_ = std::move(cause);
  owner_->OnEnd(this);
  return false;
}

}  // namespace sluice::net
