// SPDX-License-Identifier: Apache-2.0
#pragma once

// Lists the cluster format with which each feature begins (docs/format/journal.md). The format is a
// number that says what every node of a cluster can read, and the owner never writes anything
// newer. A single server always has the newest format.
//
// A new version of any record therefore needs a new format. Raise kFormatNewest, add the feature
// here, and drop or refuse its content where Supports is false.

#include <cstdint>
#include <string_view>

#include "sluice/status.h"

namespace sluice {

/// The newest format that this build reads and writes.
inline constexpr std::uint32_t kFormatNewest = 7;
/// The oldest format that this build writes. A node raises an older cluster to this format with
/// the claim that makes it the owner.
inline constexpr std::uint32_t kFormatOldestWritten = 7;

struct Feature {
  std::uint32_t first_format = 1;
};

namespace feature {

/// A task keeps the `traceparent` of the call that created it.
inline constexpr Feature kTraces{2};
/// Each new owner replaces the secret that the nodes share.
inline constexpr Feature kSecretPerOwner{3};
/// A task keeps the responses to its failed attempts.
inline constexpr Feature kResponses{4};

/// Each start begins a new range of task and message ids. Log compaction (docs/adr/0032) begins
/// with the first range.
inline constexpr Feature kIdBlocks{5};
/// Flow control, and the headers that hold a queue's options.
inline constexpr Feature kFlows{5};
inline constexpr Feature kHistory{5};
inline constexpr Feature kSignatures{5};
inline constexpr Feature kJobs{5};

/// The history stores HTTP requests apart from its entries.
inline constexpr Feature kSeparateRequests{6};
inline constexpr Feature kDeadLetterKeys{6};
/// The stored settings and health of keys.
inline constexpr Feature kKeyRecords{6};
/// A redriven task remembers the task from which it descends.
inline constexpr Feature kTaskOrigins{6};
/// A job stores its skipped runs and its position in its schedule, and can be run while paused.
inline constexpr Feature kJobSkips{6};
/// Schedules with `dst=once`, a shortcut, or a range that ends in `SUN`.
inline constexpr Feature kExtendedSchedules{6};
inline constexpr Feature kQueueEvents{6};
inline constexpr Feature kNoRetry{6};
inline constexpr Feature kUserAgent{6};

inline constexpr Feature kJitter{7};
/// Erasing a key starts the sweep that removes its bytes from the disk.
inline constexpr Feature kErasures{7};
/// The URLs and errors of attempts are stored, and the history keeps failed attempts.
inline constexpr Feature kAttemptDetails{7};

}  // namespace feature

[[nodiscard]] constexpr bool Supports(std::uint32_t format, Feature wanted) {
  return format >= wanted.first_format;
}

/// Returns FAILED_PRECONDITION, with the remedy, unless `format` supports the feature. The message
/// begins with `what_needs`, such as "jitter needs" or "jobs need".
inline Status RequireFeature(std::uint32_t format, Feature wanted, std::string_view what_needs) {
  if (Supports(format, wanted)) return {};
  return FailedPrecondition(
      "{} cluster format {}; upgrade all nodes, and then run `sluice cluster raise-format`",
      what_needs, wanted.first_format);
}

}  // namespace sluice
