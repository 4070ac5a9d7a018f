// SPDX-License-Identifier: Apache-2.0
#pragma once

// Parses and validates a request for an action on one key of a queue.
//
// Threading: the functions are pure, so any thread may call them.
// Failure: an invalid request is rejected with INVALID_ARGUMENT, and the message names the member.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "core/tasks/flows/key_status.h"
#include "core/tasks/types.h"
#include "dispatch/outbound_policy.h"
#include "sluice/status.h"

namespace sluice::admin {

enum class KeyAction : std::uint8_t { kUpdate, kPause, kResume, kRetry, kErase };

/// The stages of an action, each of which works on one kind of data. kEarlierCopies searches the
/// history for dead letters that were already replayed, so that a retry can skip them.
/// kUnattributedTasks goes through the tasks that are not stored by key, for example because the
/// queue ignored keys when they were created. kRecord ends an erasure by deleting the key's own
/// stored record.
enum class KeyPhase : std::uint8_t {
  kEarlierCopies,
  kDeadLetters,
  kTasks,
  kUnattributedTasks,
  kHistory,
  kRecord
};

/// Returns the phases that an action can have, in order.
[[nodiscard]] std::vector<KeyPhase> PhasesOf(KeyAction action);

/// The number of the history entry at which a scan continues.
struct HistoryCursor {
  std::uint64_t next = 0;
};

/// A position in the tasks, the dead letters or the history, depending on the phase.
using KeyCursor = std::variant<core::ScheduleKey, core::DeadLetterCursor, HistoryCursor>;

/// The position at which an unfinished action continues. The client receives it as the page token.
struct KeyProgress {
  std::size_t phase = 0;
  Time began;
  /// Tasks with this sequence number or a higher one were created after the action began. A retry
  /// skips these tasks, because its own redrives create new tasks, which it must not retry again.
  /// Zero means that the number is not known yet.
  core::Sequence sequence_end = 0;
  std::optional<KeyCursor> after;  // The position within the current phase.

  [[nodiscard]] std::string ToToken() const;
};

struct KeyActionRequest {
  KeyAction action = KeyAction::kUpdate;
  core::KeyName name;
  /// The change to the key's stored settings and state. Applying it is the action's first step.
  core::KeyPatch patch;
  std::optional<KeyProgress> progress;

  /// `verb` is the part of the path after `keys:`.
  static StatusOr<KeyActionRequest> Parse(std::string_view verb, std::string_view body,
                                          const dispatch::OutboundPolicy& policy);
};

}  // namespace sluice::admin
