// SPDX-License-Identifier: Apache-2.0
#pragma once

// Tracks what a receiver has in flight, and how it has responded lately. A receiver is a key, a
// queue, a destination or a push subscription. sharing.h uses this record to decide how many
// requests the receiver may have.
//
// Even a healthy receiver fails now and then. Once a receiver has succeeded, we therefore tolerate
// four failures in a row and one lost request. We tolerate neither from a receiver that has never
// succeeded. Otherwise, the extra requests of a thousand dead receivers would delay every new
// receiver.
//
// Threading: one thread. Failure: none.

#include <algorithm>
#include <cstdint>
#include <optional>

#include "absl/container/btree_set.h"
#include "sluice/time.h"

namespace sluice::core {

/// A receiver that has succeeded "keeps failing" after this many failures in a row. With 30 %
/// errors, one request in 600 begins such a run. A higher number would let receivers that go down
/// together compete with the healthy ones for longer.
inline constexpr std::int64_t kSeveralFailures = 5;

/// The number and the size of requests in flight, or a limit on them.
struct Load {
  std::int64_t slots = 0;
  std::int64_t bytes = 0;

  void Add(std::int64_t request_bytes) { *this = {slots + 1, bytes + request_bytes}; }
  void Remove(std::int64_t request_bytes) { *this = {slots - 1, bytes - request_bytes}; }
};

struct SentRequest {
  Time start_time;
  std::int64_t bytes = 0;
  bool is_retry = false;
};

/// The start times of the oldest and the youngest request in a set of open requests.
struct StartRange {
  Time oldest = absl::InfiniteFuture();
  Time youngest = absl::InfinitePast();

  void Add(Time start) { *this = {std::min(oldest, start), std::max(youngest, start)}; }
};

/// How a request ended. kNotSent means that this server failed, which says nothing about the
/// receiver.
enum class RequestEnd : std::uint8_t { kSuccess, kFailure, kNoResponse, kNotSent };

class Responsiveness {
 public:
  void Started(const SentRequest& request);
  /// Requires: the same request was passed to Started.
  void Ended(const SentRequest& request, RequestEnd end, Time now);
  /// Learns from the outcome of a request without changing the load. Use it for a request that was
  /// not passed to Started.
  void Observed(const SentRequest& request, RequestEnd end, Time now);
  /// Forgets everything that was learned about the receiver, for example because a key has a new
  /// URL. Requests that are still open count only for open() and MeanAge(). Pass each of them to
  /// EndedAfterReset when it ends.
  void Reset();
  void EndedAfterReset(const SentRequest& request);

  [[nodiscard]] std::int32_t open() const {
    return static_cast<std::int32_t>(load_.slots + earlier_count_);
  }
  [[nodiscard]] const Load& load() const { return load_; }
  /// Returns the "unanswered" requests, which are the open requests that have started since the
  /// last response.
  [[nodiscard]] const Load& unanswered() const { return unanswered_; }

  [[nodiscard]] std::optional<Time> last_success() const {
    return has_succeeded() ? std::optional(succeeded_at_) : std::nullopt;
  }
  /// Returns whether a request has succeeded within the last minute.
  [[nodiscard]] bool HasRecentSuccess(Time now) const;
  /// Returns whether the receiver has a recent success and its open requests are not overdue. They
  /// are overdue if their mean age exceeds four times the recent latency plus a second. The oldest
  /// request is left out, because it may be lost.
  [[nodiscard]] bool IsResponding(Time now) const;
  /// Returns whether the receiver has a recent success, and both its recent latency and the mean
  /// age of its open requests are under a second.
  [[nodiscard]] bool IsQuick(Time now) const;
  /// Returns whether the receiver may be hanging, because it has an unanswered request. If the
  /// receiver has ever succeeded, one lost request is tolerated, so it takes two unanswered
  /// requests.
  [[nodiscard]] bool owes_response() const { return unanswered_.slots > (has_succeeded() ? 1 : 0); }
  /// Returns whether the request that ended last was a failure.
  [[nodiscard]] bool has_failed() const { return failures_in_row_ > 0; }
  /// Returns whether the receiver has failed five times in a row, or has only ever failed.
  [[nodiscard]] bool keeps_failing() const;
  [[nodiscard]] std::int64_t failures_in_row() const { return failures_in_row_; }
  /// Returns whether less than an eighth of the recent first attempts have failed. We then blame a
  /// failure on its task or message, and not on the receiver. Retries do not count, because the
  /// retries of a few bad items can outnumber all other requests.
  [[nodiscard]] bool has_few_failures() const;
  [[nodiscard]] bool IsFailing(Time now) const { return keeps_failing() && !HasRecentSuccess(now); }

  /// Returns whether the mean age of the open requests exceeds four times the recent latency plus
  /// three seconds.
  [[nodiscard]] bool IsStalled(Time now) const;
  /// Returns the average time for which the requests have been open.
  [[nodiscard]] Duration MeanAge(Time now) const;

 private:
  [[nodiscard]] bool has_succeeded() const { return succeeded_at_ != absl::InfinitePast(); }
  [[nodiscard]] bool IsOverdue(std::int64_t age_us, std::int64_t slack_us) const;
  [[nodiscard]] std::int64_t MeanAgeMicros(Time now) const;

  Load load_;
  Load unanswered_;
  Time succeeded_at_ = absl::InfinitePast();
  /// The highest recent latency. It decays by an eighth with each faster response.
  std::int64_t latency_us_ = 0;
  /// The sum of the start times of the open requests, modulo 2^64.
  std::uint64_t start_sum_us_ = 0;
  /// The start times of the open requests.
  absl::btree_multiset<std::int64_t> starts_us_;
  // The numbers of recent first attempts, including open ones, and of their failures. Both are
  // halved from time to time (exponential decay).
  float first_attempts_ = 0;
  float first_failures_ = 0;
  std::int64_t failures_in_row_ = 0;
  // The open requests from before the last Reset.
  std::int64_t earlier_count_ = 0;
  std::uint64_t earlier_start_sum_us_ = 0;
};

}  // namespace sluice::core
