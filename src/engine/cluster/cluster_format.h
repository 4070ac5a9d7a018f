// SPDX-License-Identifier: Apache-2.0
#pragma once

// What each format of a cluster adds (docs/format/journal.md). An owner writes nothing that a node
// of the cluster's format could not read, so a new version of any record needs a new format, and a
// line here that drops or refuses what it stores.

#include <cstdint>
#include <variant>

#include "engine/commands.h"
#include "journal/member_options.h"

namespace sluice::engine {

inline constexpr std::uint32_t kFormatWithTraces = 2;
inline constexpr std::uint32_t kFormatWithResponses = 4;
inline constexpr std::uint32_t kFormatWithIdBlocks = 5;  // see Lane::BeginIdsIfAllowed
inline constexpr std::uint32_t kFormatWithFlows = 5;     // see core::TaskMachine::AllowFlowRecords
inline constexpr std::uint32_t kFormatWithHistory = kFormatWithFlows;  // and with signatures
/// Releases without jobs refuse the frames of this format, so they cannot overlook a job.
inline constexpr std::uint32_t kFormatWithJobs = kFormatWithIdBlocks;
// Released ranges, moved messages and gaps in the log (docs/adr/0032) begin with the id blocks.
inline constexpr std::uint32_t kFormatWithSeparateRequests = 6;  // see TaskHistory
inline constexpr std::uint32_t kFormatWithDeadLetterKeys = 6;
inline constexpr std::uint32_t kFormatWithKeyRecords = 6;  // see core::TaskMachine::AllowKeyRecords
/// Before it, skipped runs and the position of a schedule last only until the next failover.
inline constexpr std::uint32_t kFormatWithJobSkips = 6;
inline constexpr std::uint32_t kFormatWithJitter = 7;  // see core::TaskMachine::AllowJitter
static_assert(kFormatWithJitter == journal::kFormatNewest);

/// Removes from `command` what only a later format than `format` stores.
inline void FitToFormat(std::uint32_t format, Command* command) {
  if (format >= kFormatWithTraces) return;
  if (auto* one = std::get_if<CreateTask>(command)) {
    one->task.request.trace_parent.clear();
  } else if (auto* many = std::get_if<CreateTasks>(command)) {
    for (core::BatchTask& each : many->tasks) each.task.request.trace_parent.clear();
  }
}

inline void FitToFormat(std::uint32_t format, core::AttemptOutcome* outcome) {
  if (format < kFormatWithResponses) outcome->response = nullptr;
}

}  // namespace sluice::engine
