// SPDX-License-Identifier: Apache-2.0
#pragma once

// Drops what a cluster's format cannot store from the input of the lane. base/cluster_format.h
// lists the features of each format.

#include <cstdint>
#include <variant>

#include "base/cluster_format.h"
#include "engine/commands.h"

namespace sluice::engine {

/// Removes the parts of `command` that a cluster of this `format` cannot store.
inline void DropWhatFormatCannotStore(std::uint32_t format, Command* command) {
  if (Supports(format, feature::kTraces)) return;
  if (auto* one = std::get_if<CreateTask>(command)) {
    one->task.request.trace_parent.clear();
  } else if (auto* many = std::get_if<CreateTasks>(command)) {
    for (core::BatchTask& each : many->tasks) each.task.request.trace_parent.clear();
  }
}

inline void DropWhatFormatCannotStore(std::uint32_t format, core::AttemptOutcome* outcome) {
  if (!Supports(format, feature::kResponses)) outcome->response = nullptr;
}

}  // namespace sluice::engine
