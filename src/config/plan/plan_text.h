// SPDX-License-Identifier: Apache-2.0
#pragma once

// Describes a plan for people. The texts have no secrets.
//
// Threading: pure functions.

#include <string>

#include "config/plan/plan.h"

namespace sluice::config {

/// Returns the lines that `serve --check` prints.
[[nodiscard]] std::string PlanText(const Plan& plan);

/// Says what becomes of a resource that has left the file.
[[nodiscard]] std::string WhyLeft(const PlanStep& step);

/// Counts the steps of queues, as in `2 created, 1 updated, 5 unchanged`.
[[nodiscard]] std::string QueueSummary(const Plan& plan);

}  // namespace sluice::config
