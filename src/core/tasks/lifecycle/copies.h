// SPDX-License-Identifier: Apache-2.0
#pragma once

// A replay or an edit creates a copy of a task, whose id says which task that was:
// ORIGINAL_ID, one of the marks, anything, a hyphen, and the sequence of the original.
//
// Pure functions; any thread.

#include <algorithm>
#include <cstdint>
#include <string_view>

#include "base/crc32c.h"
#include "base/text.h"
#include "core/tasks/model.h"

namespace sluice::core {

inline constexpr std::string_view kReplayMark = "-sluice-replay-";
inline constexpr std::string_view kEditMark = "-sluice-edit-";

/// The id of the task with which a series of copies began; `task_id` itself if it is not a copy.
[[nodiscard]] inline std::string_view IdBeforeMark(std::string_view task_id) {
  return task_id.substr(0, std::min(task_id.find(kReplayMark), task_id.find(kEditMark)));
}

/// The same, also across redrives that have generated a new id.
[[nodiscard]] inline std::string_view OriginalId(const TaskBody& task) {
  return IdBeforeMark(task.origin ? task.origin->task_id : task.task_id);
}

/// The sequence of the task from which a copy was made, or zero.
[[nodiscard]] inline Sequence SequenceInCopyId(std::string_view copy_id) {
  return ParseNumber<Sequence>(copy_id.substr(copy_id.rfind('-') + 1)).value_or(0);
}

/// Never zero.
[[nodiscard]] inline std::uint32_t HashOfTaskId(std::string_view id) { return Crc32c(id) | 1U; }

}  // namespace sluice::core
