// SPDX-License-Identifier: Apache-2.0
#pragma once

// Event loop for many libcurl transfers on one thread, with epoll and curl_multi_socket_action. It
// does not know what they request.
//
// Idle connections stay registered with epoll, so that a request on a reused connection needs no
// epoll_ctl. libcurl's socket callbacks report when a socket is opened and closed, so no
// registration outlives its descriptor.
//
// Threading: one thread, except for Wake and connections_opened, which any thread may call.
// Ownership: easy handles belong to the caller, who removes each one it added.
// Failure: without descriptors or memory the process ends.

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

  /// An easy handle that can run here, and belongs to the caller. The first one initialises
  /// libcurl: until there is a request, a reactor costs nothing. The caller must set
  /// CURLOPT_OPENSOCKETFUNCTION to a function that calls OpenSocket or refuses.
  [[nodiscard]] CURL* NewHandle();
  /// Sets errno on failure: EMFILE if only reserved descriptors are left (descriptor_budget.h).
  [[nodiscard]] curl_socket_t OpenSocket(const curl_sockaddr& address);
  /// Whether OpenSocket would find a descriptor now.
  [[nodiscard]] bool HasDescriptor() const;

  /// When input, usually its end, arrived on an idle connection; nothing if Run has not seen any.
  [[nodiscard]] std::optional<env::MonotonicTime> IdleInputAt(int fd) {
    return SlotOf(fd).input_at;
  }

  /// Starts a transfer, which progresses in the next Run.
  void Add(CURL* easy);
  /// Ends a transfer, completed or not. Does not wait for a DNS lookup.
  void Remove(CURL* easy);

  /// Waits for events, at most until `until`, handles them, and reports completed transfers. These
  /// stay added; `completed` may call Add and Remove. Does not wait if `is_work_waiting` is true.
  void Run(env::MonotonicTime until, const std::function<bool()>& is_work_waiting,
           const Completed& completed);

  /// Ends the wait of Run. Call it after a change that makes `is_work_waiting` true; costs a system
  /// call only while Run is waiting.
  void Wake();

  [[nodiscard]] std::uint64_t connections_opened() const { return connections_opened_; }

 private:
  /// State of a descriptor in epoll and libcurl.
  struct Slot {
    std::uint32_t events = 0;    // registered with epoll; zero: not registered
    bool is_wanted = false;      // libcurl waits for events
    bool is_connection = false;  // opened by OpenSocket and not closed yet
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
  CURLM* multi_ = nullptr;  // null until there is a handle
  env::MonotonicTime timer_ = env::MonotonicTime::max();
  std::vector<Slot> slots_;  // by descriptor
  std::atomic<std::uint64_t> connections_opened_ = 0;
};

}  // namespace sluice::dispatch
