// SPDX-License-Identifier: Apache-2.0
#pragma once

// Links the copy of a task back to its original. A copy is created when a user replays a finished
// task. The copy's id consists of the original's id, one of the marks below, any text, a hyphen,
// and the original's sequence. Only stored tasks still have kEditMark, since an edit is a redrive.
//
// Pure functions; any thread.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "base/crc32c.h"
#include "base/text.h"
#include "core/tasks/model.h"

namespace sluice::core {

inline constexpr std::string_view kReplayMark = "-sluice-replay-";
inline constexpr std::string_view kEditMark = "-sluice-edit-";
/// A redrive replaces a generated id. A copy of such a task has this mark and the task's first id
/// at the end of its text, because the records that link the two ids expire. The copy cannot use
/// TaskBody::origin for that, which would give it the `webhook-id` of the original.
inline constexpr std::string_view kFirstIdMark = "-sluice-from-";
/// A replay keeps only this much of the original's id, which leaves room for the mark, the replay's
/// id and a sequence within kTaskIdLengthMax.
inline constexpr std::size_t kOriginalIdBytesKept = 400;

/// Returns the id of the original task, even for a copy of a copy. If `task_id` is not the id of a
/// copy, returns it unchanged.
[[nodiscard]] inline std::string_view IdBeforeMark(std::string_view task_id) {
  return task_id.substr(0, std::min(task_id.find(kReplayMark), task_id.find(kEditMark)));
}

/// Returns the id of the original task like IdBeforeMark, even if a redrive has since given the
/// task a new generated id.
[[nodiscard]] inline std::string_view OriginalId(const TaskBody& task) {
  return IdBeforeMark(task.origin ? task.origin->task_id : task.task_id);
}

/// Returns the id that follows kFirstIdMark in the id of a copy, or an empty text.
[[nodiscard]] inline std::string_view FirstIdInCopyId(std::string_view copy_id) {
  const std::size_t mark = copy_id.find(kFirstIdMark, IdBeforeMark(copy_id).size());
  if (mark == std::string_view::npos) return {};
  copy_id.remove_prefix(mark + kFirstIdMark.size());
  return copy_id.substr(0, copy_id.find('-'));
}

/// Returns the sequence of the task from which a copy was made, or zero if `copy_id` does not end
/// in a number.
[[nodiscard]] inline Sequence SequenceInCopyId(std::string_view copy_id) {
  return ParseNumber<Sequence>(copy_id.substr(copy_id.rfind('-') + 1)).value_or(0);
}

/// Returns a hash that is never zero, so that zero can mean "unknown" in the summary of a dead
/// letter (DeadLetterHead).
[[nodiscard]] inline std::uint32_t HashOfTaskId(std::string_view id) { return Crc32c(id) | 1U; }

}  // namespace sluice::core
