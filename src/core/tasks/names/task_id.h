// SPDX-License-Identifier: Apache-2.0
#pragma once

// Generated ids for tasks without a name: 19 decimal digits that look random and never repeat. An
// id is the number that core/id_map.h assigns to the task's sequence, permuted with a key of the
// data directory, so it needs no entry in the name index (docs/format/store.md). Each queue has its
// own permutation, so that an id can be used as a name in another queue.
//
// Pure functions; any thread.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/tasks/model.h"

namespace sluice::core {

inline constexpr std::size_t kGeneratedIdLength = 19;

/// The key for the ids of a queue.
[[nodiscard]] std::uint64_t QueueIdKey(std::uint64_t data_key, Incarnation queue);

/// Requires: 0 < number < 9 * 10^18.
[[nodiscard]] std::string GeneratedTaskId(std::uint64_t number, std::uint64_t key);

/// The number that a generated id encodes; nothing if `task_id` does not have that form.
[[nodiscard]] std::optional<std::uint64_t> NumberOfGeneratedId(std::string_view task_id,
                                                               std::uint64_t key);

}  // namespace sluice::core
