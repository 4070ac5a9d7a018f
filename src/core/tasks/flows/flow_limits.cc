// SPDX-License-Identifier: Apache-2.0
#include "core/tasks/flows/flow_limits.h"

#include <algorithm>

namespace sluice::core {
namespace {

/// The limits that the flow's key, its task or its queue sets explicitly.
KeyLimits ExplicitLimits(const QueueRuntime& queue, const Flow& flow) {
  if (!queue.applies_key_limits()) return {};
  KeyLimits limits = flow.settings().limits;
  for (const KeyLimits* fallback : {&flow.record.limits, &queue.options.key_limits}) {
    if (limits.rate == 0) limits.rate = fallback->rate;
    if (limits.burst == 0) limits.burst = fallback->burst;
    if (limits.concurrency == 0) limits.concurrency = fallback->concurrency;
  }
  return limits;
}

}  // namespace

KeyLimits LimitsOf(const QueueRuntime& queue, const Flow& flow) {
  const RateLimits& of_queue = queue.queue.config.rate;
  KeyLimits limits = ExplicitLimits(queue, flow);
  if (limits.burst == 0) limits.burst = limits.rate > 0 ? 1 : of_queue.max_burst_size;
  if (limits.rate == 0 || limits.rate > of_queue.max_dispatches_per_second) {
    limits.rate = of_queue.max_dispatches_per_second;
  }
  if (limits.concurrency == 0) limits.concurrency = of_queue.max_concurrent_dispatches;
  if (flow.record.is_ordered) limits.concurrency = 1;
  return limits;
}

bool IsAtConcurrencyLimit(const QueueRuntime& queue, const Flow& flow) {
  const Responsiveness& attempts = flow.attempts;
  return (flow.record.is_ordered ? attempts.open() : attempts.load().slots) >=
         LimitsOf(queue, flow).concurrency;
}

std::optional<TokenBucket> BucketOf(const QueueRuntime& queue, const Flow& flow, Time now) {
  const KeyLimits own = ExplicitLimits(queue, flow);
  if (own.rate == 0 && own.burst == 0 && !flow.throttle.is_slow()) return std::nullopt;
  const KeyLimits limits = LimitsOf(queue, flow);
  const double rate = flow.throttle.RateFor(limits.rate);
  const std::int32_t burst = flow.throttle.is_slow() ? 1 : limits.burst;
  return flow.record.tokens ? TokenBucket::At(rate, burst, *flow.record.tokens)
                            : TokenBucket::Full(rate, burst, now);
}

Time NextPermittedTime(const QueueRuntime& queue, const Flow& flow, Time now) {
  const std::optional<TokenBucket> bucket = BucketOf(queue, flow, now);
  return std::max(bucket ? bucket->NextTokenTime() : now, flow.throttle.paused_until());
}

Time IdleTime(const QueueRuntime& queue, const Flow& flow, Time now) {
  const std::optional<TokenBucket> bucket = BucketOf(queue, flow, now);
  return std::max(bucket ? bucket->FullTime() : now, flow.throttle.paused_until());
}

}  // namespace sluice::core
