// SPDX-License-Identifier: Apache-2.0
#include "telemetry/removal_log.h"

#include <algorithm>
#include <functional>

#include "telemetry/logging.h"
#include "telemetry/warning_limiter.h"

namespace sluice::telemetry {

void RemovalLog::Record(const core::Removal& removal) {
  bool begins_interval = false;
  {
    const env::MutexLock lock(mutex_);
    if (const auto loss = losses_.find({removal.cause, removal.resource}); loss != losses_.end())
      loss->second.removal.redriven += removal.redriven;
    if (removal.count == 0) return;
    totals_.at(static_cast<std::size_t>(removal.cause)) += removal.count;
    if (!core::DescribeRemoval(removal.cause).is_requested) Remember(removal);
    Subject subject{removal.cause, removal.resource};
    if (const auto known = unlogged_.find(subject); known != unlogged_.end()) {
      known->second += removal.count;
      return;
    }
    if (unlogged_.size() >= kRemovalSubjectsMax) {
      unlogged_[{removal.cause, "others"}] += removal.count;
      return;
    }
    begins_interval = unlogged_.empty();
    unlogged_.emplace(std::move(subject), 0);
  }
  Write(removal);
  // The mutex is not held here, because a stopped timer runs the job on this thread.
  if (begins_interval) timer_.PostAfter(kWarningInterval, [this] { Flush(); });
}

void RemovalLog::Remember(const core::Removal& removal) {
  const Time now = clock_.Now();
  const Subject subject{removal.cause, removal.resource};
  if (losses_.size() >= kRemovalSubjectsMax && !losses_.contains(subject)) {
    losses_.erase(std::ranges::min_element(
        losses_, {}, [](const auto& entry) { return entry.second.last_time; }));
  }
  Loss& loss = losses_[subject];
  if (loss.removal.count == 0 || now - loss.last_time >= core::kLossMemory)
    loss.removal = {removal.cause, removal.resource};
  loss.removal.count += removal.count;
  loss.last_time = now;
}

void RemovalLog::Write(core::Removal removal) {
  writer_.Post([&log = log_, removal = std::move(removal)] {
    const core::RemovalDescription cause = core::DescribeRemoval(removal.cause);
    log.Log(cause.is_requested ? LogLevel::kInfo : LogLevel::kWarn, "work_removed",
            {{"kind", cause.kind_name()},
             {"reason", cause.reason},
             {"resource", removal.resource},
             {"count", removal.count}});
  });
}

void RemovalLog::Flush() {
  std::map<Subject, std::uint64_t> sums;
  {
    const env::MutexLock lock(mutex_);
    sums.insert(unlogged_.begin(), unlogged_.end());
    unlogged_.clear();
  }
  for (const auto& [subject, count] : sums) {
    if (count > 0) Write({subject.first, subject.second, count});
  }
}

core::RemovalCounts RemovalLog::totals() const {
  const env::MutexLock lock(mutex_);
  return totals_;
}

std::vector<RemovalLog::Loss> RemovalLog::RecentLosses() const {
  const Time since = clock_.Now() - core::kLossMemory;
  std::vector<Loss> recent;
  {
    const env::MutexLock lock(mutex_);
    for (const auto& [subject, loss] : losses_) {
      if (loss.last_time > since) recent.push_back(loss);
    }
  }
  std::ranges::stable_sort(recent, std::greater(), &Loss::last_time);
  return recent;
}

void RemovalLog::ForgetLosses() {
  const env::MutexLock lock(mutex_);
  losses_.clear();
}

}  // namespace sluice::telemetry
