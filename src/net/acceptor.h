// SPDX-License-Identifier: Apache-2.0
#pragma once

// Accepts connections from a listening socket on an event loop. Connection limits and protocol
// detection are up to the callback.
//
// When the process is out of descriptors, connections are accepted with a spare one and closed.
// Otherwise epoll would keep reporting them, and their clients would hang in the backlog.
//
// Threading: the loop's thread, or while no thread runs the loop.
// Failure: backs off briefly when the kernel is out of memory.

#include <atomic>
#include <cstdint>
#include <functional>

#include "net/event_loop.h"
#include "net/unique_fd.h"

namespace sluice::net {

class Acceptor final : private FdWatcher, private Timer {
 public:
  using Callback = std::function<void(UniqueFd socket)>;

  /// `listening` is non-blocking. `on_accept` gets non-blocking sockets with TCP_NODELAY, and may
  /// pause the acceptor. `refused` counts the connections closed for lack of a descriptor.
  Acceptor(EventLoop* loop, UniqueFd listening, Callback on_accept,
           std::atomic<std::int64_t>* refused = nullptr);
  ~Acceptor() override;

  /// Returns false if the socket cannot be added to epoll.
  [[nodiscard]] bool Start();
  /// While paused, clients wait in the kernel's backlog.
  void SetPaused(bool is_paused);
  /// Accepts connections that are waiting, which closing the socket would reset, and lets no more
  /// arrive. It blocks for a millisecond. The acceptor should be destroyed right afterwards.
  void AcceptLast();

 private:
  void OnReady(std::uint32_t events) override;
  void OnTimer() override;

  [[nodiscard]] bool IsAccepting() const { return !is_paused_ && !IsSet(); }
  void BackOff();
  /// Returns false if the backlog is empty.
  bool RejectNext();
  void Watch();

  EventLoop* const loop_;
  const UniqueFd listening_;
  const Callback on_accept_;
  std::atomic<std::int64_t>* const refused_;
  UniqueFd spare_;
  bool is_paused_ = false;
};

}  // namespace sluice::net
