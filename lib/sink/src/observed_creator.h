// SPDX-License-Identifier: Apache-2.0
#pragma once

// Lets a host see each create of a client and its result. Threading: as TaskCreator.

#include <functional>
#include <string_view>

#include "sluice/sink/task_creator.h"

namespace sluice::sink {

/// Called when a create starts. Returns the callback for its result, which must call `done`.
/// `task_name` is empty for an unnamed task. Each task of a batch counts as a create, but its
/// callback is dropped if the call brings no result for that task, which is then retried.
using CreateObserver = std::function<CreateDone(std::string_view task_name, CreateDone done)>;

[[nodiscard]] TaskCreatorFactory ObserveCreates(TaskCreatorFactory make, CreateObserver observer);

}  // namespace sluice::sink
