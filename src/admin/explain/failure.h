// SPDX-License-Identifier: Apache-2.0
#pragma once

// Why an attempt of a task failed: as a line of text, and as a key that is the same for failures
// with the same cause. Without the right to read responses, neither depends on the response.
//
// Pure functions; any thread.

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

/// Hexadecimal digits in the key of a cause.
inline constexpr std::size_t kCauseKeyDigits = 12;
/// The error of an attempt that a crash interrupted (docs/adr/0006).
inline constexpr std::string_view kInterruptedAttempt =
    "the server stopped before a response arrived";

struct AttemptFailure {
  std::int32_t http_status = 0;  // zero: there was no response
  std::string error;             // describes the failure if there was no response
  core::SharedResponse response = nullptr;

  /// `HTTP 422: {"error":"unsupported currency"}` or `connection failed: ...`
  [[nodiscard]] std::string Describe(ResponseAccess access) const;
  /// Ignores ids, numbers and times. The same on every node and after a restart.
  [[nodiscard]] std::string CauseKey(ResponseAccess access) const;
};

/// The last attempt whose failure is known, if there is one.
[[nodiscard]] std::optional<AttemptFailure> LastFailureOf(const core::TaskProgress& progress);
[[nodiscard]] AttemptFailure FailureOf(const core::DeadLetter& letter);
[[nodiscard]] AttemptFailure FailureOf(const core::QueueFailure& failure);

}  // namespace sluice::admin
