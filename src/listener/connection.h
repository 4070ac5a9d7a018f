// SPDX-License-Identifier: Apache-2.0
#pragma once

// An accepted connection, which the listener passes to the server, and the limit on open
// connections.
//
// Threading: ConnectionPlaces is thread-safe; the other types are values.
// Ownership: an AcceptedConnection owns its descriptor and its place.

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <utility>

#include "net/socket_address.h"
#include "net/unique_fd.h"
#include "sluice/env/mutex.h"

namespace sluice::listener {

/// Counts open connections.
class ConnectionPlaces {
 public:
  /// `freed` is called on the thread that gives a place back when somebody waits for one.
  ConnectionPlaces(int places_max, std::function<void()> freed)
      : places_max_(places_max), freed_(std::move(freed)) {}

  void Take() { ++taken_; }
  void Give() {
    --taken_;
    if (!is_waited_for_.exchange(false)) return;
    const env::MutexLock lock(mutex_);
    if (freed_) freed_();
  }
  /// When it returns true, `freed` will be called.
  [[nodiscard]] bool WaitIfFull() {
    if (taken_ < places_max_) return false;
    is_waited_for_ = true;
    // Again: a place that was given back before the flag was set has called nobody.
    return taken_ >= places_max_ || !is_waited_for_.exchange(false);
  }
  /// `freed` is not called any more when this returns.
  void EndWaiting() {
    const env::MutexLock lock(mutex_);
    freed_ = nullptr;
  }
  [[nodiscard]] int taken() const { return taken_; }

 private:
  const int places_max_;
  std::atomic<int> taken_{0};
  std::atomic<bool> is_waited_for_{false};
  env::Mutex mutex_;
  std::function<void()> freed_ ABSL_GUARDED_BY(mutex_);
};

/// Counts one open connection until it is destroyed. Ownership is shared, because a connection may
/// outlive the listener that accepted it.
class ConnectionPlace {
 public:
  ConnectionPlace() = default;
  explicit ConnectionPlace(std::shared_ptr<ConnectionPlaces> places) : places_(std::move(places)) {
    places_->Take();
  }
  ConnectionPlace(ConnectionPlace&&) noexcept = default;
  ConnectionPlace& operator=(ConnectionPlace&& other) noexcept {
    std::swap(places_, other.places_);
    return *this;
  }
  ConnectionPlace(const ConnectionPlace&) = delete;
  ConnectionPlace& operator=(const ConnectionPlace&) = delete;
  ~ConnectionPlace() {
    if (places_) places_->Give();
  }

 private:
  std::shared_ptr<ConnectionPlaces> places_;
};

/// On TLS, the handshake chooses what follows.
enum class Protocol : std::uint8_t { kTls, kHttp2, kHttp1 };

struct AcceptedConnection {
  net::UniqueFd fd;
  Protocol protocol = Protocol::kHttp1;
  bool is_loopback_listener = false;  ///< The listening socket has a loopback address.
  net::SocketAddress peer;
  ConnectionPlace place;  ///< To be released when the connection is closed.
};

/// Takes over connections from the listener.
class ConnectionSink {
 public:
  virtual ~ConnectionSink() = default;
  /// Called on the listener's thread; must not block.
  virtual void Take(AcceptedConnection connection) = 0;
};

}  // namespace sluice::listener
