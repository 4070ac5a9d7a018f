// SPDX-License-Identifier: Apache-2.0
#pragma once

// Decides when `consume --until-empty` exits. Pub/Sub's API has no call for the size of a backlog,
// so a subscription counts as empty when this process has nothing in progress, awaits none of its
// own retries, and an open stream has delivered nothing for a while although the service responds.
//
// That rule cannot see messages that others have leased or returned. For those, backlog_wait.h has
// the last word. It also ends the wait for a retry that another consumer has finished.
//
// Threading: any thread.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>

#include "cli/common/backlog_wait.h"
#include "sluice/consumer/broker.h"
#include "sluice/consumer/consumer.h"
#include "sluice/consumer/settings.h"
#include "sluice/env/circuit_breaker.h"
#include "sluice/env/monotonic_clock.h"
#include "sluice/env/mutex.h"
#include "sluice/time.h"

namespace sluice::cli {

/// The messages that this process is handling, or has returned and expects again.
class PendingMessages {
 public:
  using When = env::MonotonicTime;
  /// Beyond this many returned messages, the further ones are awaited until their time has passed,
  /// even if they arrive earlier.
  static constexpr std::size_t kReturnedMax = 100'000;

  /// A command begins and ends. Its message gets a disposition before or after the end.
  void OnBegin(std::string_view id);
  void OnEnd(When now);
  void OnDisposition(std::string_view id, const consumer::Disposition& disposition, When now);

  /// Since when nothing is pending, which may be in the future. Unset while a message is in
  /// progress. A returned message that does not come back, because another consumer got it, is
  /// pending until its delay and `service_backoff` have passed. A pause may have extended its delay
  /// to `held_until`.
  [[nodiscard]] std::optional<When> IdleSince(Duration service_backoff,
                                              When held_until = When::min()) const;
  /// Since when nothing is in progress. Unset unless a returned message has not come back.
  [[nodiscard]] std::optional<When> OnlyReturnedSince() const;

 private:
  mutable env::Mutex mutex_;
  std::int64_t running_ ABSL_GUARDED_BY(mutex_) = 0;
  std::int64_t unsettled_ ABSL_GUARDED_BY(mutex_) = 0;
  When last_activity_ ABSL_GUARDED_BY(mutex_);
  std::map<std::string, When, std::less<>> returned_ ABSL_GUARDED_BY(mutex_);  // ends of delays
  std::optional<When> overflow_ ABSL_GUARDED_BY(mutex_);  // the latest of those without an entry
};

struct EmptyWatch {
  const consumer::Consumer* consumer;
  consumer::Broker* broker;
  std::string subscription;
  const PendingMessages* pending;
  Duration idle;  // without a message
  BacklogWait* backlog;
  const env::CircuitBreaker* breaker = nullptr;
};

/// Blocks until the subscription counts as empty. Returns false if a stop is requested first.
[[nodiscard]] bool WaitUntilEmpty(const EmptyWatch& watch, const std::stop_token& stop);

}  // namespace sluice::cli
