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

/// Returns the destination to which the task would be sent now. It usually has the form `host:port`
/// (see DestinationKey).
[[nodiscard]] std::string CurrentDestination(const HttpRequest& request, const KeySettings& key,
                                             const QueueTargets& targets);

/// Returns the key's URL if it applies to the task, and otherwise the task's own URL. The key's URL
/// applies only to HTTP tasks that have a Sluice-Key header.
[[nodiscard]] const std::string& CurrentUrl(const HttpRequest& request, const KeySettings& key);

/// Returns a copy of `task` with the key's URL and signing secret applied. If neither applies,
/// returns `task` itself.
[[nodiscard]] std::shared_ptr<const TaskBody> WithKeySettings(std::shared_ptr<const TaskBody> task,
                                                              const KeySettings& key,
                                                              const QueueTargets& targets,
                                                              bool is_strict);

}  // namespace sluice::core
