// SPDX-License-Identifier: Apache-2.0
#pragma once

// An entry of `queues` in the configuration file. Plain values.

#include <functional>
#include <map>
#include <optional>
#include <string>

#include "base/names.h"
#include "config/file_position.h"
#include "core/tasks/types.h"

namespace sluice::config {

/// Settings that are not declared are not managed: an existing queue keeps its value, a new one
/// gets the service's default.
struct QueueDeclaration {
  QueueName name;
  FilePosition position;
  core::QueuePatch settings;
  std::optional<core::QueueState> state;  // kRunning or kPaused
  /// Where the value of each declared setting is, by the setting's key.
  std::map<std::string, FilePosition, std::less<>> positions;
};

}  // namespace sluice::config
