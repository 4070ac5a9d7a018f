// SPDX-License-Identifier: Apache-2.0
#pragma once

// The queue from other threads to the lane. It carries the commands of clients, and events such as
// the results of the lane's own requests. Commands are limited in number and bytes, and are refused
// beyond these limits, except for the commands that keep an open stream going. Events are never
// refused. Their number is bounded anyway, because the lane limits how many requests it has in
// flight. The lane takes a whole batch with one lock and at most one wake-up.
//
// Threading: any thread may put commands and events. Only the lane's thread takes them.

#include <cstdint>
#include <functional>
#include <utility>
#include <variant>
#include <vector>

#include "core/tasks/types.h"
#include "engine/commands.h"
#include "engine/ledger/overlay.h"
#include "engine/ledger/reads.h"
#include "engine/space/disk_space.h"
#include "sluice/env/mutex.h"
#include "sluice/time.h"

namespace sluice::engine {

struct Committed {
  FrameNumber frame = 0;
};
struct Applied {
  FrameNumber frame = 0;
};
struct AttemptFinished {
  core::AttemptId id = 0;
  core::AttemptOutcome outcome;
};
struct SpaceChanged {
  bool is_low = false;
  std::string holders = {};  // from DescribeSpaceHolders
};
/// The disk will soon be full, so the history of finished tasks has to shrink.
struct SpaceNeeded {
  std::uint64_t bytes = 0;
};
struct CpuChanged {
  bool is_scarce = false;
};
struct DispatchStarted {};
struct PushFinished {
  core::PushId id = 0;
  core::PushOutcome outcome;
};
class Lane;
/// A function to run on the lane's thread, for rare work that has no event type of its own.
struct LaneCall {
  std::function<void(Lane&)> run;
};
using LaneEvent =
    std::variant<Committed, Applied, ReadResult, AttemptFinished, PushFinished, DiskSpace,
                 SpaceChanged, SpaceNeeded, CpuChanged, DispatchStarted, LaneCall>;

struct InboundCommand {
  InboundCommand(Command&& its_command, Done&& its_done)
      : command(std::move(its_command)), done(std::move(its_done)) {}

  Command command;
  Done done;
};

class Inbox {
 public:
  Inbox(std::size_t commands_max, std::size_t bytes_max)
      : commands_max_(commands_max), bytes_max_(bytes_max) {}

  enum class Refusal : std::uint8_t { kNone, kFull, kClosed };
  /// Moves from `command` and `done` only if it returns kNone.
  Refusal PutCommand(Command& command, Done& done);
  /// Adds an event and wakes the lane. While the inbox is open, there are two exceptions. `Applied`
  /// and `DiskSpace` do not wake the lane, because they can wait for its next round. Outcomes of
  /// attempts and pushes may accumulate before they wake the lane, just as commands do.
  void PutEvent(LaneEvent event);
  /// Makes the current or next Take return at once.
  void Wake();
  /// Refuses every later command.
  void Close();

  struct Taken {
    std::vector<LaneEvent> events;
    std::vector<InboundCommand> commands;
  };
  static constexpr std::size_t kNoCommands = 0;
  static constexpr std::size_t kUntilCommitted = SIZE_MAX;
  static constexpr std::size_t kAnyBytes = SIZE_MAX;
  /// Waits for an event, for `commands_min` commands, for commands that total `bytes_min` bytes,
  /// for a command that does not fit, for Wake, or until `timeout` has passed. Then takes all
  /// events and commands. If `commands_min` is kNoCommands, the commands stay in the inbox. If it
  /// is kUntilCommitted, they stay until a `Committed` event arrives or the inbox is half full, by
  /// count or by bytes.
  ///
  /// `spare` is an empty vector whose memory the inbox may reuse for the next commands. This avoids
  /// growing a new vector, which would move the commands several times.
  Taken Take(std::size_t commands_min, Duration timeout, std::size_t bytes_min = kAnyBytes,
             std::vector<InboundCommand> spare = {});

  [[nodiscard]] std::size_t command_count() const;

 private:
  void UnlockAndWakeIf(bool is_needed) ABSL_UNLOCK_FUNCTION(mutex_);
  [[nodiscard]] bool AreEnoughGathered() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const std::size_t commands_max_;
  const std::size_t bytes_max_;

  mutable env::Mutex mutex_;
  env::CondVar changed_;
  std::vector<LaneEvent> events_ ABSL_GUARDED_BY(mutex_);
  std::vector<InboundCommand> commands_ ABSL_GUARDED_BY(mutex_);
  std::size_t command_bytes_ ABSL_GUARDED_BY(mutex_) = 0;
  /// The number of outcomes of attempts and pushes in `events_`.
  std::size_t outcome_count_ ABSL_GUARDED_BY(mutex_) = 0;
  bool has_committed_event_ ABSL_GUARDED_BY(mutex_) = false;
  bool is_waiting_ ABSL_GUARDED_BY(mutex_) = false;
  std::size_t commands_min_ ABSL_GUARDED_BY(mutex_) = 1;
  std::size_t bytes_min_ ABSL_GUARDED_BY(mutex_) = kAnyBytes;
  bool is_woken_ ABSL_GUARDED_BY(mutex_) = false;
  bool is_closed_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace sluice::engine
