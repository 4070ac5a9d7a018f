// SPDX-License-Identifier: Apache-2.0
#pragma once

// Notices a commit, or a round of the lane, that lasts several seconds. It needs a thread of its
// own, because every other thread of the engine can be the one that hangs.
//
// The watchdog looks at the engine once a second, and counts how often it has seen the same commit
// or round. It compares no times, so neither a virtual clock nor a suspended process looks like a
// stall.
//
// Threading: one thread at a time may call Tick. Any thread may call stats.
// Ownership: the listener must outlive this object.

#include <cstdint>
#include <functional>

#include "engine/engine.h"
#include "engine/load_stats.h"
#include "engine/threads/stopwatch.h"
#include "env/thread_pool.h"
#include "sluice/env/mutex.h"

namespace sluice::engine {

class Watchdog {
 public:
  static constexpr Duration kTick = absl::Seconds(1);
  /// A run that this many ticks have seen has lasted at least three seconds.
  static constexpr int kStallTicks = 4;

  /// What the engine does at one moment. The numbers are those of Stopwatch::current_run.
  struct Activity {
    std::uint64_t commit = Stopwatch::kNoRun;
    bool is_awaiting_journal = false;
    std::uint64_t round = Stopwatch::kNoRun;
  };

  /// `listener` may be null.
  explicit Watchdog(EngineListener* listener) : listener_(listener) {}

  /// Calls Tick with the result of `look` once a second, until Stop.
  void Start(std::function<Activity()> look);
  /// Also reports the end of a stall that the last tick has still seen.
  void Stop();
  void Tick(const Activity& activity);

  [[nodiscard]] StallStats stats() const;

 private:
  /// Counts the consecutive ticks that have seen the same run.
  struct Sightings {
    void Add(std::uint64_t seen_run);

    std::uint64_t run = Stopwatch::kNoRun;
    int ticks = 0;
  };

  void TickLater();

  EngineListener* const listener_;
  std::function<Activity()> look_;
  Sightings commit_;
  Sightings round_;
  int journal_ticks_ = 0;  // the ticks at which the current commit waited for the journal

  mutable env::Mutex mutex_;
  StallStats stats_ ABSL_GUARDED_BY(mutex_);

  env::ThreadPool thread_{{.name = "watchdog"}};  // last, because its job uses the other members
};

}  // namespace sluice::engine
