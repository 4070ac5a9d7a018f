// SPDX-License-Identifier: Apache-2.0
#pragma once

// Sends many concurrent HTTP requests on its own threads. The caller submits each request as an
// HttpExchange, an object that describes the request and receives its result. The client does not
// retry: an exchange is one request on the wire, plus one for each redirect that it follows.
//
// Threading: any thread may call Submit, Stop and stats. The client calls the methods of an
// exchange on its own threads.
// Ownership: an exchange belongs to the client from Submit until it has received its result.
// Failure: Submit never blocks and never fails. If a request fails, the failure is the result of
// its exchange. An exchange that would exceed `in_flight_max` is not sent, and gets a failure as
// its result.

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
    /// The exchanges that were not sent because `in_flight_max` was reached.
    std::uint64_t refused = 0;
    /// The exchanges that got no result because the client was stopped.
    std::uint64_t abandoned = 0;
    /// The exchanges that are open now, which means submitted and not yet finished.
    std::uint64_t open = 0;
    std::uint64_t connections_opened = 0;
    /// The failures that were this server's own fault, summed over all clients that share the same
    /// LocalFailures object.
    LocalFailureCounts local_failures = {};
  };

  explicit HttpClient(const Options& options);
  /// Calls Stop without a grace period.
  ~HttpClient();
  HttpClient(const HttpClient&) = delete;
  HttpClient& operator=(const HttpClient&) = delete;

  /// Queues an exchange for sending. After Stop, the exchange is destroyed without a call of
  /// Finished.
  void Submit(std::unique_ptr<HttpExchange> exchange);

  /// Aborts the open exchanges whose IsCancelled returns true. Does not wait for them to end.
  void EndCancelled();

  /// Stops accepting exchanges, waits at most `grace` for the open exchanges, and then ends any
  /// that are still open without calling Finished. The call blocks, and it is safe to repeat. It
  /// must not be made on one of the client's threads, or by two threads at a time.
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
  /// The client's own counters. stats() adds the connections, which the workers count, and the
  /// local failures.
  Stats counts_ ABSL_GUARDED_BY(mutex_);
  absl::flat_hash_map<std::size_t, std::size_t> open_by_destination_ ABSL_GUARDED_BY(mutex_);
  std::vector<std::unique_ptr<HttpWorker>> workers_;
};

}  // namespace sluice::dispatch
