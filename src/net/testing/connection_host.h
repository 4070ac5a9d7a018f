// SPDX-License-Identifier: Apache-2.0
#pragma once

// Connections on an event loop thread, with a scripted session. Session state is accessed only on
// the loop's thread: see ConnectionHost::Run.

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <thread>
#include <utility>

#include "net/connection.h"
#include "net/event_loop.h"
#include "net/memory_budget.h"
#include "net/session.h"
#include "net/testing/loopback.h"

namespace sluice::net::testing {

/// What a test tells a session, and what the session has seen. Outlives it.
struct SessionScript {
  bool is_echo = false;  ///< Sends back what it receives.
  bool is_finished = false;
  bool wants_input = true;
  bool has_begun = true;
  bool has_own_deadlines = false;
  bool stays_after_end = false;  ///< When the peer has ended its side.
  std::string ping;              ///< What a ping sends.

  std::string protocol;  ///< Of the stream.
  std::string received;
  int pings = 0;
  bool has_peer_ended = false;
  bool has_ended = false;  ///< The connection.
  Status error;            ///< Of the connection.

  /// Applies changes of the script, and sends `text`.
  std::function<void(std::string text)> act;
};

/// The server's end of a connection that a client has opened; it does not block.
[[nodiscard]] UniqueFd Accept(const Listening& listening);

class ConnectionHost final : private Connection::Owner {
 public:
  explicit ConnectionHost(std::size_t memory_bytes_max = std::size_t{64} * 1024 * 1024);
  ~ConnectionHost();

  /// Runs the function on the loop's thread, and returns when it has.
  void Run(const std::function<void()>& function);
  /// Whether a condition comes true in time. It is looked at on the loop's thread.
  [[nodiscard]] bool WaitUntil(const std::function<bool()>& condition);

  void Add(std::unique_ptr<ByteStream> stream, std::shared_ptr<SessionScript> script,
           const KeepAlive& keep_alive = {});
  [[nodiscard]] const MemoryBudget& budget() const { return budget_; }
  [[nodiscard]] int exceeded() const { return exceeded_; }  ///< On the loop's thread.

 private:
  struct Entry {
    std::shared_ptr<SessionScript> script;
    std::unique_ptr<Connection> connection;
  };

  std::unique_ptr<Session> MakeSession(Connection* connection) override;
  void OnEnd(Connection* connection) override;
  void OnMemoryExceeded() override { ++exceeded_; }

  const std::unique_ptr<EventLoop> loop_;
  MemoryBudget budget_;
  std::map<Connection*, Entry> connections_;
  int exceeded_ = 0;
  std::thread thread_;
};

}  // namespace sluice::net::testing
