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
inline constexpr std::uint32_t kFormatWithIdBlocks = 5;  // see Lane::BeginIdsIfAllowed
inline constexpr std::uint32_t kFormatWithFlows = 5;     // see core::TaskMachine::AllowFlowRecords
/// The task history and signed tasks both begin with this format.
inline constexpr std::uint32_t kFormatWithHistory = kFormatWithFlows;
/// Releases without jobs refuse frames of this format, so such a release cannot overlook a job.
inline constexpr std::uint32_t kFormatWithJobs = kFormatWithIdBlocks;
// The records of messages that nothing needs any more, messages that were moved into the store, and
// gaps in the log (docs/adr/0032) all begin with kFormatWithIdBlocks.
inline constexpr std::uint32_t kFormatWithSeparateRequests = 6;  // see TaskHistory
inline constexpr std::uint32_t kFormatWithDeadLetterKeys = 6;
inline constexpr std::uint32_t kFormatWithKeyRecords = 6;  // see core::TaskMachine::AllowKeyRecords
/// Before this format, a job's skipped runs and its position in its schedule are not stored, so
/// they last only until the next failover.
inline constexpr std::uint32_t kFormatWithJobSkips = 6;
inline constexpr std::uint32_t kFormatWithJitter = 7;  // see core::TaskMachine::AllowJitter
/// Before this format, erasing a key does not start a sweep (space/eraser.h).
inline constexpr std::uint32_t kFormatWithErasures = 7;
/// See core::TaskMachine::AllowAttemptDetails.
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
