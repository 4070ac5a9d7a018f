// SPDX-License-Identifier: Apache-2.0
#include "cli/signals.h"

#include <pthread.h>
#include <signal.h>
#include <unistd.h>

#include <cstdlib>
#include <string_view>

namespace sluice::cli {
namespace {

/// Ends our own thread.
constexpr int kEndSignal = SIGUSR2;

sigset_t Watched() {
  sigset_t set;
  ::sigemptyset(&set);
  for (const int signal : {SIGTERM, SIGINT, SIGHUP, kEndSignal}) ::sigaddset(&set, signal);
  return set;
}

[[noreturn]] void ExitAtOnce() {
  constexpr std::string_view kText = "sluice: stopped at once by a second signal\n";
  [[maybe_unused]] const auto written = ::write(STDERR_FILENO, kText.data(), kText.size());
  ::_exit(EXIT_FAILURE);
}

}  // namespace

Signals::Signals() {
  ::signal(SIGPIPE, SIG_IGN);
  const sigset_t watched = Watched();
  ::pthread_sigmask(SIG_BLOCK, &watched, nullptr);
  thread_ = std::thread([this] { Run(); });
}

Signals::~Signals() { Release(); }

Signals::Event Signals::Wait() {
  std::unique_lock lock(mutex_);
  changed_.wait(lock, [this] { return stops_.has_any() || !due_.empty(); });
  if (stops_.has_any()) return Event::kStop;
  return due_.extract(due_.begin()).value();
}

void Signals::Post(Event event) {
  const std::lock_guard lock(mutex_);
  due_.insert(event);
  changed_.notify_one();
}

bool Signals::Release() {
  std::call_once(is_released_, [this] {
    is_ending_ = true;
    ::pthread_kill(thread_.native_handle(), kEndSignal);
    thread_.join();
  });
  const std::lock_guard lock(mutex_);
  return stops_.has_any();
}

void Signals::Run() {
  const sigset_t watched = Watched();
  while (true) {
    int signal = 0;
    if (::sigwait(&watched, &signal) != 0) continue;
    if (signal == kEndSignal && is_ending_) return;
    if (signal == kEndSignal) continue;  // from another process
    const std::lock_guard lock(mutex_);
    if (signal == SIGHUP) {
      due_.insert(Event::kReload);
    } else if (!stops_.Take(std::chrono::steady_clock::now())) {
      ExitAtOnce();
    }
    changed_.notify_one();
  }
}

}  // namespace sluice::cli
