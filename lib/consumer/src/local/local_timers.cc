// SPDX-License-Identifier: Apache-2.0
#include "local/local_timers.h"

#include <algorithm>
#include <utility>

namespace sluice::consumer {

// An arbitrary origin, which leaves room for times before the start.
constexpr env::MonotonicTime kOrigin{std::chrono::hours(24 * 365)};

env::MonotonicTime LocalTimers::FromService(Time time) const {
  return env::After(kOrigin, time - began_at_);
}

Time LocalTimers::ToService(env::MonotonicTime time) const {
  if (time == env::MonotonicTime::max()) return absl::InfiniteFuture();
  return began_at_ + absl::FromChrono(time - kOrigin);
}

env::MonotonicTime LocalTimers::Now() const {
  const env::MutexLock lock(context_.mutex);
  return FromService(context_.service.now());
}

void LocalTimers::At(env::MonotonicTime when, absl::AnyInvocable<void()> function) {
  const Time time = ToService(when);
  const env::MutexLock lock(context_.mutex);
  const Duration wait = time - context_.service.now();
  if (wait <= absl::ZeroDuration()) return context_.callbacks.Post(std::move(function));
  functions_.emplace(time, std::move(function));
  if (wait > short_wait_) return;
  context_.callbacks.PostAfter(wait, [this, time] {
    while (Step(time)) {
    }
  });
}

void LocalTimers::Advance(Duration span) {
  context_.callbacks.Drain();
  const Time end = [&] {
    const env::MutexLock lock(context_.mutex);
    return context_.service.now() + span;
  }();
  while (Step(end)) context_.callbacks.Drain();
  context_.callbacks.Drain();
}

bool LocalTimers::Step(Time end) {
  const env::MutexLock lock(context_.mutex);
  if (context_.service.now() >= end) return false;
  Time next = std::min(end, context_.service.next_deadline());
  if (!functions_.empty()) next = std::min(next, functions_.begin()->first);
  context_.service.MoveTo(std::max(next, context_.service.now()));
  while (!functions_.empty() && functions_.begin()->first <= context_.service.now()) {
    context_.callbacks.Post(std::move(functions_.begin()->second));
    functions_.erase(functions_.begin());
  }
  return true;
}

}  // namespace sluice::consumer
