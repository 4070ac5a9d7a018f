// SPDX-License-Identifier: Apache-2.0
#include "engine/threads/watchdog.h"

#include <cstddef>
#include <optional>
#include <utility>

namespace sluice::engine {

void Watchdog::Start(std::function<Activity()> look) {
  look_ = std::move(look);
  TickLater();
}

// The delay begins again at each tick, so a suspended process does not catch up on missed ticks.
void Watchdog::TickLater() {
  thread_.PostAfter(kTick, [this] {
    Tick(look_());
    TickLater();
  });
}

void Watchdog::Stop() {
  thread_.Stop();
  Tick({});
}

void Watchdog::Sightings::Add(std::uint64_t seen_run) {
  if (std::exchange(run, seen_run) != seen_run) ticks = 0;
  if (run != Stopwatch::kNoRun) ++ticks;
}

void Watchdog::Tick(const Activity& activity) {
  if (activity.commit != commit_.run) journal_ticks_ = 0;
  if (activity.is_awaiting_journal) ++journal_ticks_;
  commit_.Add(activity.commit);
  round_.Add(activity.round);

  std::optional<Stall> stall;
  if (commit_.ticks >= kStallTicks) {
    // A commit in a cluster waits for the journal and the disk in turn, so the majority decides.
    const bool is_journal = 2 * journal_ticks_ > commit_.ticks;
    stall = Stall{is_journal ? StallCause::kJournal : StallCause::kDisk, commit_.ticks * kTick};
  } else if (round_.ticks >= kStallTicks) {
    stall = Stall{StallCause::kCpu, round_.ticks * kTick};
  }

  env::MutexLock lock(mutex_);
  const std::optional<Stall> before = std::exchange(stats_.current, stall);
  if (stall && !before) ++stats_.counts.at(static_cast<std::size_t>(stall->cause));
  lock.Unlock();
  if (listener_ == nullptr) return;
  if (stall && !before) listener_->OnStallBegan(*stall);
  if (before && !stall) listener_->OnStallEnded(*before);
}

StallStats Watchdog::stats() const {
  const env::MutexLock lock(mutex_);
  return stats_;
}

}  // namespace sluice::engine
