// SPDX-License-Identifier: Apache-2.0
#pragma once

// Reads all records of files, and finds those that cannot become tasks. A dry run does nothing
// else. A run does it first if a bad record would end it and no checkpoint would remember where,
// because the run after the correction would then create the earlier tasks again.
//
// Threading: one thread.

#include <cstdint>
#include <functional>
#include <string_view>

#include "env/warnings.h"
#include "sink_runner/options/options.h"
#include "sink_runner/run/dry_checks.h"
#include "sink_runner/sources/record_source.h"
#include "sluice/status.h"

namespace sluice::sink_runner {

/// The number of failing records that are named.
inline constexpr std::uint64_t kListedFailuresMax = 20;

struct CheckedInput {
  std::uint64_t records = 0;
  std::uint64_t failed = 0;  // of these records
  RecordSource::InputBytes bytes = {};
};

/// Is called after each record. `task` is null if the record fails.
using OnChecked =
    std::function<void(const CheckedInput& so_far, std::string_view place, const RecordTask* task)>;

/// Names the first failing records through `warn`. Errors: those of the source.
StatusOr<CheckedInput> CheckRecords(RecordSource& source, TaskRehearsal& rehearsal,
                                    const env::Warnings::Receiver& warn,
                                    const OnChecked& on_checked);

[[nodiscard]] bool ChecksInputFirst(const RunnerOptions& options);
/// Requires: ChecksInputFirst. Errors: INVALID_ARGUMENT if a record would fail; those of the
/// source.
Status CheckInputOfRun(const RunnerOptions& options, const env::Warnings::Receiver& warn,
                       const OnChecked& on_checked);

}  // namespace sluice::sink_runner
