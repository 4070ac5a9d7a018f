// SPDX-License-Identifier: Apache-2.0
#include "cli/common/signals.h"

#include <poll.h>
#include <signal.h>
#include <unistd.h>

#include <atomic>
#include <cstdio>
#include <cstdlib>
#include <string_view>
#include <utility>

#include "cli/common/status_line.h"

namespace sluice::cli {
namespace {

std::atomic<int> g_interrupting_signal = 0;

void DieIfInterrupted() {
  const int signal = g_interrupting_signal;
  if (signal == 0) return;
  std::fflush(nullptr);
  ::signal(signal, SIG_DFL);
  sigset_t set;
  ::sigemptyset(&set);
  ::sigaddset(&set, signal);
  ::pthread_sigmask(SIG_UNBLOCK, &set, nullptr);
  ::raise(signal);
}

void ExitImmediately(int /*signal*/) {
  constexpr std::string_view kText = "sluice: received a second signal; exiting immediately\n";
  EraseStatusLine();
  // A reader that has stopped must not hold up this exit.
  if (pollfd output{STDERR_FILENO, POLLOUT, 0}; ::poll(&output, 1, 0) == 1) {
    [[maybe_unused]] const auto written = ::write(STDERR_FILENO, kText.data(), kText.size());
  }
  ::_exit(EXIT_FAILURE);
}

}  // namespace

env::SignalHandler HandleSignals(std::function<void()> on_hangup) {
  return env::SignalHandler({.stops_on_hangup = on_hangup == nullptr,
                             .on_hangup = std::move(on_hangup),
                             .duplicate_window = kDuplicateSignalWindow,
                             .on_second_stop = &ExitImmediately,
                             .blocks_signals = true,
                             .restores_actions = false});
}

ExitCode Interrupted(const env::SignalHandler& signals) {
  SLUICE_CHECK(signals.stop_requested(), "only a signal interrupts a run");
  g_interrupting_signal = signals.stop_signal();
  return static_cast<ExitCode>(kSignalExitBase + signals.stop_signal());
}

void PrepareInterruptedExit() { std::atexit(&DieIfInterrupted); }

Signals::Signals()
    : handler_(HandleSignals([this] { Post(Event::kReload); })),
      on_stop_(handler_.stop_token(), [this] { Post(Event::kStop); }) {
  ::signal(SIGPIPE, SIG_IGN);
}

Signals::Event Signals::Wait() {
  const env::MutexLock lock(mutex_);
  while (pending_.empty()) posted_.Wait(mutex_);
  const Event event = *pending_.begin();
  if (event != Event::kStop) pending_.erase(event);
  return event;
}

void Signals::Post(Event event) {
  const env::MutexLock lock(mutex_);
  pending_.insert(event);
  posted_.NotifyOne();
}

bool Signals::Release() {
  handler_.Release();
  return handler_.stop_requested();
}

}  // namespace sluice::cli
