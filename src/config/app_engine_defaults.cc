// SPDX-License-Identifier: Apache-2.0
#include "config/app_engine_defaults.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>

#include "core/tasks/target.h"
#include "sluice/time.h"

namespace sluice::config {
namespace {

constexpr double kAppEngineRate = 5;  // of the queue `default`
constexpr std::int32_t kAppEngineBucketSize = 5;
constexpr std::int32_t kAppEngineConcurrency = 1000;
constexpr std::int32_t kAppEngineAttempts = -1;
constexpr std::int32_t kAppEngineDoublings = 16;
constexpr Duration kAppEngineMinBackoff = absl::Milliseconds(100);
constexpr Duration kAppEngineMaxBackoff = absl::Hours(1);
constexpr Duration kAppEngineTaskTtl = absl::Hours(24 * 3650);
constexpr Duration kAppEngineTombstoneTtl = absl::Hours(24 * 9);

template <typename T>
void SetIfUnset(std::optional<T>* setting, const T& value) {
  if (!setting->has_value()) *setting = value;
}

}  // namespace

void AddAppEngineDefaults(const core::TaskLimits& limits, bool resumes, QueueDeclaration* queue) {
  core::QueuePatch& settings = queue->settings;
  if (queue->state != core::QueueState::kPaused) {  // a rate of 0 keeps the stored rate
    SetIfUnset(&settings.max_dispatches_per_second,
               std::min(kAppEngineRate, limits.dispatches_per_second_max));
  }
  if (resumes) SetIfUnset(&queue->state, core::QueueState::kRunning);
  SetIfUnset(&settings.max_burst_size, kAppEngineBucketSize);
  SetIfUnset(&settings.max_concurrent_dispatches,
             std::min(kAppEngineConcurrency, limits.concurrent_dispatches_max));
  SetIfUnset(&settings.max_attempts, kAppEngineAttempts);
  SetIfUnset(&settings.max_retry_duration, absl::ZeroDuration());
  if (*settings.max_retry_duration > absl::Seconds(1)) {  // gcloud drops the fraction
    settings.max_retry_duration = absl::Trunc(*settings.max_retry_duration, absl::Seconds(1));
  }
  SetIfUnset(&settings.max_doublings, kAppEngineDoublings);
  // The default of one backoff must not contradict the declared other one.
  SetIfUnset(&settings.min_backoff,
             std::min(kAppEngineMinBackoff, settings.max_backoff.value_or(kAppEngineMaxBackoff)));
  SetIfUnset(&settings.max_backoff, std::max(kAppEngineMaxBackoff, *settings.min_backoff));
  SetIfUnset(&settings.task_ttl, kAppEngineTaskTtl);
  SetIfUnset(&settings.tombstone_ttl, kAppEngineTombstoneTtl);

  const auto targets = std::make_shared<core::TargetPatch>();
  if (settings.targets != nullptr) *targets = *settings.targets;
  if (!targets->service.has_value()) targets->service = targets->version = targets->instance = "";
  settings.targets = targets;
}

}  // namespace sluice::config
