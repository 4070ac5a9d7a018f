// SPDX-License-Identifier: Apache-2.0
#include "dispatch/reuse_guard.h"

#include <algorithm>
#include <chrono>

namespace sluice::dispatch {
namespace {

/// Incidents are forgotten when connections have been reused for this long without another one.
constexpr auto kIncidentsRemembered = std::chrono::minutes(5);
/// The pause doubles each time that reuse fails again, up to 32 minutes.
constexpr auto kFirstReusePause = std::chrono::seconds(30);
constexpr int kReusePauseDoublingsMax = 6;

}  // namespace

void ReuseGuard::BrokeOnFirstReuse(env::MonotonicTime opened_at, env::MonotonicTime now) {
  // A restart of the receiver breaks all of its connections, which is only one incident.
  if (opened_at < last_incident_) return;
  if (now >= std::max(last_incident_, allowed_from_) + kIncidentsRemembered) incidents_ = 0;
  last_incident_ = now;
  if (++incidents_ < 2) return;
  allowed_from_ = now + kFirstReusePause * (1 << std::min(incidents_ - 2, kReusePauseDoublingsMax));
}

}  // namespace sluice::dispatch
