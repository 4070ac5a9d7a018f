// SPDX-License-Identifier: Apache-2.0
#pragma once

// Generates the ids of tasks that are created without a name. An id has 19 decimal digits, looks
// random, and never repeats.
//
// First, core/id_map.h maps the task's sequence to a number. That number is then permuted with a
// secret random key, which is stored in the data directory. The permutation can be reversed, so the
// id needs no entry in the name index (see docs/format/store.md). Each queue has its own
// permutation, so that an id from one queue can be used as a name in another.
//
// Pure functions; any thread.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/tasks/model.h"

namespace sluice::core {

inline constexpr std::size_t kGeneratedIdLength = 19;

/// Derives the permutation key for a queue's ids from the key of the data directory.
[[nodiscard]] std::uint64_t QueueIdKey(std::uint64_t data_key, Incarnation queue);

/// Requires: 0 < number < 9 * 10^18.
[[nodiscard]] std::string GeneratedTaskId(std::uint64_t number, std::uint64_t key);

/// Returns the number that a generated id encodes, or nothing if `task_id` does not have the form
/// of a generated id.
[[nodiscard]] std::optional<std::uint64_t> NumberOfGeneratedId(std::string_view task_id,
                                                               std::uint64_t key);

}  // namespace sluice::core
