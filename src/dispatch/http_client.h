// SPDX-License-Identifier: Apache-2.0
#pragma once

// Sends many concurrent HTTP requests on its own threads. It does not retry: an exchange is one
// request on the wire, plus one for each redirect that it follows.
//
// Threading: Submit, Stop and stats from any thread; exchanges are called on the client's threads.
// Ownership: an exchange belongs to the client from Submit until it is finished.
// Failure: a failure of a request is its result. Submit never blocks and never fails; beyond
// `in_flight_max`, exchanges are finished with a failure.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "dispatch/http_exchange.h"
#include "dispatch/http_options.h"
#include "dispatch/local_failures.h"
#include "sluice/env/mutex.h"
#include "sluice/time.h"

namespace sluice::dispatch {

class HttpWorker;

class HttpClient {
 public:
  using Options = HttpClientOptions;

  struct Stats {
    std::uint64_t submitted = 0;
    std::uint64_t refused = 0;    // beyond in_flight_max
    std::uint64_t abandoned = 0;  // by Stop, without a result
    std::uint64_t open = 0;       // now
    std::uint64_t connections_opened = 0;
    LocalFailureCounts local_failures = {};  // of all clients that share the LocalFailures
  };

  explicit HttpClient(const Options& options);
  /// Calls Stop without a grace period.
  ~HttpClient();
  HttpClient(const HttpClient&) = delete;
  HttpClient& operator=(const HttpClient&) = delete;

  /// After Stop, the exchange is destroyed without a call of Finished.
  void Submit(std::unique_ptr<HttpExchange> exchange);

  /// Aborts the open exchanges for which IsCancelled holds. Does not wait for them.
  void EndCancelled();

  /// Accepts no further exchanges, waits at most `grace` for the open ones, then ends the rest
  /// without calling Finished. Blocks; must not be called on the client's thread or by two threads
  /// at a time. Idempotent.
  void Stop(Duration grace);

  [[nodiscard]] Stats stats() const;

 private:
  [[nodiscard]] HttpWorker& ChooseWorker(std::size_t destination)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void OnClosed(const HttpExchange& exchange);

  const Options options_;
  mutable env::Mutex mutex_;
  env::CondVar all_closed_;
  bool is_accepting_ ABSL_GUARDED_BY(mutex_) = true;
  Stats counts_ ABSL_GUARDED_BY(mutex_);  // the workers count the connections
  absl::flat_hash_map<std::size_t, std::size_t> open_by_destination_ ABSL_GUARDED_BY(mutex_);
  std::vector<std::unique_ptr<HttpWorker>> workers_;
};

}  // namespace sluice::dispatch
