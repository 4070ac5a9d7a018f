// SPDX-License-Identifier: Apache-2.0
#pragma once

// Appends records to the first partition of a topic, each at once, and reports their offsets when
// all replicas that are in sync have them. Retries may store a record twice or out of order.
//
// The time-out of librdkafka includes the time in its queue. So it gets a few megabytes at a time,
// and the rest waits here for as long as those succeed. The caller limits how much that is.
//
// Threading: Append from any thread, TakeResults from one at a time.
// Failure: UNAVAILABLE after about 10 s without progress; FAILED_PRECONDITION if sending the record
// again would not help.

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <deque>
#include <memory>
#include <string_view>
#include <utility>
#include <vector>

#include "kafka/client.h"
#include "kafka/suspicion.h"
#include "sluice/env/monotonic_clock.h"
#include "sluice/env/mutex.h"
#include "sluice/status.h"

namespace sluice::kafka {

class Writer {
 public:
  /// The largest record or batch of records that a broker gets, with Kafka's own headers.
  static constexpr int kBatchBytesMax = 1'000'000;

  struct Result {
    std::uint64_t tag = 0;
    StatusOr<std::int64_t> offset;
  };

  /// Errors: those of Client.
  static StatusOr<std::unique_ptr<Writer>> Make(ClientOptions options);

  [[nodiscard]] const Client& client() const { return *client_; }

  /// The record is `header` followed by `body`. Does not wait.
  void Append(std::uint64_t tag, std::string_view header, std::string_view body);
  /// One for each append. Does not wait. To be called several times a second, also without events.
  std::vector<Result> TakeResults();

 private:
  struct Free {
    void operator()(char* bytes) const { std::free(bytes); }
  };
  struct Unsent {
    std::uint64_t tag = 0;
    std::unique_ptr<char, Free> bytes;  // librdkafka takes them over
    std::size_t size = 0;
  };
  struct Failure {
    Result result;
    env::MonotonicTime report_at;
  };

  explicit Writer(std::unique_ptr<Client> client) : client_(std::move(client)) {}
  // These need the mutex.
  void Send() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Fail(std::uint64_t tag, rd_kafka_resp_err_t error) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  Status Explain(rd_kafka_resp_err_t error, env::MonotonicTime now)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const std::unique_ptr<Client> client_;
  env::Mutex mutex_;
  std::deque<Unsent> unsent_ ABSL_GUARDED_BY(mutex_);
  std::size_t bytes_in_flight_ ABSL_GUARDED_BY(mutex_) = 0;
  std::deque<Failure> failures_ ABSL_GUARDED_BY(mutex_);
  Suspicion suspicion_ ABSL_GUARDED_BY(mutex_);  // that the topic is gone
};

}  // namespace sluice::kafka
