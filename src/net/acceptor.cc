// SPDX-License-Identifier: Apache-2.0
#include "net/acceptor.h"

#include <fcntl.h>
#include <linux/filter.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <array>
#include <cerrno>
#include <chrono>
#include <utility>

#include "env/sleep.h"

namespace sluice::net {
namespace {

constexpr auto kAcceptBackoff = std::chrono::milliseconds(100);
// Keeps a flood of new connections from starving established ones.
constexpr int kAcceptsPerRound = 64;

UniqueFd Accept(int listening) {
  return UniqueFd(::accept4(listening, nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC));
}

UniqueFd OpenSpare() { return UniqueFd(::open("/dev/null", O_RDONLY | O_CLOEXEC)); }

}  // namespace

Acceptor::Acceptor(EventLoop* loop, UniqueFd listening, Callback on_accept,
                   std::atomic<std::int64_t>* refused)
    : loop_(loop),
      listening_(std::move(listening)),
      on_accept_(std::move(on_accept)),
      refused_(refused),
      spare_(OpenSpare()) {}

Acceptor::~Acceptor() {
  loop_->timers().Clear(this);
  loop_->Unwatch(listening_.get(), this);
}

bool Acceptor::Start() { return spare_ && loop_->Watch(listening_.get(), EPOLLIN, this); }

void Acceptor::SetPaused(bool is_paused) {
  if (std::exchange(is_paused_, is_paused) != is_paused) Watch();
}

// A client whose SYN is dropped repeats it, is refused, and knows that it has sent nothing.
void Acceptor::AcceptLast() {
  constexpr std::uint32_t kTcpFlagsOffset = 13;
  constexpr std::uint32_t kSynFlag = 2;
  std::array<sock_filter, 4> drop_syn = {{{BPF_LD | BPF_B | BPF_ABS, 0, 0, kTcpFlagsOffset},
                                          {BPF_JMP | BPF_JSET | BPF_K, 0, 1, kSynFlag},
                                          {BPF_RET | BPF_K, 0, 0, 0},
                                          {BPF_RET | BPF_K, 0, 0, ~0U}}};
  const sock_fprog program = {drop_syn.size(), drop_syn.data()};
  ::setsockopt(listening_.get(), SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof program);
  env::SleepFor(absl::Milliseconds(1));  // for the handshakes that have begun
  OnReady(0);
}

void Acceptor::Watch() {
  loop_->Rewatch(listening_.get(), IsAccepting() ? std::uint32_t{EPOLLIN} : 0U, this);
}

void Acceptor::OnReady(std::uint32_t /*events*/) {
  for (int i = 0; i < kAcceptsPerRound && IsAccepting(); ++i) {
    UniqueFd socket = Accept(listening_.get());
    if (socket) {
      const int on = 1;
      ::setsockopt(socket.get(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
      on_accept_(std::move(socket));
      continue;
    }
    if (errno == EAGAIN) return;
    if (errno == EMFILE || errno == ENFILE) {
      if (!RejectNext()) return;
    } else if (errno == ENOBUFS || errno == ENOMEM) {
      BackOff();
    }
    // Any other error concerns a single connection that failed in the backlog.
  }
}

// An empty backlog is only detected here, since accept checks for a free descriptor first.
bool Acceptor::RejectNext() {
  spare_.Reset();
  UniqueFd refused = Accept(listening_.get());
  // Counted before the close, so that the count is right when the client sees it.
  if (refused && refused_ != nullptr) ++*refused_;
  const bool is_accepted = static_cast<bool>(refused);
  const bool is_backlog_empty = !is_accepted && errno == EAGAIN;
  refused.Reset();
  spare_ = OpenSpare();
  if (!spare_ || (!is_accepted && !is_backlog_empty)) BackOff();
  return !is_backlog_empty;
}

void Acceptor::BackOff() {
  loop_->timers().Set(this, loop_->now() + kAcceptBackoff);
  Watch();
}

void Acceptor::OnTimer() {
  if (!spare_) spare_ = OpenSpare();
  Watch();
}

}  // namespace sluice::net
