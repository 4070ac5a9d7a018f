// SPDX-License-Identifier: Apache-2.0
#pragma once

// The text that commands print for failed attempts and pushes. Results are not escaped yet: print
// them through terminal.h.
//
// Pure functions; any thread.

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "responses/messages.h"
#include "responses/tasks.h"

namespace sluice::cli {

/// The HTTP status of the last attempt, `no response`, or `-`.
[[nodiscard]] std::string LastStatusText(const std::vector<responses::FailedAttempt>& attempts);

/// How an attempt or push failed: `HTTP 422: {"error":"unsupported currency"}`.
[[nodiscard]] std::string FailureText(const responses::QueueFailure& failure);
[[nodiscard]] std::string FailureText(const responses::FailedPush& push);

/// The message of an attempt's status without its code; empty if it has only the HTTP status.
[[nodiscard]] std::string ErrorDetail(std::string_view message);

/// A line with time, latency and failure for each of the last `count_max` attempts or pushes, which
/// are given oldest first. A response is not repeated in the next line. If an attempt went to
/// another URL than the one before it, a line with that URL precedes it. For the first attempt, the
/// comparison is with `url`, which the reader has already seen.
[[nodiscard]] std::vector<std::string> FailureLines(
    const std::vector<responses::FailedAttempt>& attempts, std::size_t count_max,
    std::string_view url = {});
[[nodiscard]] std::vector<std::string> FailureLines(
    const std::vector<responses::FailedPush>& pushes, std::size_t count_max);

}  // namespace sluice::cli
