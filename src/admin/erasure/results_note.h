// SPDX-License-Identifier: Apache-2.0
#pragma once

// A result is a message, so erasing its task or its key leaves it in its topic.
//
// Threading: any thread may call this pure function.

#include <fmt/format.h>

#include <optional>
#include <string>

#include "base/names.h"
#include "core/tasks/flows/queue_options.h"

namespace sluice::admin {

/// Returns what an erasure in this queue says about results, or nothing if the queue has none.
[[nodiscard]] inline std::optional<std::string> NoteOnResults(const QueueName& queue,
                                                              const core::QueueTargets& targets) {
  const std::string topic = core::TopicsIn(queue.location.project, targets.http().headers).results;
  if (topic.empty()) return std::nullopt;
  return fmt::format(
      "results that the queue has published stay in {}; find them with `sluice subscriptions peek "
      "--search`, and remove them with `sluice topics messages erase`",
      topic);
}

}  // namespace sluice::admin
