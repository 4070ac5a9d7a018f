// SPDX-License-Identifier: Apache-2.0
#pragma once

// What signals mean to the commands. After a first stop signal, a second one exits the process
// immediately, which is safe, since everything acknowledged is durable.
//
// Threading: start handling signals before other threads start, so that they inherit the blocked
// signals. Then any thread; Signals::Wait from one.

#include <functional>
#include <set>
#include <stop_token>

#include "cli/common/exit_code.h"
#include "env/posix/signal_handler.h"
#include "sluice/env/mutex.h"
#include "sluice/time.h"

namespace sluice::cli {

/// Process managers and terminals often send a signal twice, to a process and to its group.
inline constexpr Duration kDuplicateSignalWindow = absl::Milliseconds(500);

/// SIGTERM and SIGINT request a stop. So does SIGHUP, unless there is an `on_hangup`.
[[nodiscard]] env::SignalHandler HandleSignals(std::function<void()> on_hangup = nullptr);

/// The result of a run that has an end, but was stopped by a signal before it got there. The
/// process dies of that signal when it exits, because only then does a shell abort its script after
/// Ctrl-C. Process 1 survives its own signal, and exits with the returned code: 128 plus the
/// signal's number. Requires: `signals` has received a stop signal.
[[nodiscard]] ExitCode Interrupted(const env::SignalHandler& signals);

/// Lets Interrupted take effect. Call it at the start of the program, so that the static objects
/// which are created later are destroyed before the process dies.
void PrepareInterruptedExit();

/// The events of the server's main thread. SIGHUP requests a reload, and SIGPIPE is ignored.
class Signals {
 public:
  /// The most urgent first. A cluster node posts kRestart, kElected and kFormatRaised.
  enum class Event : unsigned char {
    kStop,
    kRestart,
    kElected,
    kFormatRaised,
    kReload,
    kConfigChanged
  };

  Signals();

  /// Returns the next event. Several of one kind are merged, and kStop is final.
  Event Wait();
  void Post(Event event);
  /// Tells of a stop signal before Wait is called.
  [[nodiscard]] std::stop_token stop_token() const { return handler_.stop_token(); }

  /// Stops handling signals: later ones stay pending, even across an exec by the calling thread.
  /// Returns whether a stop was requested before.
  bool Release();

 private:
  env::Mutex mutex_;
  env::CondVar posted_;
  std::set<Event> pending_ ABSL_GUARDED_BY(mutex_);
  env::SignalHandler handler_;
  const std::stop_callback<std::function<void()>> on_stop_;
};

}  // namespace sluice::cli
