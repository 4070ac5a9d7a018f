// SPDX-License-Identifier: Apache-2.0
#include "net/client/socket_connector.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <system_error>
#include <utility>

namespace sluice::net {
namespace {

// What RFC 8305 recommends between attempts.
constexpr auto kAttemptDelay = std::chrono::milliseconds(250);
constexpr int kIdleSeconds = 60;
constexpr int kProbeSeconds = 10;
constexpr int kProbes = 3;

}  // namespace

class SocketConnector::Attempt final : public FdWatcher {
 public:
  Attempt(SocketConnector* connector, const SocketAddress* to)
      : connector_(connector),
        to_(to),
        socket_(::socket(to->family(), SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0)) {}
  ~Attempt() {
    if (is_watched_) connector_->loop_->Unwatch(socket_.get(), this);
  }

  /// Returns the errno of an immediate failure, or zero.
  int Start() {
    if (!socket_) return errno;
    const int on = 1;
    ::setsockopt(socket_.get(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    // Detects dead hosts on idle connections. HTTP/2 pings are not enough, since servers limit
    // them.
    ::setsockopt(socket_.get(), SOL_SOCKET, SO_KEEPALIVE, &on, sizeof on);
    ::setsockopt(socket_.get(), IPPROTO_TCP, TCP_KEEPIDLE, &kIdleSeconds, sizeof kIdleSeconds);
    ::setsockopt(socket_.get(), IPPROTO_TCP, TCP_KEEPINTVL, &kProbeSeconds, sizeof kProbeSeconds);
    ::setsockopt(socket_.get(), IPPROTO_TCP, TCP_KEEPCNT, &kProbes, sizeof kProbes);
    if (::connect(socket_.get(), to_->get(), to_->length()) != 0 && errno != EINPROGRESS) {
      return errno;
    }
    is_watched_ = connector_->loop_->Watch(socket_.get(), EPOLLOUT, this);
    return is_watched_ ? 0 : errno;
  }

  [[nodiscard]] const SocketAddress& to() const { return *to_; }
  UniqueFd TakeSocket() {
    connector_->loop_->Unwatch(socket_.get(), this);
    is_watched_ = false;
    return std::move(socket_);
  }

 private:
  void OnReady(std::uint32_t /*events*/) override {
    int error = 0;
    socklen_t size = sizeof error;
    if (::getsockopt(socket_.get(), SOL_SOCKET, SO_ERROR, &error, &size) != 0) error = errno;
    connector_->End(this, error);
  }

  SocketConnector* const connector_;
  const SocketAddress* const to_;
  UniqueFd socket_;
  bool is_watched_ = false;
};

SocketConnector::SocketConnector(EventLoop* loop, std::vector<SocketAddress> addresses)
    : loop_(loop), addresses_(std::move(addresses)) {}

SocketConnector::~SocketConnector() { loop_->timers().Clear(this); }

void SocketConnector::Start(Done done) {
  done_ = std::move(done);
  TryNext();
}

void SocketConnector::TryNext() {
  while (next_ < addresses_.size()) {
    auto attempt = std::make_unique<Attempt>(this, &addresses_[next_++]);
    const int error = attempt->Start();
    if (error == 0) {
      attempts_.push_back(std::move(attempt));
      if (next_ < addresses_.size()) loop_->timers().Set(this, loop_->now() + kAttemptDelay);
      return;
    }
    error_ = Unavailable("connecting to {} failed: {}", attempt->to().ToString(),
                         std::generic_category().message(error));
  }
  if (!attempts_.empty()) return;
  Done done = std::move(done_);
  done(std::move(error_));
}

void SocketConnector::End(Attempt* attempt, int error) {
  if (error == 0) {
    loop_->timers().Clear(this);
    UniqueFd socket = attempt->TakeSocket();
    Done done = std::move(done_);
    return done(std::move(socket));
  }
  error_ = Unavailable("connecting to {} failed: {}", attempt->to().ToString(),
                       std::generic_category().message(error));
  std::erase_if(attempts_, [attempt](const auto& each) { return each.get() == attempt; });
  TryNext();
}

}  // namespace sluice::net
