// SPDX-License-Identifier: Apache-2.0
#pragma once

// Turns the first SIGTERM or SIGINT into a stop request, and lets the second one end the process.
// Any thread may receive the signals, so a library can use it in a process that it does not own.
//
// Threading: any thread may call any method. Callbacks, including those on the stop token, run on
// the handler's own thread and must not release it. Of several objects, only the newest receives
// signals.

#include <semaphore.h>
#include <signal.h>

#include <atomic>
#include <functional>
#include <mutex>
#include <stop_token>
#include <thread>
#include <vector>

#include "sluice/time.h"

namespace sluice::env {

struct SignalOptions {
  /// SIGHUP is a stop signal, too.
  bool stops_on_hangup = false;
  /// Otherwise: called on SIGHUP. With neither, SIGHUP keeps its action.
  std::function<void()> on_hangup = nullptr;
  /// Stop signals within this time of the first count as duplicates of it.
  Duration duplicate_window = absl::ZeroDuration();
  /// The action for later stop signals: SIG_DFL or an async-signal-safe function.
  void (*on_second_stop)(int) = SIG_DFL;
  /// Permanently blocks the signals in the constructing thread, and so in the threads that it
  /// starts. If it is the only thread, signals interrupt no system call, and after Release they
  /// stay pending, even across an exec.
  bool blocks_signals = false;
  /// Release restores the previous actions. Otherwise a late duplicate remains harmless.
  bool restores_actions = true;
};

class SignalHandler {
 public:
  explicit SignalHandler(SignalOptions options = {});
  SignalHandler(const SignalHandler&) = delete;
  SignalHandler& operator=(const SignalHandler&) = delete;
  ~SignalHandler();

  [[nodiscard]] std::stop_token stop_token() const { return stop_.get_token(); }
  /// True as soon as a stop signal was delivered, slightly before the token reports it.
  [[nodiscard]] bool stop_requested() const { return stop_signal_ != 0; }
  /// The number of the first stop signal, or 0 if there was none.
  [[nodiscard]] int stop_signal() const { return stop_signal_; }

  /// Whether the newest handler has received a stop signal. If the calling thread blocks signals,
  /// this includes one that has been sent but not delivered yet.
  [[nodiscard]] static bool WasStopSignalSent();

  /// Stops handling signals and waits for running callbacks. Idempotent.
  void Release();

 private:
  struct Watched {
    int signal;
    bool is_stop;
    struct sigaction previous = {};
  };

  static void OnSignal(int signal);
  void Run(const std::stop_token& released);
  void SetMask(int how) const;

  const SignalOptions options_;
  std::vector<Watched> watched_;
  sem_t wakeup_{};  // unlike a condition variable, async-signal-safe
  std::atomic<int> stop_signal_ = 0;
  std::atomic<bool> has_hangup_ = false;
  std::stop_source stop_;
  std::once_flag is_released_;
  std::jthread thread_;
};

/// Whether the process ignores SIGHUP, as under `nohup`. A hangup then requests no stop.
[[nodiscard]] bool IsHangupIgnored();

}  // namespace sluice::env
