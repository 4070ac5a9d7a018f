// SPDX-License-Identifier: Apache-2.0
#pragma once

// Describes a recurring job: its status, its next runs and its last attempts.
//
// Threading: the functions are pure, so any thread may call them.

#include <cstddef>

#include "admin/explain/response.h"
#include "core/jobs/job.h"
#include "responses/jobs.h"

namespace sluice::admin {

inline constexpr std::size_t kJobsPerPage = 100;

/// Returns the short form of a job for listings. It has only the next run, and omits attempts,
/// skipped runs and warnings.
[[nodiscard]] responses::Job JobRow(const core::Job& job);
[[nodiscard]] responses::Job JobExplanation(const core::Job& job, ResponseAccess access);
/// Returns the next runs of a schedule, and any warnings about it.
/// Requires: the job's time zone was loaded successfully.
[[nodiscard]] responses::JobPreview PreviewOf(const core::JobDefinition& job, Time now);

}  // namespace sluice::admin
