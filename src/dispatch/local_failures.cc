// SPDX-License-Identifier: Apache-2.0
#include "dispatch/local_failures.h"

#include <algorithm>

namespace sluice::dispatch {
namespace {

constexpr Duration kUncountedSpan = absl::Hours(1);
// Each repetition writes to the log, so the delay grows to a tenth of the cause's age.
constexpr int kAgePerRepeatDelay = 10;
constexpr Duration kRepeatDelayMin = absl::Seconds(5);
constexpr Duration kRepeatDelayMax = absl::Minutes(1);

}  // namespace

Duration LocalFailures::NoteAndGetAge(LocalCause cause, env::MonotonicTime now) {
  env::MonotonicTime since = kAbsent;
  const bool is_new = StateOf(cause).since.compare_exchange_strong(since, now);
  return is_new ? absl::ZeroDuration() : absl::FromChrono(now - since);
}

Duration LocalFailures::Report(LocalCause cause, Duration age, const std::string& message) {
  StateOf(cause).count.fetch_add(1, std::memory_order_relaxed);
  if (observer_) observer_(kLocalCauseNames[static_cast<std::size_t>(cause)], message);
  const bool counts = age >= kUncountedSpan || (is_strict_ && cause != LocalCause::kSigningSecret);
  if (counts) return absl::ZeroDuration();
  return std::clamp(absl::Trunc(age / kAgePerRepeatDelay, absl::Seconds(1)), kRepeatDelayMin,
                    kRepeatDelayMax);
}

LocalFailureCounts LocalFailures::counts() const {
  LocalFailureCounts counts = {};
  std::ranges::transform(states_, counts.begin(), [](const State& state) {
    return state.count.load(std::memory_order_relaxed);
  });
  return counts;
}

}  // namespace sluice::dispatch
