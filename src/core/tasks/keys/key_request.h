// SPDX-License-Identifier: Apache-2.0
#pragma once

// Applies the settings of a key to the request of a task. The stored task never changes, and the
// dispatcher applies the queue's overrides afterwards.
//
// Pure functions; any thread.

#include <memory>
#include <string>

#include "core/tasks/flows/key_record.h"
#include "core/tasks/model.h"

namespace sluice::core {

/// As DestinationKey, for the URL to which the task is sent now.
[[nodiscard]] std::string CurrentDestination(const HttpRequest& request, const KeySettings& key,
                                             const QueueTargets& targets);

/// The URL of the key if it applies to the task, and otherwise the task's.
[[nodiscard]] const std::string& CurrentUrl(const HttpRequest& request, const KeySettings& key);

/// Returns `task` itself if the settings change nothing, and otherwise a copy.
[[nodiscard]] std::shared_ptr<const TaskBody> WithKeySettings(std::shared_ptr<const TaskBody> task,
                                                              const KeySettings& key,
                                                              const QueueTargets& targets);

}  // namespace sluice::core
