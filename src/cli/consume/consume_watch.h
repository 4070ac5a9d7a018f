// SPDX-License-Identifier: Apache-2.0
#pragma once

// Decides when `consume --until-empty` exits. Pub/Sub's API has no call for the size of a backlog,
// so a subscription counts as empty when this process has nothing in progress, awaits none of its
// own retries, and an open stream has delivered nothing for a while although the service responds.
//
// That rule cannot see leased messages, such as those of a predecessor that crashed, or the
// messages behind them in an ordering key. On Sluice, we therefore also ask the admin API for the
// backlog. If that fails, because the caller lacks the permission or the server is not Sluice, the
// first rule decides alone.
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

 private:
  mutable env::Mutex mutex_;
  std::int64_t running_ ABSL_GUARDED_BY(mutex_) = 0;
  std::int64_t unsettled_ ABSL_GUARDED_BY(mutex_) = 0;
  When last_activity_ ABSL_GUARDED_BY(mutex_);
  std::map<std::string, When, std::less<>> returned_ ABSL_GUARDED_BY(mutex_);  // ends of delays
  std::optional<When> overflow_ ABSL_GUARDED_BY(mutex_);  // the latest of those without an entry
};

/// What Sluice reports about a subscription.
struct Backlog {
  std::uint64_t messages = 0;
  bool has_other_consumers = false;
};

/// Decides whether to wait for a backlog that the server does not deliver. Used by one thread.
class LeaseWait {
 public:
  explicit LeaseWait(Duration lease) : lease_(lease) {}

  /// Without another consumer, the leases belong to a predecessor and will expire. A run waits for
  /// them only once, for the length of a lease, so that it ends whatever holds the messages back.
  [[nodiscard]] bool ShouldWait(const Backlog& backlog, env::MonotonicTime now);

 private:
  const Duration lease_;
  std::optional<env::MonotonicTime> end_;
};

struct EmptyWatch {
  const consumer::Consumer* consumer;
  consumer::Broker* broker;
  std::string server;
  std::string subscription;
  const PendingMessages* pending;
  Duration idle;  // without a message
  Duration lease;
  const env::CircuitBreaker* breaker = nullptr;
};

/// Blocks until the subscription counts as empty, and returns the number of messages that are known
/// to be left. Returns nothing if a stop is requested first.
[[nodiscard]] std::optional<std::uint64_t> WaitUntilEmpty(const EmptyWatch& watch,
                                                          const std::stop_token& stop);

}  // namespace sluice::cli
