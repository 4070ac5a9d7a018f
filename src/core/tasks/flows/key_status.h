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

/// Describes the task that blocks an ordered key. Such a key sends its tasks one at a time, so if
/// its oldest task fails, all later tasks wait.
struct KeyBlock {
  std::string task_id;
  /// The time of the task's first attempt.
  Time since;
};

struct KeyStatus {
  std::string key;
  std::uint64_t task_count = 0;
  std::int32_t in_flight = 0;
  /// The mean age of the attempts in flight.
  Duration in_flight_age;
  KeyLimits limits;
  double effective_rate = 0;  // below `limits.rate` while the key is throttled
  bool is_ordered = false;
  /// The main reason why the key is not sending. It is unset if nothing holds the key back.
  std::optional<Wait> wait = std::nullopt;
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
  /// Whether to include keys that have only settings, a health record or dead letters.
  bool has_idle = true;
};

/// A key that was looked up in the history.
struct RecentKey {
  std::string key;
  std::optional<Time> last_success = std::nullopt;  // unset if the history has none
  std::optional<StoredKey> stored = std::nullopt;   // unset if the key has no records
};

struct KeyPage {
  bool uses_flow_control = false;
  std::vector<KeyStatus> keys;
  /// Selects the next page, as KeySelection::after or as a position among the recent keys. It is
  /// empty on the last page.
  std::string next_after;
  std::uint64_t failing_count = 0;
  /// The number of the queue's tasks whose key is not known, for example because they were created
  /// while the queue ignored keys (see QueueFlows::UnattributedTasks).
  std::uint64_t unattributed_tasks = 0;
  // When keys are listed from the history, the engine sets these two fields. They say whether there
  // is a history, and how far back it reaches.
  bool has_history = false;
  std::optional<Time> history_since = std::nullopt;
};

inline constexpr std::size_t kLimitedKeysShown = 5;
inline constexpr std::size_t kFailingKeysShown = 10;

/// Why the tasks of a key do not get through, although the key is not reported as failing. The
/// most urgent comes first.
enum class KeyTrouble : std::uint8_t {
  kBlocked,       // it is ordered, and its oldest task has failed
  kErrors,        // its latest attempts have all failed
  kUnresponsive,  // its open attempts take much longer than its earlier ones
  kPaused,
};

/// Statistics about the keys of a queue. Only `count`, `failing` and `troubled` include keys that
/// are not in memory.
struct KeyStats {
  std::uint64_t count = 0;
  std::uint64_t failing = 0;
  // The next four members count only keys that have waiting tasks.
  std::uint64_t limited = 0;  // held back by their own limits, backoff or open attempts
  std::uint64_t throttled = 0;
  /// The number of keys that wait because the only free slots are reserved for receivers that
  /// respond (core/sharing.h).
  std::uint64_t held = 0;
  std::uint64_t stalled = 0;  // waiting for open attempts that are overdue
  /// Whether all active keys are throttled, and there is at least one. A key without a throttle is
  /// active if it has due tasks, open attempts or a known success.
  bool are_all_throttled = false;
  /// The earliest schedule time among the due tasks that wait in ordered keys. Paused keys are left
  /// out.
  std::optional<Time> ordered_due_since;
  std::vector<KeyStatus> most_limited;
  std::vector<std::pair<std::string, KeyHealth>> some_failing;
  /// The keys with a KeyTrouble. Of those that are not in memory, it may count only some.
  std::uint64_t troubled = 0;
  /// Up to kFailingKeysShown of them, the most urgent first.
  std::vector<std::pair<KeyTrouble, std::string>> some_troubled;
};

struct KeyUpdate {
  KeyStatus key;
  /// Whether the key had tasks, dead letters or a record before the update.
  bool is_known = false;
  /// Whether the key has dead letters from an earlier release. Such dead letters do not record
  /// whether they were replayed, so only the history can tell (CopyState::kUnknown).
  bool has_old_dead_letters = false;
  /// Whether the queue now sends all its tasks in one line, whatever their keys. A queue that used
  /// keys only because some key had settings does so once the last settings are cleared.
  bool ignores_keys = false;
  // Some tasks and dead letters have no known key. The next two members count them, for the whole
  // queue.
  std::uint64_t unattributed_tasks = 0;
  std::uint64_t unattributed_dead_letters = 0;
  QueueTargets queue_targets;
};

/// One step of an action on all tasks of a key. Tasks of other keys are skipped.
struct KeyTaskChange {
  enum class Action : std::uint8_t {
    kErase,  // deletes the tasks, without adding them to the history
    kRetry,  // ends the backoff of the tasks, so that they are due now
  };
  Action action = Action::kRetry;
  std::vector<Sequence> sequences;
  /// A retry skips tasks that had an attempt after this time, because an earlier step of the same
  /// retry may have caused that attempt.
  Time failed_by;
};

struct KeyTasksChanged {
  std::uint64_t changed = 0;
  /// The number of tasks that were skipped because their key is not known. They may still belong to
  /// the same customer.
  std::uint64_t unattributed = 0;
};

}  // namespace sluice::core
