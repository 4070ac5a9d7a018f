// SPDX-License-Identifier: Apache-2.0
#pragma once

// The members by which `tasks:history` and `tasks:select` choose the tasks of a queue.
//
// Plain values; any thread.

#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>

#include "engine/history_query.h"
#include "sluice/status.h"

namespace sluice::admin {

struct TaskSelection {
  QueueName queue;
  std::string key;  // empty: any
  Time from = absl::InfinitePast();
  Time before = absl::InfiniteFuture();
  std::optional<core::TaskEnd> outcome;
  std::string page_token;

  /// Errors: INVALID_ARGUMENT.
  static StatusOr<TaskSelection> Parse(const nlohmann::json& json);

  /// Whether a stored task has the key, and `time` is in the range.
  [[nodiscard]] bool Selects(const core::TaskBody& task, const core::QueueTargets& targets,
                             Time time) const;
  /// The page token as a number, or `initial` without one. Errors: INVALID_ARGUMENT.
  [[nodiscard]] StatusOr<std::uint64_t> Position(std::uint64_t initial) const;
  /// Errors: as Position.
  [[nodiscard]] StatusOr<engine::HistoryQuery> ToHistoryQuery(std::size_t count_max) const;
};

}  // namespace sluice::admin
