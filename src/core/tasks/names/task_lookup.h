// SPDX-License-Identifier: Apache-2.0
#pragma once

// Finds tasks by name, and free names for new tasks. Names that users choose are in the name index;
// a generated id encodes its sequence and needs no index (task_id.h).
//
// A user may choose a name that has the form of a generated id. If that id was issued already, the
// name is taken permanently. Otherwise the name is indexed. The queue's lookalike_floor is the
// lowest future id number that such a name encodes: from there on, generated ids are checked
// against the index and skipped if taken.
//
// Threading: one thread. Failure: ColdRead(), with the state unchanged.

#include <string>
#include <string_view>

#include "core/tasks/state/state.h"

namespace sluice::core {

/// Errors: NOT_FOUND.
StatusOr<const QueueRuntime*> FindQueue(const MachineState& state, const QueueName& name);

struct FoundTask {
  const QueueRuntime* queue = nullptr;
  Task task;
};
/// A task that is live at `now`. Errors: NOT_FOUND, with a message that tells whether it ever
/// existed.
StatusOr<FoundTask> FindTask(const MachineState& state, const TaskName& name, Time now);

/// As FindTask, and also brings the task's flow into memory.
StatusOr<FoundTask> FindTaskAndFlow(MachineState& state, const TaskName& name, Time now);

/// A name for a new task.
struct FreeName {
  std::string task_id;
  bool is_generated = false;
  Sequence sequence = 0;                       // for the new task
  std::optional<NameEntry> expired_tombstone;  // to be replaced
  std::uint64_t lookalike = 0;  // the future id number that the name encodes; zero: none
};
/// `task_id`: empty to generate an id. Errors: ALREADY_EXISTS.
StatusOr<FreeName> FindFreeName(const MachineState& state, const QueueRuntime& queue,
                                std::string_view task_id);

}  // namespace sluice::core
