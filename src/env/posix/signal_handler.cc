// SPDX-License-Identifier: Apache-2.0
#include "env/posix/signal_handler.h"

#include <algorithm>
#include <cerrno>
#include <utility>

#include "env/sleep.h"

namespace sluice::env {
namespace {

std::atomic<SignalHandler*> g_signal_handler = nullptr;
std::atomic<int> g_signals_in_flight = 0;  // calls that may use g_signal_handler

void SetSignalAction(int signal, void (*function)(int), struct sigaction* previous) {
  struct sigaction action = {};
  action.sa_handler = function;
  action.sa_flags = SA_RESTART;
  ::sigaction(signal, &action, previous);
}

}  // namespace

bool IsHangupIgnored() {
  struct sigaction action = {};
  return ::sigaction(SIGHUP, nullptr, &action) == 0 && action.sa_handler == SIG_IGN;
}

SignalHandler::SignalHandler(SignalOptions options)
    : options_(std::move(options)), watched_{{SIGTERM, true}, {SIGINT, true}} {
  if (options_.stops_on_hangup ? !IsHangupIgnored() : options_.on_hangup != nullptr) {
    watched_.push_back({SIGHUP, options_.stops_on_hangup});
  }
  if (options_.blocks_signals) SetMask(SIG_BLOCK);
  ::sem_init(&wakeup_, 0, 0);
  g_signal_handler = this;
  for (Watched& each : watched_) SetSignalAction(each.signal, &OnSignal, &each.previous);
  thread_ = std::jthread([this](const std::stop_token& released) { Run(released); });
}

SignalHandler::~SignalHandler() {
  Release();
  ::sem_destroy(&wakeup_);
}

void SignalHandler::Release() {
  std::call_once(is_released_, [this] {
    thread_.request_stop();
    ::sem_post(&wakeup_);
    thread_.join();
    if (options_.restores_actions) {
      for (const Watched& each : watched_) ::sigaction(each.signal, &each.previous, nullptr);
    }
    SignalHandler* self = this;
    g_signal_handler.compare_exchange_strong(self, nullptr);
    while (g_signals_in_flight > 0) std::this_thread::yield();
  });
}

bool SignalHandler::WasStopSignalSent() {
  sigset_t pending;
  ::sigpending(&pending);  // first, because a signal is pending before it is delivered
  const auto is_pending = [&pending](const Watched& each) {
    return each.is_stop && ::sigismember(&pending, each.signal) == 1;
  };
  ++g_signals_in_flight;
  const SignalHandler* const self = g_signal_handler;
  const bool was_sent = self != nullptr &&
                        (self->stop_requested() || std::ranges::any_of(self->watched_, is_pending));
  --g_signals_in_flight;
  return was_sent;
}

void SignalHandler::OnSignal(int signal) {
  const int saved_errno = errno;
  ++g_signals_in_flight;
  if (SignalHandler* const self = g_signal_handler; self != nullptr) {
    if (signal != SIGHUP || self->options_.stops_on_hangup) {
      int none = 0;
      self->stop_signal_.compare_exchange_strong(none, signal);
    } else {
      self->has_hangup_ = true;
    }
    ::sem_post(&self->wakeup_);
  }
  --g_signals_in_flight;
  errno = saved_errno;
}

void SignalHandler::Run(const std::stop_token& released) {
  SetMask(SIG_UNBLOCK);
  while (!released.stop_requested()) {
    ::sem_wait(&wakeup_);  // EINTR is only a spurious wakeup
    if (has_hangup_.exchange(false) && options_.on_hangup) options_.on_hangup();
    const bool is_first_stop = stop_requested() && stop_.request_stop();
    if (!is_first_stop || !SleepFor(options_.duplicate_window, released)) continue;
    for (const Watched& each : watched_) {
      if (each.is_stop) SetSignalAction(each.signal, options_.on_second_stop, nullptr);
    }
  }
}

void SignalHandler::SetMask(int how) const {
  sigset_t set;
  ::sigemptyset(&set);
  for (const Watched& each : watched_) ::sigaddset(&set, each.signal);
  ::pthread_sigmask(how, &set, nullptr);
}

}  // namespace sluice::env
