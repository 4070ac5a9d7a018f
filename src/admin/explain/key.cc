// SPDX-License-Identifier: Apache-2.0
#include "admin/explain/key.h"

#include "admin/explain/task.h"

namespace sluice::admin {

responses::Key KeyResponse(const core::KeyStatus& key, const std::string& queue, Time now) {
  responses::Key result;
  result.key = key.key;
  result.tasks = key.task_count;
  result.in_flight = key.in_flight;
  result.in_flight_seconds = absl::ToDoubleSeconds(key.in_flight_age);
  result.configured_rate = key.limits.rate;
  result.effective_rate = key.effective_rate;
  result.burst = key.limits.burst;
  result.concurrency = key.limits.concurrency;
  result.ordered = key.is_ordered;
  if (key.wait) {
    result.waits.push_back(MakeReason(NameOf(key.wait->reason),
                                      DescribeWait(*key.wait, queue, now, key), key.wait->until));
  }
  return result;
}

}  // namespace sluice::admin
