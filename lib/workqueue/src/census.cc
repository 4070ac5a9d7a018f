// SPDX-License-Identifier: Apache-2.0
#include "census.h"

#include <algorithm>
#include <vector>

#include "sluice/workqueue/key.h"
#include "sluice/workqueue/key_metadata.h"

namespace sluice::workqueue {
namespace {

constexpr std::size_t kTenantsShown = 10;

double Number(std::size_t count) { return static_cast<double>(count); }

}  // namespace

void RetriedKeys::Count(const Context& context, const Object& object) {
  const std::int64_t attempts = AttemptsOf(object.metadata);
  if (attempts <= context.options.task_attempts_threshold) return;
  keys_.emplace(attempts, object.name);
  if (keys_.size() > kKeysMax) keys_.erase(keys_.begin());
}

void RetriedKeys::Publish(Context& context, KeyState state) const {
  // With the placeholder of the Go queue the metric always exists, which alerts rely on.
  std::map<std::string, double> series = {{"placeholder", 0}};
  for (const auto& [attempts, name] : keys_) series[name] = static_cast<double>(attempts);
  context.metrics.Replace("workqueue_task_max_attempts", "task_id", PrefixOf(state), series);
}

void QueuedCensus::Count(const Context& context, const Object& queued, Time now) {
  retried_.Count(context, queued);
  attempts_max_ = std::max(attempts_max_, AttemptsOf(queued.metadata));
  const Time not_before = NotBeforeOf(queued.metadata);
  const Duration wait = not_before == NoTime() ? absl::ZeroDuration() : not_before - now;
  context.metrics.Observe("workqueue_time_until_eligible_seconds", wait);
  if (wait > absl::ZeroDuration()) {
    ++delayed_;
    return;
  }
  ++eligible_;
  if (!context.options.tenant_of) return;
  std::string tenant = context.options.tenant_of(KeyOf(queued.name));
  if (by_tenant_.size() < kTenantsMax || by_tenant_.contains(tenant)) {
    ++by_tenant_[std::move(tenant)];
  } else {
    ++other_tenants_;
  }
}

void QueuedCensus::Publish(Context& context) const {
  retried_.Publish(context, KeyState::kQueued);
  Metrics& metrics = context.metrics;
  metrics.Set("workqueue_queued_keys", Number(eligible_));
  metrics.Set("workqueue_notbefore_keys", Number(delayed_));
  metrics.Set("workqueue_max_attempts", static_cast<double>(attempts_max_));
  metrics.Clear("workqueue_queued_keys_by_tenant");
  if (!context.options.tenant_of) return;
  std::vector<std::pair<std::size_t, std::string>> largest;
  largest.reserve(by_tenant_.size());
  for (const auto& [tenant, count] : by_tenant_) largest.emplace_back(count, tenant);
  std::ranges::sort(largest, std::greater<>());
  std::size_t others = other_tenants_;
  for (std::size_t i = 0; i < largest.size(); ++i) {
    const auto& [count, tenant] = largest[i];
    if (i >= kTenantsShown) {
      others += count;
      continue;
    }
    metrics.Set("workqueue_queued_keys_by_tenant", Number(count),
                {{"tenant", tenant}, {"overflow", "false"}});
  }
  if (others > 0) {
    metrics.Set("workqueue_queued_keys_by_tenant", Number(others),
                {{"tenant", ""}, {"overflow", "true"}});
  }
}

void InProgressCensus::Count(Context& context, const Object& held, bool is_orphaned, Time now) {
  ++total_;
  retried_.Count(context, held);
  const std::string owner = OwnerOf(held.metadata);
  ++by_owner_[owner.empty() ? "unknown" : owner];
  if (!is_orphaned) context.metrics.Observe("workqueue_lease_age_seconds", now - held.created);
}

void InProgressCensus::Publish(Context& context) const {
  retried_.Publish(context, KeyState::kInProgress);
  context.metrics.Set("workqueue_in_progress_keys", Number(total_));
  context.metrics.Clear("workqueue_in_progress_keys_by_owner");
  for (const auto& [owner, count] : by_owner_) {
    context.metrics.Set("workqueue_in_progress_keys_by_owner", Number(count), {{"owner", owner}});
  }
}

}  // namespace sluice::workqueue
