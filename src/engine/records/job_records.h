// SPDX-License-Identifier: Apache-2.0
#pragma once

// Encodes and decodes the two records of a job, its settings and its progress
// (docs/format/records.md). A run rewrites only the progress.
//
// Threading: any thread may call these pure functions.
// Failure: decoders return the errors that task_records.h describes.

#include <string>
#include <string_view>

#include "core/jobs/job.h"

namespace sluice::engine {

[[nodiscard]] std::string EncodeJobSettings(const core::JobSettings& settings);
[[nodiscard]] StatusOr<core::JobSettings> DecodeJobSettings(std::string_view value);

[[nodiscard]] std::string EncodeJobProgress(const core::JobProgress& progress);
[[nodiscard]] StatusOr<core::JobProgress> DecodeJobProgress(std::string_view value);

}  // namespace sluice::engine
