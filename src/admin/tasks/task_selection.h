// SPDX-License-Identifier: Apache-2.0
#pragma once

// The criteria by which `tasks:history` and `tasks:select` choose the tasks of a queue.
//
// Threading: these are plain values, which any thread may use.

#include <optional>
#include <string>

#include "engine/history_query.h"
#include "responses/requests.h"
#include "sluice/status.h"

namespace sluice::admin {

struct TaskSelection {
  QueueName queue;
  std::string key;  // Empty means any key.
  Time from = absl::InfinitePast();
  Time before = absl::InfiniteFuture();
  std::optional<core::TaskEnd> outcome;
  std::string page_token;

  /// Errors: INVALID_ARGUMENT.
  static StatusOr<TaskSelection> Parse(const requests::ListHistory& fields);
  static StatusOr<TaskSelection> Parse(const requests::SelectTasks& fields);

  /// Whether `task` matches `key`, and `time` is in the range [from, before).
  [[nodiscard]] bool Selects(const core::TaskBody& task, const core::QueueTargets& targets,
                             Time time) const;
  /// Returns the page token as a number, or `initial` if there is no token.
  /// Errors: INVALID_ARGUMENT if the token is not a number.
  [[nodiscard]] StatusOr<std::uint64_t> Position(std::uint64_t initial) const;
  /// Errors: INVALID_ARGUMENT if the page token is not a number.
  [[nodiscard]] StatusOr<engine::HistoryQuery> ToHistoryQuery(std::size_t count_max) const;
};

}  // namespace sluice::admin
