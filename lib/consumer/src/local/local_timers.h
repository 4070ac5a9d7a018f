// SPDX-License-Identifier: Apache-2.0
#pragma once

// The time of a LocalBroker. It advances the service and the consumers' timers together.
//
// Threading: any thread; callbacks must not call Advance.
// Ownership: the context outlives it, and its callbacks are stopped before this is destroyed.

#include <map>

#include "absl/functional/any_invocable.h"
#include "local/local_context.h"
#include "sluice/consumer/timers.h"
#include "sluice/env/monotonic_clock.h"
#include "sluice/env/mutex.h"
#include "sluice/time.h"

namespace sluice::consumer {

class LocalTimers final : public Timers {
 public:
  /// Timers up to `short_wait` ahead fire without Advance.
  LocalTimers(LocalContext& context, Duration short_wait)
      : context_(context), short_wait_(short_wait), began_at_(context.service.now()) {}

  [[nodiscard]] env::MonotonicTime Now() const override;
  void At(env::MonotonicTime when, absl::AnyInvocable<void()> function) override;
  void AddWork(int count) override { context_.callbacks.AddWork(count); }

  void Advance(Duration span);

 private:
  [[nodiscard]] env::MonotonicTime FromService(Time time) const;
  [[nodiscard]] Time ToService(env::MonotonicTime time) const;
  /// Advances to the next time at which something is due, up to `end`. Returns false at `end`.
  bool Step(Time end);

  LocalContext& context_;
  const Duration short_wait_;
  const Time began_at_;
  std::multimap<Time, absl::AnyInvocable<void()>> functions_ ABSL_GUARDED_BY(context_.mutex);
};

}  // namespace sluice::consumer
