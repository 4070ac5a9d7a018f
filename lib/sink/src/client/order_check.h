// SPDX-License-Identifier: Apache-2.0
#pragma once

// Asks a Sluice server whether a queue is ordered. It remembers each answer, so a later change of
// a queue goes unnoticed.
//
// Threading: thread-safe. A question blocks all callers for up to two seconds.
// Failure: while the server is unreachable, refuses the token or lacks the queue, `Read` returns
// that error, and asks again once a second. If the server denies the question, the queue counts as
// not ordered, because servers up to 0.10.0 deny it to callers who may only create tasks. That
// answer lasts a minute, since the server may be upgraded or a role granted.

#include <absl/container/flat_hash_map.h>

#include <functional>
#include <string>
#include <string_view>
#include <utility>

#include "sluice/env/monotonic_clock.h"
#include "sluice/env/mutex.h"
#include "sluice/gcp/queue_reader.h"
#include "sluice/status.h"

namespace sluice::sink {

class OrderAnswers {
 public:
  /// Reads the header overrides of a queue.
  using Ask = std::function<StatusOr<gcp::QueueInfo>(const std::string& queue)>;

  OrderAnswers(Ask ask, const env::MonotonicClock& clock,
               std::function<void(std::string_view)> warn)
      : ask_(std::move(ask)), clock_(clock), warn_(std::move(warn)) {}

  [[nodiscard]] StatusOr<bool> Read(const std::string& queue);

 private:
  struct Answer {
    bool is_ordered = false;
    env::MonotonicTime until = env::MonotonicTime::max();
  };

  const Ask ask_;
  const env::MonotonicClock& clock_;
  const std::function<void(std::string_view)> warn_;
  env::Mutex mutex_;
  absl::flat_hash_map<std::string, Answer> answers_ ABSL_GUARDED_BY(mutex_);
  Status error_ ABSL_GUARDED_BY(mutex_);  // of the last question that got no answer
  env::MonotonicTime ask_at_ ABSL_GUARDED_BY(mutex_) = env::MonotonicTime::min();
  bool has_warned_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace sluice::sink
