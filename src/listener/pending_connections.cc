// SPDX-License-Identifier: Apache-2.0
#include "listener/pending_connections.h"

#include <sys/socket.h>

#include <array>
#include <cerrno>
#include <iterator>
#include <span>
#include <string_view>
#include <utility>

namespace sluice::listener {
namespace {

// Sent to browsers that open http:// on a port that requires TLS.
constexpr std::string_view kCleartextRefused =
    "HTTP/1.1 400 Bad Request\r\nContent-Type: text/plain\r\nConnection: close\r\n"
    "Content-Length: 43\r\n\r\nthis address is served over TLS: use https\n";

}  // namespace

class PendingConnections::Pending final : public net::FdWatcher, public net::Timer {
 public:
  Pending(PendingConnections* all, AcceptedConnection accepted, const Rules& its_rules)
      : connection(std::move(accepted)), rules(its_rules), all_(all) {}
  ~Pending() override {
    all_->loop_->timers().Clear(this);
    if (connection.fd) all_->loop_->Unwatch(connection.fd.get(), this);
  }

  void OnReady(std::uint32_t events) override { all_->Peek(this, events); }
  void OnTimer() override { all_->Drop(this, &all_->counters_.expired); }

  AcceptedConnection connection;
  const Rules rules;
  std::list<Pending>::iterator place;

 private:
  PendingConnections* const all_;
};

PendingConnections::PendingConnections(net::EventLoop* loop, const Options& options,
                                       ConnectionSink* sink)
    : loop_(loop), options_(options), sink_(sink) {}

PendingConnections::~PendingConnections() = default;

void PendingConnections::Add(AcceptedConnection connection, const Rules& rules) {
  Pending& added = pending_.emplace_back(this, std::move(connection), rules);
  added.place = std::prev(pending_.end());
  counters_.pending = static_cast<std::int64_t>(pending_.size());
  // Edge-triggered, since the bytes remain in the socket: a level trigger would report them
  // continuously.
  if (!loop_->Watch(added.connection.fd.get(), EPOLLIN | EPOLLRDHUP | EPOLLET, &added)) {
    return Drop(&added, &counters_.refused);
  }
  loop_->timers().Set(&added, env::After(loop_->now(), options_.deadline));
}

void PendingConnections::EvictExcess() {
  if (pending_.size() > options_.count_max) Drop(&pending_.front(), &counters_.evicted);
}

void PendingConnections::Clear() {
  while (!pending_.empty()) static_cast<void>(TakeOut(&pending_.front()));
}

void PendingConnections::Peek(Pending* pending, std::uint32_t events) {
  std::array<char, kPeekBytesMax> bytes;
  const ssize_t count = ::recv(pending->connection.fd.get(), bytes.data(), bytes.size(), MSG_PEEK);
  if (count < 0 && (errno == EAGAIN || errno == EINTR) && (events & EPOLLHUP) == 0) return;
  if (count <= 0) return Drop(pending, &counters_.hung_up);
  const PeekResult result = ClassifyConnection({bytes.data(), static_cast<std::size_t>(count)});
  if (result != PeekResult::kNeedMore) return Decide(pending, result);
  // A peer that has closed its side will not send more.
  if ((events & (EPOLLRDHUP | EPOLLHUP | EPOLLERR)) != 0) Drop(pending, &counters_.hung_up);
}

void PendingConnections::Decide(Pending* pending, PeekResult result) {
  const Rules& rules = pending->rules;
  const bool is_tls = result == PeekResult::kTls;
  if (result == PeekResult::kRefuse || (is_tls && !rules.is_tls_allowed)) {
    return Refuse(pending, /*with_explanation=*/false);
  }
  if (!is_tls && !rules.is_cleartext_allowed) {
    return Refuse(pending, /*with_explanation=*/result == PeekResult::kHttp1);
  }
  AcceptedConnection connection = TakeOut(pending);
  if (is_tls) {
    connection.protocol = Protocol::kTls;
  } else {
    connection.protocol = result == PeekResult::kHttp2 ? Protocol::kHttp2 : Protocol::kHttp1;
  }
  sink_->Take(std::move(connection));
}

void PendingConnections::Refuse(Pending* pending, bool with_explanation) {
  if (with_explanation) {
    const int fd = pending->connection.fd.get();
    [[maybe_unused]] const ssize_t sent =
        ::send(fd, kCleartextRefused.data(), kCleartextRefused.size(), MSG_NOSIGNAL);
    // Closing a socket with unread bytes sends a reset, and the client might not get the response.
    const std::span<char> buffer = loop_->input_buffer();
    [[maybe_unused]] const ssize_t read = ::recv(fd, buffer.data(), buffer.size(), MSG_DONTWAIT);
  }
  Drop(pending, &counters_.refused);
}

// Counted before the close, so that the counters are right when the client sees it.
void PendingConnections::Drop(Pending* pending, std::atomic<std::int64_t>* counter) {
  ++*counter;
  static_cast<void>(TakeOut(pending));
}

AcceptedConnection PendingConnections::TakeOut(Pending* pending) {
  loop_->Unwatch(pending->connection.fd.get(), pending);
  AcceptedConnection connection = std::move(pending->connection);
  pending_.erase(pending->place);
  counters_.pending = static_cast<std::int64_t>(pending_.size());
  return connection;
}

}  // namespace sluice::listener
