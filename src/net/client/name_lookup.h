// SPDX-License-Identifier: Apache-2.0
#pragma once

// Resolves a host name with c-ares, without a thread. Each lookup rereads /etc/hosts and
// /etc/resolv.conf, so that the process notices network changes.
//
// Threading: the loop's thread.
// Ownership: destroying a lookup cancels it.
// Failure: UNAVAILABLE with the name and the reason. c-ares has its own timeouts; an overall
// deadline is up to the owner.

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "net/event_loop.h"
#include "net/socket_address.h"
#include "sluice/status.h"

struct ares_channeldata;
struct ares_addrinfo;

namespace sluice::net {

class NameLookup final : private Timer {
 public:
  using Done = absl::AnyInvocable<void(StatusOr<std::vector<SocketAddress>>)>;

  /// `servers`: name servers as `address:port`, separated by commas; empty: those of the system.
  NameLookup(EventLoop* loop, std::string host, std::uint16_t port, std::string servers);
  ~NameLookup() override;

  /// `done` is called once, perhaps before this returns, and may destroy the lookup.
  void Start(Done done);

 private:
  class Socket;

  static void OnSocketState(void* self, int fd, int wants_read, int wants_write);
  static void OnResult(void* self, int status, int timeouts, ares_addrinfo* result);

  Status Open();
  void Process(int readable, int writable);
  /// Call it after each call of c-ares: reports the result, or sets the timer for the next call.
  /// May destroy the lookup.
  void Continue();
  void OnTimer() override;

  EventLoop* const loop_;
  const std::string host_;
  const std::uint16_t port_;
  const std::string servers_;
  Done done_;
  ares_channeldata* channel_ = nullptr;
  std::vector<std::unique_ptr<Socket>> sockets_;
  bool has_result_ = false;
  StatusOr<std::vector<SocketAddress>> result_;
};

}  // namespace sluice::net
