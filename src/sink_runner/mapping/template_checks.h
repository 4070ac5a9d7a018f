// SPDX-License-Identifier: Apache-2.0
#pragma once

// Finds templates that are valid, but would leave the content of a record out of its task.
//
// A record often cannot be read again once it has become a task, so an evident mistake is an error.
// Anything that the user may have meant, such as a constant body, is only a warning.
//
// Threading: pure functions.

#include <string>
#include <vector>

#include "sink_runner/mapping/table_column.h"
#include "sink_runner/options/options.h"
#include "sluice/status.h"

namespace sluice::sink_runner {

/// Returns the warnings to print. `columns` are those of the table, if that is the source.
/// Errors: INVALID_ARGUMENT for an evident mistake, and those of TaskTemplate::Make.
[[nodiscard]] StatusOr<std::vector<std::string>> CheckTemplates(
    const RunnerOptions& options, const std::vector<TableColumn>& columns = {});

}  // namespace sluice::sink_runner
