// SPDX-License-Identifier: Apache-2.0
#pragma once

// The thread that runs the lane. It takes commands and events from the inbox, closes frames when
// the FramePacer says so, and sleeps in between. It also makes the lane's counters available to
// other threads.
//
// Threading: one thread calls Start and Stop. Any thread may call the other methods. After Start,
// no other thread may use the lane.
// Ownership: the inbox, the lane, the clock and the listener must outlive this object.

#include <atomic>
#include <thread>

#include "engine/engine.h"
#include "engine/lane/lane.h"
#include "engine/threads/frame_pacer.h"
#include "engine/threads/inbox.h"
#include "engine/threads/stopwatch.h"
#include "sluice/env/clock.h"
#include "sluice/env/monotonic_clock.h"
#include "sluice/env/mutex.h"

namespace sluice::engine {

class LaneThread {
 public:
  /// An idle lane reads the clock this often, to notice when somebody sets it forward.
  static constexpr Duration kSleepMax = absl::Seconds(1);

  /// `listener` may be null.
  LaneThread(Inbox& inbox, Lane& lane, env::Clock& clock, EngineListener* listener,
             FramePacer pacer);

  void Start();
  /// Waits at most `grace` for the attempts in flight, and returns when all accepted work is
  /// durable and in the store. Call it after Inbox::Close. It does nothing if the thread is not
  /// running.
  void Stop(Duration grace);
  [[nodiscard]] bool is_running() const { return thread_.joinable(); }

  /// Returns the engine's time, which is never earlier than the time of any reply so far.
  [[nodiscard]] Time now() const { return FromMicros(now_us_); }
  /// Returns the lane's metrics as of its last Lane::FinishRound. The engine fills in the fields
  /// for the inbox, the committer, the log and the store.
  [[nodiscard]] EngineMetrics Metrics() const;
  /// Runs during each round. The lane's host stops it while it commits a frame on this thread.
  [[nodiscard]] Stopwatch& busy_watch() { return busy_watch_; }
  [[nodiscard]] const Stopwatch& busy_watch() const { return busy_watch_; }

 private:
  void Run();
  void OnEvent(LaneEvent& event, const env::ClockReading& now);
  void FinishRound(std::size_t commands, const env::ClockReading& now);
  void ReportClock();
  void PublishMetrics();

  [[nodiscard]] std::size_t BytesToWaitFor() const;
  [[nodiscard]] std::size_t CommandsToWaitFor(bool is_nothing_waiting, Duration until_hold) const;
  [[nodiscard]] Duration SleepFor(bool is_nothing_waiting, Duration until_hold, Time stop_at) const;
  /// Returns the time until the commit in progress has lasted so long that commands should stay in
  /// the inbox. It is infinite if there is no such commit.
  [[nodiscard]] Duration UntilHold() const;
  [[nodiscard]] bool IsStopped(bool is_nothing_waiting, Time stop_at) const;

  Inbox& inbox_;
  Lane& lane_;
  env::Clock& clock_;
  EngineListener* const listener_;

  // Only the lane's thread uses these fields.
  FramePacer pacer_;
  env::MonotonicTime frame_closed_at_;
  bool is_space_low_ = false;
  bool is_clock_skewed_ = false;

  Stopwatch busy_watch_;
  std::atomic<std::int64_t> now_us_ = 0;
  std::atomic<bool> is_stopping_ = false;
  env::Mutex stop_mutex_;
  Duration stop_grace_ ABSL_GUARDED_BY(stop_mutex_);
  mutable env::Mutex metrics_mutex_;
  EngineMetrics metrics_ ABSL_GUARDED_BY(metrics_mutex_);

  std::thread thread_;
};

}  // namespace sluice::engine
