// SPDX-License-Identifier: Apache-2.0
#pragma once

// Connections whose protocol is not known yet. Their first bytes are looked at without being
// consumed (connection_peek.h); then they are passed to the sink, or refused. A connection that
// takes too long is closed, and so is the oldest when they would keep others out.
//
// Threading: the loop's thread; the counters from any thread.
// Ownership: owns the connections until the sink gets them. Loop and sink outlive it.

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <list>

#include "listener/connection.h"
#include "listener/connection_peek.h"
#include "net/event_loop.h"
#include "sluice/time.h"

namespace sluice::listener {

class PendingConnections {
 public:
  struct Options {
    std::size_t count_max = 0;
    Duration deadline;
  };
  /// What the listening socket serves.
  struct Rules {
    bool is_cleartext_allowed = true;
    bool is_tls_allowed = false;
  };
  /// Written on the loop's thread only.
  struct Counters {
    std::atomic<std::int64_t> refused{0}, expired{0}, evicted{0}, hung_up{0}, pending{0};
  };

  PendingConnections(net::EventLoop* loop, const Options& options, ConnectionSink* sink);
  PendingConnections(const PendingConnections&) = delete;
  PendingConnections& operator=(const PendingConnections&) = delete;
  ~PendingConnections();

  /// Closes the connection when the system cannot watch one more descriptor.
  void Add(AcceptedConnection connection, const Rules& rules);
  /// Closes the oldest connection if there are more than `count_max`.
  void EvictExcess();
  /// Closes all.
  void Clear();
  [[nodiscard]] const Counters& counters() const { return counters_; }

 private:
  class Pending;

  void Peek(Pending* pending, std::uint32_t events);
  void Decide(Pending* pending, PeekResult result);
  void Refuse(Pending* pending, bool with_explanation);
  void Drop(Pending* pending, std::atomic<std::int64_t>* counter);
  AcceptedConnection TakeOut(Pending* pending);

  net::EventLoop* const loop_;
  const Options options_;
  ConnectionSink* const sink_;
  std::list<Pending> pending_;  // the oldest first
  Counters counters_;
};

}  // namespace sluice::listener
