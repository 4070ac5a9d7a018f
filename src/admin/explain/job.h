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

/// Has only the next run, and neither attempts, skips nor warnings.
[[nodiscard]] responses::Job JobRow(const core::Job& job);
[[nodiscard]] responses::Job JobExplanation(const core::Job& job, ResponseAccess access);
/// Requires: the zone is loaded.
[[nodiscard]] responses::JobPreview PreviewOf(const core::JobDefinition& job, Time now);

}  // namespace sluice::admin
