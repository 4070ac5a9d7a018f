// SPDX-License-Identifier: Apache-2.0
#pragma once

// Describes a recurring job: its status, its next runs and its last attempts.
//
// Pure functions; any thread.

#include <cstddef>

#include "admin/explain/response.h"
#include "core/jobs/job.h"
#include "responses/jobs.h"

namespace sluice::admin {

inline constexpr std::size_t kJobsPerPage = 100;

/// Has only the next run, and neither attempts nor warnings.
[[nodiscard]] responses::Job JobRow(const core::Job& job, Time now);
[[nodiscard]] responses::Job JobExplanation(const core::Job& job, Time now, ResponseAccess access);

}  // namespace sluice::admin
