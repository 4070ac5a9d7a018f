// SPDX-License-Identifier: Apache-2.0
#pragma once

// An event loop that runs many libcurl transfers on one thread, with epoll and
// curl_multi_socket_action. It does not know what the transfers request.
//
// Idle connections stay registered with epoll, so that a request on a reused connection needs no
// epoll_ctl. libcurl's socket callbacks report when a socket is opened and closed, so no
// registration outlives its descriptor.
//
// Threading: a reactor is used by one thread, but any thread may call Wake and connections_opened.
// Ownership: easy handles belong to the caller, who must remove each handle that it has added.
// Failure: the process aborts if the reactor lacks file descriptors or memory for its own use.

#include <curl/curl.h>

#include <atomic>
#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "sluice/env/monotonic_clock.h"

namespace sluice::dispatch {

class CurlReactor {
 public:
  using Completed = std::function<void(CURL* easy, CURLcode code)>;

  CurlReactor();
  ~CurlReactor();
  CurlReactor(const CurlReactor&) = delete;
  CurlReactor& operator=(const CurlReactor&) = delete;

  /// Returns a new easy handle that can run on this reactor and belongs to the caller. libcurl is
  /// initialised only for the first handle, so a reactor costs nothing until there is a request.
  /// The caller must set CURLOPT_OPENSOCKETFUNCTION to a function that either calls OpenSocket or
  /// refuses the connection.
  [[nodiscard]] CURL* NewHandle();
  /// Opens a socket for a connection. On failure, returns CURL_SOCKET_BAD and sets errno. The error
  /// is EMFILE if no descriptors are left apart from those that are reserved for the server's files
  /// (descriptor_budget.h).
  [[nodiscard]] curl_socket_t OpenSocket(const curl_sockaddr& address);
  /// Returns whether OpenSocket would find a free descriptor now.
  [[nodiscard]] bool HasDescriptor() const;

  /// Returns the time at which input arrived on the idle connection `fd`, or nullopt if Run has
  /// seen no input. Input on an idle connection usually means that the peer has closed the
  /// connection.
  [[nodiscard]] std::optional<env::MonotonicTime> IdleInputAt(int fd) {
    return SlotOf(fd).input_at;
  }

  /// Starts a transfer, which progresses in the next Run.
  void Add(CURL* easy);
  /// Ends a transfer, completed or not. Does not wait for a DNS lookup.
  void Remove(CURL* easy);

  /// Waits for events, at most until `until`, handles them, and reports each completed transfer to
  /// `completed`. A completed transfer stays in the reactor until it is removed. `completed` may
  /// call Add and Remove. Run does not wait if `is_work_waiting` returns true.
  void Run(env::MonotonicTime until, const std::function<bool()>& is_work_waiting,
           const Completed& completed);

  /// Ends the wait of Run. Call it after a change that makes `is_work_waiting` return true. It
  /// costs a system call only while Run is waiting.
  void Wake();

  [[nodiscard]] std::uint64_t connections_opened() const { return connections_opened_; }

 private:
  /// The state of a file descriptor in epoll and libcurl.
  struct Slot {
    /// The events that are registered with epoll, or zero if the descriptor is not registered.
    std::uint32_t events = 0;
    /// Whether libcurl is waiting for events on the descriptor.
    bool is_wanted = false;
    /// Whether OpenSocket has opened the descriptor and it is still open.
    bool is_connection = false;
    std::optional<env::MonotonicTime> input_at = {};
  };

  static int OnSocket(CURL* easy, curl_socket_t fd, int what, void* reactor, void* unused);
  static int OnTimer(CURLM* multi, long millis, void* reactor);
  static int OnClose(void* reactor, curl_socket_t fd);

  void CreateMultiHandle();
  Slot& SlotOf(int fd);
  void Want(int fd, int what);
  void Register(int operation, int fd, std::uint32_t events);
  void HandleEvent(int fd, std::uint32_t events);
  void FireTimer();
  /// Returns whether there was anything to report.
  bool ReportCompleted(const Completed& completed);

  int epoll_ = -1;
  int wake_ = -1;  // eventfd
  std::atomic<bool> is_waiting_ = false;
  CURLM* multi_ = nullptr;  // null until the first call of NewHandle
  env::MonotonicTime timer_ = env::MonotonicTime::max();
  std::vector<Slot> slots_;  // indexed by file descriptor
  std::atomic<std::uint64_t> connections_opened_ = 0;
};

}  // namespace sluice::dispatch
