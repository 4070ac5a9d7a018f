// SPDX-License-Identifier: Apache-2.0
#pragma once

// The state of a key in the metadata of its object. Names and formats are those of the Go queue,
// so that both can use one bucket. Readers accept what any version wrote: a missing or malformed
// value has the default that is named here. Entries that are not listed are preserved.
//
// Pure functions; any thread.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "sluice/workqueue/object_store.h"

namespace sluice::workqueue {

inline constexpr std::string_view kPriority = "priority";
inline constexpr std::string_view kNotBefore = "not-before";
inline constexpr std::string_view kNotBeforeFloor = "not-before-floor";
inline constexpr std::string_view kAttempts = "attempts";
inline constexpr std::string_view kLastAttempted = "last-attempted";
inline constexpr std::string_view kLeaseExpiration = "lease-expiration";
inline constexpr std::string_view kOwner = "owner";
inline constexpr std::string_view kFailedTime = "failed-time";
/// Of a dead letter: one line that says why its last run failed. The Go queue does not write it.
inline constexpr std::string_view kFailureReason = "failure-reason";
/// Random text of one claim, by which its owner recognises it when the reply was lost.
inline constexpr std::string_view kClaimId = "claim-id";

/// Year 1, the zero time of Go, which stands for "no time".
inline constexpr std::int64_t kNoTimeUnixSeconds = -62135596800;
[[nodiscard]] inline Time NoTime() { return absl::FromUnixSeconds(kNoTimeUnixSeconds); }

/// Larger first. 0 by default.
[[nodiscard]] std::int64_t PriorityOf(const Metadata& metadata);
/// The time from which the key may run. NoTime() by default.
[[nodiscard]] Time NotBeforeOf(const Metadata& metadata);
/// Whether later requests cannot make the key run earlier than NotBeforeOf.
[[nodiscard]] bool HasFloor(const Metadata& metadata);
/// The number of runs that were started. 0 by default.
[[nodiscard]] std::int64_t AttemptsOf(const Metadata& metadata);
/// When the key was last put back into the queue after a run.
[[nodiscard]] std::optional<Time> LastAttemptedOf(const Metadata& metadata);
[[nodiscard]] std::optional<Time> LeaseOf(const Metadata& metadata);
/// Empty by default.
[[nodiscard]] std::string OwnerOf(const Metadata& metadata);
/// When the key became a dead letter; the creation of the object by default.
[[nodiscard]] Time FailedTimeOf(const Object& dead_letter);

/// At least eight characters, such as 00000100, so that the text of non-negative priorities sorts.
[[nodiscard]] std::string FormatPriority(std::int64_t priority);
/// RFC 3339 in UTC, rounded down to whole seconds.
[[nodiscard]] std::string FormatWholeSeconds(Time time);

}  // namespace sluice::workqueue
