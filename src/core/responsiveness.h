// SPDX-License-Identifier: Apache-2.0
#pragma once

// What a receiver has in flight, and how it has responded lately. A receiver is a key, a queue, a
// destination or a push subscription. sharing.h decides from this what it may take.
//
// Healthy receivers have mishaps too. So once a receiver has succeeded, a few failures in a row and
// one lost request are not held against it. A receiver that has never succeeded gets no such
// credit, because a thousand dead ones would use it to delay every new one.
//
// Threading: one thread. Failure: none.

#include <algorithm>
#include <cstdint>
#include <optional>

#include "absl/container/btree_set.h"
#include "sluice/time.h"

namespace sluice::core {

/// Requests in flight, or a limit on them.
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

/// When the oldest and the youngest of some open requests began.
struct StartRange {
  Time oldest = absl::InfiniteFuture();
  Time youngest = absl::InfinitePast();

  void Add(Time start) { *this = {std::min(oldest, start), std::max(youngest, start)}; }
};

/// kNotSent is a failure of this server, which says nothing about the receiver.
enum class RequestEnd : std::uint8_t { kSuccess, kFailure, kNoResponse, kNotSent };

class Responsiveness {
 public:
  void Started(const SentRequest& request);
  /// Requires: Started has got the same request.
  void Ended(const SentRequest& request, RequestEnd end, Time now);
  /// The part of Ended that also applies to a request which was not passed to Started.
  void Observed(const SentRequest& request, RequestEnd end, Time now);
  /// Begins a new record, because the receiver has been replaced. The requests that are open now
  /// count only for open() and MeanAge(), until each is passed to EndedAfterReset.
  void Reset();
  void EndedAfterReset(const SentRequest& request);

  [[nodiscard]] std::int32_t open() const {
    return static_cast<std::int32_t>(load_.slots + earlier_count_);
  }
  [[nodiscard]] const Load& load() const { return load_; }
  /// The open requests that have started since the last response.
  [[nodiscard]] const Load& unanswered() const { return unanswered_; }

  [[nodiscard]] std::optional<Time> last_success() const {
    return has_succeeded() ? std::optional(succeeded_at_) : std::nullopt;
  }
  [[nodiscard]] bool HasRecentSuccess(Time now) const;
  /// Whether it has had a recent success, and its open requests are not overdue. The oldest one
  /// does not count, because it may be lost.
  [[nodiscard]] bool IsResponding(Time now) const;
  /// Whether it has had a recent success, and its recent and open requests take under a second.
  [[nodiscard]] bool IsQuick(Time now) const;
  /// Whether it owes a response: it has an unanswered request, or two if it has ever succeeded.
  [[nodiscard]] bool owes_response() const { return unanswered_.slots > (has_succeeded() ? 1 : 0); }
  /// Whether the latest request that ended has failed.
  [[nodiscard]] bool has_failed() const { return failures_in_row_ > 0; }
  /// Whether it has failed several times in a row, or has only ever failed.
  [[nodiscard]] bool keeps_failing() const;
  [[nodiscard]] std::int64_t failures_in_row() const { return failures_in_row_; }
  /// Whether so few first attempts fail that a failure is due to its item, and not to the receiver.
  /// Retries do not count, because those of a few bad items can outnumber all other requests.
  [[nodiscard]] bool has_few_failures() const;
  [[nodiscard]] bool IsFailing(Time now) const { return keeps_failing() && !HasRecentSuccess(now); }

  /// Whether the open requests have taken much longer than the recent responses.
  [[nodiscard]] bool IsStalled(Time now) const;
  /// The average time for which the requests have been open.
  [[nodiscard]] Duration MeanAge(Time now) const;

 private:
  [[nodiscard]] bool has_succeeded() const { return succeeded_at_ != absl::InfinitePast(); }
  [[nodiscard]] bool IsOverdue(std::int64_t age_us, std::int64_t slack_us) const;
  [[nodiscard]] std::int64_t MeanAgeMicros(Time now) const;

  Load load_;
  Load unanswered_;
  Time succeeded_at_ = absl::InfinitePast();
  std::int64_t latency_us_ = 0;                   // the highest recent latency
  std::uint64_t start_sum_us_ = 0;                // of the open requests, modulo 2^64
  absl::btree_multiset<std::int64_t> starts_us_;  // of the same requests
  // The recent first attempts, including open ones. Earlier ones count for less and less.
  float first_attempts_ = 0;
  float first_failures_ = 0;
  std::int64_t failures_in_row_ = 0;
  // The open requests from before the last Reset.
  std::int64_t earlier_count_ = 0;
  std::uint64_t earlier_start_sum_us_ = 0;
};

}  // namespace sluice::core
