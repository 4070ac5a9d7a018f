// SPDX-License-Identifier: Apache-2.0
#pragma once

// Lists the cluster format with which each feature begins (docs/format/journal.md). The format is a
// version number that says what every node of the cluster can read, and the owner never writes
// anything newer. So a new version of any record needs a new format. It also needs a line here, so
// that its new content is dropped or refused under earlier formats.

#include <cstdint>
#include <variant>

#include "engine/commands.h"
#include "journal/member_options.h"

namespace sluice::engine {

inline constexpr std::uint32_t kFormatWithTraces = 2;
inline constexpr std::uint32_t kFormatWithResponses = 4;
/// From this format on, each start begins a new range of task and message ids (see
/// Lane::BeginIdsIfAllowed).
inline constexpr std::uint32_t kFormatWithIdBlocks = 5;
/// Flow control begins with this format (see core::TaskMachine::AllowFlowRecords).
inline constexpr std::uint32_t kFormatWithFlows = 5;
/// The task history and signed tasks both begin with this format.
inline constexpr std::uint32_t kFormatWithHistory = kFormatWithFlows;
/// Recurring jobs begin with this format. Releases that do not know jobs refuse its frames, so they
/// cannot silently ignore a job.
inline constexpr std::uint32_t kFormatWithJobs = kFormatWithIdBlocks;
// Three features of log compaction (docs/adr/0032) also begin with kFormatWithIdBlocks: records
// that list unneeded messages, moving messages into the store, and gaps in the log.

/// From this format on, the history stores HTTP requests apart from its entries (see TaskHistory).
inline constexpr std::uint32_t kFormatWithSeparateRequests = 6;
inline constexpr std::uint32_t kFormatWithDeadLetterKeys = 6;
/// The stored settings and health of keys begin with this format (see
/// core::TaskMachine::AllowKeyRecords).
inline constexpr std::uint32_t kFormatWithKeyRecords = 6;
/// Before this format, a job's skipped runs and its position in its schedule are not stored, so
/// they last only until the next failover.
inline constexpr std::uint32_t kFormatWithJobSkips = 6;
/// The queue option `jitter` begins with this format (see core::TaskMachine::AllowJitter).
inline constexpr std::uint32_t kFormatWithJitter = 7;
/// Before this format, erasing a key does not start the sweep that removes its bytes from the disk
/// (space/eraser.h).
inline constexpr std::uint32_t kFormatWithErasures = 7;
/// From this format on, the URLs and errors of attempts are stored, and the history keeps failed
/// attempts (see core::TaskMachine::AllowAttemptDetails).
inline constexpr std::uint32_t kFormatWithAttemptDetails = 7;
static_assert(kFormatWithJitter == journal::kFormatNewest);

/// Removes the parts of `command` that a cluster of this `format` cannot store.
inline void DropWhatFormatCannotStore(std::uint32_t format, Command* command) {
  if (format >= kFormatWithTraces) return;
  if (auto* one = std::get_if<CreateTask>(command)) {
    one->task.request.trace_parent.clear();
  } else if (auto* many = std::get_if<CreateTasks>(command)) {
    for (core::BatchTask& each : many->tasks) each.task.request.trace_parent.clear();
  }
}

inline void DropWhatFormatCannotStore(std::uint32_t format, core::AttemptOutcome* outcome) {
  if (format < kFormatWithResponses) outcome->response = nullptr;
}

}  // namespace sluice::engine
