// SPDX-License-Identifier: Apache-2.0
#pragma once

// Sends many concurrent HTTP requests on its own thread. It does not retry: an exchange is one
// request on the wire, plus one for each redirect that it follows.
//
// Threading: Submit, Stop and stats from any thread; exchanges are called on the client's thread.
// Ownership: an exchange belongs to the client from Submit until it is finished.
// Failure: a failure of a request is its result. Submit never blocks and never fails; beyond
// `in_flight_max`, exchanges are finished with a failure.

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <thread>
#include <unordered_set>
#include <vector>

#include "dispatch/curl_reactor.h"
#include "dispatch/http_exchange.h"
#include "dispatch/http_transfer.h"
#include "dispatch/outbound_policy.h"
#include "dispatch/proxy_table.h"
#include "dispatch/route_cache.h"
#include "sluice/env/mutex.h"
#include "sluice/time.h"

namespace sluice::dispatch {

class HttpClient {
 public:
  struct Options {
    HttpTransferOptions transfer;
    CurlReactor::Options reactor;
    OutboundPolicy policy;
    ProxyTable proxies;
    /// Exchanges that are submitted and not finished. Each may need a file descriptor.
    std::size_t in_flight_max = 10'000;
  };

  struct Stats {
    std::uint64_t submitted = 0;
    std::uint64_t refused = 0;    // beyond in_flight_max
    std::uint64_t abandoned = 0;  // by Stop, without a result
    std::uint64_t open = 0;       // now
    std::uint64_t connections_opened = 0;
  };

  explicit HttpClient(const Options& options);
  /// Calls Stop without a grace period.
  ~HttpClient();
  HttpClient(const HttpClient&) = delete;
  HttpClient& operator=(const HttpClient&) = delete;

  /// After Stop, the exchange is destroyed without a call of Finished.
  void Submit(std::unique_ptr<HttpExchange> exchange);

  /// Accepts no further exchanges, waits at most `grace` for the open ones, then ends the rest
  /// without calling Finished. Blocks; must not be called on the client's thread or by two threads
  /// at a time. Idempotent.
  void Stop(Duration grace);

  [[nodiscard]] Stats stats() const;

 private:
  struct Submitted {
    std::unique_ptr<HttpExchange> exchange;
    bool is_refused = false;
  };

  void Run();
  void Start(Submitted submitted);
  void Finish(HttpTransfer* transfer);
  void AbandonAll();

  const Options options_;
  CurlReactor reactor_;

  mutable env::Mutex mutex_;
  env::CondVar all_closed_;
  std::vector<Submitted> inbox_ ABSL_GUARDED_BY(mutex_);
  bool is_accepting_ ABSL_GUARDED_BY(mutex_) = true;
  bool is_stopping_ ABSL_GUARDED_BY(mutex_) = false;

  std::atomic<std::uint64_t> open_ = 0;
  std::atomic<std::uint64_t> submitted_ = 0;
  std::atomic<std::uint64_t> refused_ = 0;
  std::atomic<std::uint64_t> abandoned_ = 0;
  std::atomic<std::uint64_t> connections_opened_ = 0;

  // Used by the client's thread only.
  RouteCache routes_;
  std::vector<std::unique_ptr<HttpTransfer>> transfers_;
  std::vector<HttpTransfer*> free_;
  std::unordered_set<HttpTransfer*> busy_;

  std::thread thread_;
};

}  // namespace sluice::dispatch
