// SPDX-License-Identifier: Apache-2.0
#pragma once

// Decides what a task keeps of its failed attempts, and what the history keeps of them after the
// task has ended. Every attempt rewrites the task's list, and all queues share the size of the
// history, so each part has a limit.
//
// Pure functions; any thread.

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "core/tasks/model.h"

namespace sluice::core {

/// The history keeps this many failed attempts of a task: the first one and the latest ones. A
/// waiting task keeps the same number of different URLs and errors, so that the history can show
/// the URL and the error of each attempt that it keeps.
inline constexpr std::size_t kFailuresInHistoryMax = 8;
inline constexpr std::size_t kKeptUrlBytesMax = 256;
inline constexpr std::size_t kKeptErrorBytesMax = 200;

/// Returns `url` without its user and password. A URL that is too long is cut, and ends in `...`.
[[nodiscard]] std::string KeptUrl(std::string_view url);
/// Returns only the scheme, host and port of `url`, because the rest can be a secret.
[[nodiscard]] std::string KeptOrigin(std::string_view url);

/// Stores the URL and the error in `attempt`, unless they are empty.
void SetUrlAndError(std::string_view url, std::string_view error, PastAttempt* attempt);

/// Appends `attempt`, and drops whatever then exceeds a limit.
void AddPastAttempt(const PastAttempt& attempt, std::vector<PastAttempt>* past);

/// Returns the attempts that the history keeps, without their responses.
[[nodiscard]] std::vector<PastAttempt> FailuresForHistory(const std::vector<PastAttempt>& past,
                                                          bool keeps_paths);

}  // namespace sluice::core
