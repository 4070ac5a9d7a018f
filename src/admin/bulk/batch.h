// SPDX-License-Identifier: Apache-2.0
#pragma once

// Defines the batches of ids in which a client changes many tasks at once. The call `tasks:select`
// returns a batch, and the calls in bulk_handlers.h accept one. They delete tasks, replay them, or
// expedite them (make them due now).
//
// Threading: the functions are pure, so any thread may call them.

#include <algorithm>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "admin/json_response.h"
#include "core/tasks/lifecycle/history_entry.h"
#include "sluice/status.h"

namespace sluice::admin {

inline constexpr std::size_t kBatchIdsMax = 500;
/// A batch ends once its ids have this many bytes, so that they fit into the body of a request.
inline constexpr std::size_t kBatchIdBytesMax = kAdminBodyBytesMax * 3 / 4;
/// Each call of an erasure reads a whole queue or topic, so it takes far more ids. Their lines of
/// the audit log must be able to wait there together (telemetry/output_queue.h).
inline constexpr std::size_t kErasedIdsMax = 40'000;
inline constexpr std::size_t kErasedIdBytesMax = kAdminLargeBodyBytesMax * 3 / 4;
using core::kReplayMark;

/// Returns the field `ids` of a request.
/// Errors: INVALID_ARGUMENT unless the field is a list of `count_min` to `count_max` strings.
inline StatusOr<std::vector<std::string>> BatchIds(const requests::UncheckedValue& field,
                                                   std::size_t count_max = kBatchIdsMax,
                                                   std::size_t count_min = 1) {
  const nlohmann::json& ids = field.json;
  if (!ids.is_array() || ids.size() < count_min || ids.size() > count_max ||
      !std::ranges::all_of(ids, &nlohmann::json::is_string)) {
    return InvalidArgument("ids: must be a list of {} to {} strings", count_min, count_max);
  }
  return ids.get<std::vector<std::string>>();
}

}  // namespace sluice::admin
