// SPDX-License-Identifier: Apache-2.0
#pragma once

// Finds the key of a task, by which its queue groups and paces it. The tasks of one key form a flow
// (flow.h).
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
  /// Whether the queue ignores keys. It then uses this key only to keep the task behind earlier
  /// tasks of the same key.
  bool is_ignored = false;
  /// Whether the task comes from a redrive or a replay. If so, `limits` are from the original
  /// task's header, and may be out of date.
  bool is_repeat = false;
};

/// Returns the key that a task gets if it has no Sluice-Key header. For an HTTP task, this is
/// `host:port` in lower case, after the queue's URI override is applied. For an App Engine task, it
/// is the service. It is never empty.
[[nodiscard]] std::string DestinationKey(const HttpRequest& request, const QueueTargets& targets);
[[nodiscard]] std::string DestinationOfUrl(std::string_view text, const QueueTargets& targets);

/// Checks that `key` is a valid key. Errors: INVALID_ARGUMENT that names `field`.
Status CheckKey(std::string_view field, std::string_view key);

/// Returns the value of Sluice-Key, even if the queue ignores keys. The result is empty if the
/// header is missing or too long.
[[nodiscard]] std::string_view CustomKey(const HttpRequest& request);

/// Returns the CustomKey if there is one, and otherwise the DestinationKey.
[[nodiscard]] std::string NamedKeyOf(const HttpRequest& request, const QueueTargets& targets);

/// Errors: INVALID_ARGUMENT for an invalid Sluice-Key or Sluice-Key-Limits.
[[nodiscard]] StatusOr<TaskKey> KeyOfRequest(const HttpRequest& request,
                                             const QueueTargets& targets);

}  // namespace sluice::core
