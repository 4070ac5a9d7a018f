// SPDX-License-Identifier: Apache-2.0
#pragma once

// Finds the changes that were made through the API and that a reload is about to undo. The server
// does not store who changed a setting. But if a setting differs from the declaration that was
// applied last, then something other than that declaration has changed it.
//
// Threading: blocks on the engine; must not run on the lane.
// Failure: skips a resource that it cannot read.

#include <string>
#include <vector>

#include "config/config.h"
#include "engine/engine.h"

namespace sluice::config {

struct UndoneChanges {
  std::string name;  // of the resource
  /// What the reload does, as in `ack_deadline_seconds 60 -> 10`.
  std::vector<std::string> changes;
};

/// Call it before `next` is applied. All settings of an existing resource that `applied` does not
/// declare count as set through the API.
[[nodiscard]] std::vector<UndoneChanges> FindUndoneChanges(const Config& applied,
                                                           const Config& next,
                                                           engine::Engine& engine);

}  // namespace sluice::config
