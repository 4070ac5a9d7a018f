// SPDX-License-Identifier: Apache-2.0
#pragma once

// Finds tasks by name, and free names for new tasks. Names that users choose are in the name index;
// a generated id encodes its sequence and needs no index (task_id.h).
//
// A user may choose a name that has the form of a generated id. If its sequence was used already,
// the name is taken permanently. Otherwise the name is indexed, and the queue's lookalike_floor is
// the lowest such sequence: from there on, generated ids are checked against the index and skipped
// if taken. In practice these sequences are too high to be reached.
//
// Threading: one thread. Failure: ColdRead(), with the state unchanged.

#include <string>
#include <string_view>

#include "core/tasks/state.h"

namespace sluice::core {

/// Errors: NOT_FOUND.
StatusOr<QueueRuntime*> FindQueue(const MachineState& state, const QueueName& name);

struct FoundTask {
  QueueRuntime* queue = nullptr;
  Task task;
};
/// A task that is live at `now`. Errors: NOT_FOUND, with a message that tells whether it ever
/// existed.
StatusOr<FoundTask> FindTask(const MachineState& state, const TaskName& name, Time now);

/// A name for a new task.
struct FreeName {
  std::string task_id;
  bool is_generated = false;
  Sequence sequence = 0;                       // for the new task
  std::optional<NameEntry> expired_tombstone;  // to be replaced
  Sequence lookalike = 0;  // the later sequence that the name encodes; zero: none
};
/// `task_id`: empty to generate an id. Errors: ALREADY_EXISTS.
StatusOr<FreeName> FindFreeName(const MachineState& state, const QueueRuntime& queue,
                                std::string_view task_id);

}  // namespace sluice::core
