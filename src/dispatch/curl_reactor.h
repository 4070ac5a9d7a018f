// SPDX-License-Identifier: Apache-2.0
#pragma once

// Event loop for many libcurl transfers on one thread, with epoll and curl_multi_socket_action. It
// does not know what they request.
//
// Two things differ from the usual event loop, both for speed (docs/adr/0009 has measurements):
//  * Idle connections stay registered with epoll, so that a request on a reused connection
//    needs no epoll_ctl. libcurl's socket callbacks report when a socket is opened and closed,
//    so no registration outlives its descriptor.
//  * Transfers are spread over cells, each a multi handle of limited size, filled in order. libcurl
//    searches all connections to a host for an idle one; a cell limits this search, whatever the
//    number of open requests.
//
// Threading: one thread, except for Wake, which any thread may call.
// Ownership: easy handles belong to the caller, who removes each one it added.
// Failure: without descriptors or memory the process ends.

#include <curl/curl.h>

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

namespace sluice::dispatch {

class CurlReactor {
 public:
  struct Options {
    std::size_t transfers_per_cell = 128;
    /// Busy and idle connections of a cell; the one that was idle longest is closed first.
    std::size_t connections_per_cell = 192;
  };
  using Completed = std::function<void(CURL* easy, CURLcode code)>;

  explicit CurlReactor(const Options& options);
  ~CurlReactor();
  CurlReactor(const CurlReactor&) = delete;
  CurlReactor& operator=(const CurlReactor&) = delete;

  /// An easy handle that can run here, and belongs to the caller. The first one initialises
  /// libcurl: until there is a request, a reactor costs nothing. The caller must set
  /// CURLOPT_OPENSOCKETFUNCTION to a function that calls OpenSocket or refuses.
  [[nodiscard]] CURL* NewHandle();
  [[nodiscard]] curl_socket_t OpenSocket(const curl_sockaddr& address);

  /// Starts a transfer, which progresses in the next Run. Returns its cell.
  std::size_t Add(CURL* easy);
  /// Ends a transfer, completed or not. Does not wait for a DNS lookup.
  void Remove(CURL* easy, std::size_t cell);

  /// Waits for events, handles them, and reports completed transfers. These stay added; `completed`
  /// may call Add and Remove. Does not wait if `is_work_waiting` returns true.
  void Run(const std::function<bool()>& is_work_waiting, const Completed& completed);

  /// Ends the wait of Run. Call it after a change that makes `is_work_waiting` true; costs a system
  /// call only while Run is waiting.
  void Wake();

  [[nodiscard]] std::uint64_t connections_opened() const { return connections_opened_; }

 private:
  using SteadyClock = std::chrono::steady_clock;

  struct Cell {
    CurlReactor* reactor = nullptr;
    CURLM* multi = nullptr;
    std::size_t transfers = 0;
    std::optional<SteadyClock::time_point> timer;
    bool is_touched = false;  // may have completed transfers
  };

  /// State of a descriptor in epoll and libcurl.
  struct Slot {
    std::uint32_t events = 0;    // registered with epoll; zero: not registered
    bool is_wanted = false;      // libcurl waits for events
    bool is_connection = false;  // opened by OpenSocket and not closed yet
    Cell* cell = nullptr;
  };

  static int OnSocket(CURL* easy, curl_socket_t fd, int what, void* cell, void* unused);
  static int OnTimer(CURLM* multi, long millis, void* cell);
  static int OnClose(void* reactor, curl_socket_t fd);

  std::size_t CellWithRoom();
  Slot& SlotOf(int fd);
  void Want(Cell* cell, int fd, int what);
  void Register(int operation, int fd, std::uint32_t events);
  void HandleEvent(int fd, std::uint32_t events);
  void FireTimers();
  void ReportCompleted(const Completed& completed);
  [[nodiscard]] int WaitMillis() const;

  Options options_;
  int epoll_ = -1;
  int wake_ = -1;  // eventfd
  std::atomic<bool> is_waiting_ = false;
  CURLSH* share_ = nullptr;  // null until there is a handle
  std::vector<std::unique_ptr<Cell>> cells_;
  std::vector<Slot> slots_;  // by descriptor
  std::uint64_t connections_opened_ = 0;
};

}  // namespace sluice::dispatch
