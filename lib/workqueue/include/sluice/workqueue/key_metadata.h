// SPDX-License-Identifier: Apache-2.0
#pragma once

// Reads a key's state, such as its priority and attempts, from the metadata of the key's object in
// the store (see object_store.h). The names and formats of the entries are the same as in
// Chainguard's Go work queue, so that both queues can share a bucket.
//
// These functions accept what any version has written: if an entry is missing or malformed, they
// return the default that is documented here. The queue preserves entries that are not listed here.
//
// Threading: these are pure functions, which any thread may call.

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
/// The entry in which a dead letter has one line that says why its last run failed. The Go work
/// queue does not write it.
inline constexpr std::string_view kFailureReason = "failure-reason";
/// The entry with a random id for each claim, which is a process's attempt to take the key and run
/// it. If the store's response to a claim is lost, the process uses the id to find out whether its
/// claim succeeded.
inline constexpr std::string_view kClaimId = "claim-id";

/// Go's zero time, the start of year 1, which stands for "no time" in the metadata.
inline constexpr std::int64_t kNoTimeUnixSeconds = -62135596800;
[[nodiscard]] inline Time NoTime() { return absl::FromUnixSeconds(kNoTimeUnixSeconds); }

/// Returns the key's priority, or 0 by default. Keys with a larger priority run first.
[[nodiscard]] std::int64_t PriorityOf(const Metadata& metadata);
/// Returns the earliest time at which the key may run, or NoTime() by default.
[[nodiscard]] Time NotBeforeOf(const Metadata& metadata);
/// Returns whether the time of NotBeforeOf is a floor, which means that queueing the key again
/// cannot make it run earlier.
[[nodiscard]] bool HasFloor(const Metadata& metadata);
/// Returns the number of runs that have started, or 0 by default.
[[nodiscard]] std::int64_t AttemptsOf(const Metadata& metadata);
/// Returns the time at which the key was last put back into the queue after a run.
[[nodiscard]] std::optional<Time> LastAttemptedOf(const Metadata& metadata);
[[nodiscard]] std::optional<Time> LeaseOf(const Metadata& metadata);
/// Returns the QueueOptions::identity of the process that runs the key, or "" by default.
[[nodiscard]] std::string OwnerOf(const Metadata& metadata);
/// Returns the time at which the key became a dead letter, or the object's creation time by
/// default.
[[nodiscard]] Time FailedTimeOf(const Object& dead_letter);

/// Pads a priority with zeros to at least eight characters, as in 00000100, so that non-negative
/// priorities sort correctly as text.
[[nodiscard]] std::string FormatPriority(std::int64_t priority);
/// Formats a time as RFC 3339 in UTC, rounded down to whole seconds.
[[nodiscard]] std::string FormatWholeSeconds(Time time);

}  // namespace sluice::workqueue
