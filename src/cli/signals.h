// SPDX-License-Identifier: Apache-2.0
#pragma once

// Signals as events: SIGTERM and SIGINT request a stop, SIGHUP a reload. A second stop signal ends
// the process at once, which is safe, since everything acknowledged is durable. Process managers
// and terminals often send a signal twice, to a process and to its group, so signals within
// kRepeatedSignalWindow count as one. SIGPIPE is ignored.
//
// Threading: construct it before other threads start, so that they inherit the blocked signals.
// `Wait` from one thread, the rest from any. One object a process.

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <mutex>
#include <optional>
#include <set>
#include <thread>

namespace sluice::cli {

inline constexpr auto kRepeatedSignalWindow = std::chrono::milliseconds(500);

/// Distinguishes a second stop request from a repetition of the first.
class StopRequests {
 public:
  using Moment = std::chrono::steady_clock::time_point;

  /// False for a second request.
  bool Take(Moment now) {
    if (!first_) first_ = now;
    return now - *first_ < kRepeatedSignalWindow;
  }
  [[nodiscard]] bool has_any() const { return first_.has_value(); }

 private:
  std::optional<Moment> first_;
};

class Signals {
 public:
  /// The most urgent first. Those of a cluster come by Post.
  enum class Event : unsigned char { kStop, kHandOver, kElected, kReload };

  Signals();
  Signals(const Signals&) = delete;
  Signals& operator=(const Signals&) = delete;
  ~Signals();

  /// Returns the next event. Several of one kind are merged.
  Event Wait();
  void Post(Event event);

  /// Takes no more signals: later ones stay pending, also over an exec by the calling thread.
  /// Returns whether a stop was requested before.
  bool Release();

 private:
  void Run();

  std::mutex mutex_;  // guards the two below
  std::condition_variable changed_;
  StopRequests stops_;
  std::set<Event> due_;
  std::once_flag is_released_;
  std::atomic<bool> is_ending_ = false;
  std::thread thread_;
};

}  // namespace sluice::cli
