// SPDX-License-Identifier: Apache-2.0
#pragma once

// The arguments and results of the state machine's functions for keys (machine.h).
//
// Plain values; any thread.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/tasks/flows/key_record.h"
#include "core/tasks/wait.h"

namespace sluice::core {

struct KeyName {
  QueueName queue;
  std::string key;
};

/// The oldest task of an ordered key has failed, so that the later ones wait.
struct KeyBlock {
  std::string task_id;
  Time since;  // its first attempt
};

struct KeyStatus {
  std::string key;
  std::uint64_t task_count = 0;
  std::int32_t in_flight = 0;
  Duration in_flight_age;  // on average
  KeyLimits limits;
  double effective_rate = 0;  // below `limits.rate` while the key is throttled
  bool is_ordered = false;
  std::optional<Wait> wait = std::nullopt;  // unset: no task is waiting
  std::optional<KeyBlock> block = std::nullopt;
  std::uint64_t dead_letter_count = 0;
  KeySettings settings = {};
  KeyHealth health = {};
};

/// Selects one key of a queue or, if `key` is empty, the keys that follow `after`.
struct KeySelection {
  std::string key;
  std::string after;
  std::size_t count_max = 1;
  bool only_failing = false;
  bool has_idle = true;  // also keys that have only settings, a health or dead letters
};

struct KeyPage {
  bool uses_flow_control = false;
  std::vector<KeyStatus> keys;
  std::string next_after;  // empty: this is the last page
  std::uint64_t failing_count = 0;
  std::uint64_t unattributed_tasks = 0;  // see QueueFlows::UnattributedTasks
};

inline constexpr std::size_t kLimitedKeysShown = 5;
inline constexpr std::size_t kFailingKeysShown = 10;

/// The keys of a queue. Only the first two counts include those that are not in memory.
struct KeyStats {
  std::uint64_t count = 0;
  std::uint64_t failing = 0;
  // Keys with due tasks.
  std::uint64_t limited = 0;  // held back by their own limits, backoff or open attempts
  std::uint64_t throttled = 0;
  std::uint64_t held = 0;     // without a claim on the reserve
  std::uint64_t stalled = 0;  // waiting for open attempts that are overdue
  /// No unthrottled key has due tasks, open attempts or a known success.
  bool are_all_throttled = false;
  /// The schedule time of the oldest due task that waits in an ordered key which is not paused.
  std::optional<Time> ordered_due_since;
  std::vector<KeyStatus> most_limited;
  std::vector<std::pair<std::string, KeyHealth>> some_failing;
};

struct KeyUpdate {
  KeyStatus key;
  bool is_known = false;  // before the update, the key had tasks, dead letters or a record
  bool has_old_dead_letters = false;  // with CopyState::kUnknown
  bool ignores_keys = false;          // the queue does so again, because its last settings are gone
  // Those of the whole queue whose key is not known.
  std::uint64_t unattributed_tasks = 0;
  std::uint64_t unattributed_dead_letters = 0;
  QueueTargets queue_targets;
};

/// One step of an action on all tasks of a key. Tasks of other keys are skipped.
struct KeyTaskChange {
  enum class Action : std::uint8_t {
    kErase,  // without an entry in the history
    kRetry,  // makes the tasks due that are in backoff
  };
  Action action = Action::kRetry;
  std::vector<Sequence> sequences;
  Time failed_by;  // a retry skips tasks with a later attempt, which it may have caused itself
};

struct KeyTasksChanged {
  std::uint64_t changed = 0;
  std::uint64_t unattributed = 0;  // skipped, although they may be those of the same customer
};

}  // namespace sluice::core
