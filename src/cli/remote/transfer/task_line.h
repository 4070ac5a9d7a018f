// SPDX-License-Identifier: Apache-2.0
#pragma once

// Converts between a task and its line in an export, which is a `Task` in the JSON form of Google's
// API.
//
// Pure functions; any thread.

#include <cstddef>
#include <string>
#include <string_view>

#include "google/cloud/tasks/v2/task.pb.h"
#include "sluice/status.h"

namespace sluice::cli {

/// The longest line that import reads. A task has at most 1 MiB, which grows to less than half of
/// this limit in JSON.
inline constexpr std::size_t kTaskLineBytesMax = std::size_t{4} << 20;

/// Returns the line without its line break.
[[nodiscard]] StatusOr<std::string> FormatTaskLine(google::cloud::tasks::v2::Task task);

/// Returns the task as it is to be created in `queue`: it has its own id in that queue, and none of
/// the fields that the service sets. Errors: INVALID_ARGUMENT.
[[nodiscard]] StatusOr<google::cloud::tasks::v2::Task> ParseTaskLine(std::string_view line,
                                                                     std::string_view queue);

}  // namespace sluice::cli
