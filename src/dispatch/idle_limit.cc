// SPDX-License-Identifier: Apache-2.0
#include "dispatch/idle_limit.h"

#include <algorithm>
#include <charconv>
#include <chrono>

namespace sluice::dispatch {
namespace {

// A receiver may have closed a connection because it restarted, and a network may change.
constexpr auto kCloseRemembered = std::chrono::minutes(10);
constexpr auto kFailureRemembered = std::chrono::hours(24);

/// The margin covers a round trip, and receivers that look at their timers only once a second.
Duration SafePartOf(Duration idle) {
  return std::min(idle - absl::Milliseconds(1500), idle * 3 / 4);
}

}  // namespace

Duration IdleLimit::Get(Duration assumed, env::MonotonicTime now) const {
  const Duration learned = std::min(SafePartOf(std::min(open_for_, kIdleWatchMax)), CeilingAt(now));
  return std::min(std::max(assumed, learned), announced_ * 3 / 4);
}

// Python's http.server keeps idle connections forever, and by default serves one at a time.
void IdleLimit::Identified(std::string_view server) {
  is_simple_server_ = server.find(" Python/") != std::string_view::npos &&
                      server.find("HTTP/") != std::string_view::npos;
}

void IdleLimit::Announced(std::string_view keep_alive) {
  constexpr std::string_view kName = "timeout=";
  const std::size_t at = keep_alive.find(kName);
  if (at == std::string_view::npos) return;
  keep_alive.remove_prefix(at + kName.size());
  int seconds = 0;
  std::from_chars(keep_alive.data(), keep_alive.data() + keep_alive.size(), seconds);
  if (seconds > 0) open_for_ = announced_ = absl::Seconds(seconds);
}

void IdleLimit::StayedOpen(Duration idle) { open_for_ = std::max(open_for_, idle); }

void IdleLimit::Closed(Duration idle, env::MonotonicTime now) {
  open_for_ = idle;
  after_close_.Lower({SafePartOf(idle), now + kCloseRemembered}, now);
}

void IdleLimit::Failed(Duration idle, env::MonotonicTime now) {
  after_failure_.Lower({idle / 2, now + kFailureRemembered}, now);
}

Duration IdleLimit::CeilingAt(env::MonotonicTime now) const {
  return std::min(after_close_.At(now), after_failure_.At(now));
}

}  // namespace sluice::dispatch
