// SPDX-License-Identifier: Apache-2.0
#pragma once

// Describes why an attempt of a task failed, in two forms: a line of text, and a cause key, which
// is a hash that is the same for all failures with the same cause. Dead letters are grouped by that
// hash. If the caller may not read the responses of targets, neither form uses anything of the
// response except its HTTP status.
//
// Threading: the functions are pure, so any thread may call them.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "admin/explain/response.h"
#include "core/kept_response.h"
#include "core/tasks/model.h"
#include "core/tasks/state/activity.h"

namespace sluice::admin {

/// The number of hexadecimal digits in a cause key.
inline constexpr std::size_t kCauseKeyDigits = 12;
/// The error of an attempt that a crash interrupted (docs/adr/0006).
inline constexpr std::string_view kInterruptedAttempt =
    "the server stopped before a response arrived";

struct AttemptFailure {
  std::int32_t http_status = 0;  // Zero if there was no response.
  std::string error;             // Only used if is_described_by_error().
  core::SharedResponse response = nullptr;

  /// Whether there was no response, or a 2xx that gave no result.
  [[nodiscard]] bool is_described_by_error() const { return http_status < 300; }

  /// Returns one line, such as `HTTP 422: {"error":"unsupported currency"}` or
  /// `connection failed: ...`.
  [[nodiscard]] std::string Describe(ResponseAccess access) const;
  /// Returns a hash of the failure that ignores the ids, numbers and times in its text. The hash is
  /// the same on every node and after a restart.
  [[nodiscard]] std::string CauseKey(ResponseAccess access) const;
};

/// Returns the most recent failure of the task that is still known, or nullopt if there is none.
[[nodiscard]] std::optional<AttemptFailure> LastFailureOf(const core::TaskProgress& progress);
[[nodiscard]] AttemptFailure FailureOf(const core::DeadLetter& letter);
[[nodiscard]] AttemptFailure FailureOf(const core::QueueFailure& failure);

}  // namespace sluice::admin
