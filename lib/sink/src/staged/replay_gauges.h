// SPDX-License-Identifier: Apache-2.0
#pragma once

// Two gauges: the age of the oldest envelope, and the time until the earliest deadline.
//
// Threading: any thread. Ownership: the gauges share their state and may outlive the writer; the
// clock must outlive the metric group.

#include <memory>
#include <string_view>

#include "sluice/env/clock.h"
#include "sluice/env/mutex.h"
#include "sluice/sink/metrics.h"
#include "sluice/sink/staged/envelope_codec.h"

namespace sluice::sink {

/// The wall time in milliseconds since the epoch, the unit of envelopes.
[[nodiscard]] std::int64_t NowMillis(const env::Clock& clock);

/// Registers the gauges and updates their values.
class ReplayGauges {
 public:
  ReplayGauges(MetricGroup& metrics, std::string_view age_name, std::string_view budget_name,
               const env::Clock& clock);

  void Add(std::int64_t origin_millis, std::int64_t deadline_millis);
  void Set(const ReplaySnapshot& snapshot);
  /// Sets both gauges to -1.
  void Clear() { Set(ReplaySnapshot()); }

 private:
  struct State {
    env::Mutex mutex;
    ReplaySnapshot snapshot ABSL_GUARDED_BY(mutex);
  };
  std::shared_ptr<State> state_ = std::make_shared<State>();
};

}  // namespace sluice::sink
