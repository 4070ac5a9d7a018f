// SPDX-License-Identifier: Apache-2.0
#pragma once

// The key of a task, by which its queue controls the flow.
//
// Pure functions; any thread.

#include <string>

#include "core/tasks/flows/flow_record.h"
#include "core/tasks/model.h"
#include "sluice/status.h"

namespace sluice::core {

struct TaskKey {
  std::string key;
  KeyLimits limits;
  bool is_ignored =
      false;               // the queue does not use keys, except to keep the order of existing ones
  bool is_repeat = false;  // by a redrive or a replay, so the limits may be out of date
};

/// The key of a task without Sluice-Key: `host:port` in lower case after the queue's URI override,
/// or the App Engine service. It is never empty.
[[nodiscard]] std::string DestinationKey(const HttpRequest& request, const QueueTargets& targets);
[[nodiscard]] std::string DestinationOfUrl(std::string_view text, const QueueTargets& targets);

/// Errors: INVALID_ARGUMENT that names `field`.
Status CheckKey(std::string_view field, std::string_view key);

/// The value of Sluice-Key, also in a queue that ignores it; empty if it is missing or too long.
[[nodiscard]] std::string_view CustomKey(const HttpRequest& request);

/// The CustomKey if there is one, and otherwise the DestinationKey.
[[nodiscard]] std::string NamedKeyOf(const HttpRequest& request, const QueueTargets& targets);

/// Errors: INVALID_ARGUMENT for an invalid Sluice-Key or Sluice-Key-Limits.
[[nodiscard]] StatusOr<TaskKey> KeyOfRequest(const HttpRequest& request,
                                             const QueueTargets& targets);

}  // namespace sluice::core
