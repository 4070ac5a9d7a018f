// SPDX-License-Identifier: Apache-2.0
#pragma once

// The engine as the server sees it. One thread runs the state machines (lane_thread.h), others
// write the log and the store (committer.h) and read cold data (reads.h). Opening recovers
// the data; destroying stops after everything accepted is durable.
//
// Threading: `Submit` may be called from any thread. Callbacks run on the lane.
// Failure: a failed write or sync ends the process (ARCHITECTURE.md, rule 5).

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "core/messages/effects.h"
#include "core/tasks/effects.h"
#include "core/tasks/types.h"
#include "engine/commands.h"
#include "engine/lane/lane_stats.h"
#include "engine/ledger/message_reads.h"
#include "engine/space_use.h"
#include "log/log.h"
#include "sluice/status.h"
#include "store/store.h"

namespace sluice::env {
class Clock;
class FileSystem;
}  // namespace sluice::env

namespace sluice::engine {

struct Options {
  core::TaskLimits limits;
  core::MessageLimits message_limits;
  JobOptions jobs;
  log::Options log;
  std::size_t inbox_commands_max = 20'000;
  std::size_t inbox_bytes_max = 256u << 20;
  std::size_t task_cache_bytes = 16u << 20;
  std::size_t message_cache_bytes = 64u << 20;
  std::uint64_t flush_log_bytes = 64u << 20;  // ARCHITECTURE.md, rule 6
  Duration flush_interval = absl::Seconds(30);
  Duration seal_after_idle = absl::Milliseconds(100);
  /// A frame of this size takes no more commands until it is closed.
  std::size_t frame_bytes_soft_max = 8u << 20;
  /// Under load frames are closed this far apart, unless one is full (docs/adr/0003).
  Duration busy_frame_interval = absl::Milliseconds(3);
  /// A frame that nobody waits for stays open this long, so that it can share a later sync.
  Duration unawaited_frame_delay = absl::Milliseconds(20);
  /// Below this many free bytes on the log's device new work is refused (rule 5).
  std::uint64_t free_bytes_reserve = 128u << 20;
  /// Whether that refusal names the largest queues and topics, which any caller can then see.
  bool names_space_holders = false;
  /// When false, nothing is sent before StartDispatch: a server that finds its port in use must
  /// not have used up attempts.
  bool is_dispatching = true;
  /// The clock is moved by hand, and the engine's time follows it at once.
  bool is_time_virtual = false;
};

/// Sends task attempts. `Start` must not block. `finished` is called at most once, from any
/// thread, and never after the dispatcher was stopped: stop it before the engine is destroyed. An
/// attempt whose `finished` is never called counts, after the next start, as dispatched without a
/// response.
class Dispatcher {
 public:
  using Finished = absl::AnyInvocable<void(core::AttemptOutcome)>;
  virtual ~Dispatcher() = default;
  virtual void Start(core::StartAttempt attempt, Finished finished) = 0;
  /// Aborts the attempts of the queue that were started so far; they finish as failures. Must not
  /// block.
  virtual void Cancel(const QueueName& queue) = 0;
};

/// Sends messages to push endpoints. Same rules as for Dispatcher.
class PushDispatcher {
 public:
  using Finished = absl::AnyInvocable<void(core::PushOutcome)>;
  virtual ~PushDispatcher() = default;
  virtual void Start(core::StartPush push, Finished finished) = 0;
};

/// Receives events that an operator should know of at once. Called on the lane's thread; must not
/// block or call the engine.
class EngineListener {
 public:
  virtual ~EngineListener() = default;
  /// True: the disk is nearly full, and new work is refused. False: it no longer is.
  /// `holders` names what occupies the most space, and may be empty.
  virtual void OnSpaceLow(bool is_low, const std::string& holders) = 0;
  /// History was removed early, because the disk is filling up.
  virtual void OnHistoryTrimmed(std::uint64_t bytes) = 0;
  virtual void OnUnreadDeadLetters(const core::UnreadDeadLetters& letters) = 0;
  /// Repeated with each attempt to read them.
  virtual void OnUnreadableMessages(const UnreadableMessages& messages) = 0;
  virtual void OnSubscriptionExpired(const core::SubscriptionExpired& expired) = 0;
  virtual void OnQueueWarning(const core::QueueWarning& warning) = 0;
  virtual void OnKeyHealthChanged(const core::QueueEvent& /*event*/) {}
  virtual void OnJobWarning(const core::JobWarning& warning) = 0;
  /// The clock is ahead of the engine's time, or behind it when negative (docs/adr/0017). Zero:
  /// they agree again.
  virtual void OnClockSkew(Duration clock_ahead) = 0;
  /// These three may be called very often.
  virtual void OnTaskGaveUp(const core::TaskGaveUp& task) = 0;
  virtual void OnPushFailed(const core::FailedPush& push) = 0;
  virtual void OnWorkRemoved(const core::Removal& removal) = 0;
};

/// Counts since the process started, and current levels. Each number is exact, but they need not
/// be from the same moment.
struct EngineMetrics {
  std::uint64_t commands = 0;
  std::uint64_t commands_refused = 0;  // the inbox was full
  std::uint64_t commands_cold = 0;     // had to wait for a read
  std::uint64_t frames = 0;
  std::uint64_t frame_bytes = 0;
  std::uint64_t attempts_started = 0;
  std::uint64_t attempts_succeeded = 0;
  std::uint64_t attempts_failed = 0;
  std::uint64_t tasks_created = 0;
  std::uint64_t events_published = 0;  // by the option `events` of queues
  std::uint64_t events_dropped = 0;
  std::uint64_t tasks_ended[6] = {};  // by core::TaskEnd
  core::DeadLetterStats dead_letters;
  MessageStats messages;
  std::uint64_t inbox_commands = 0;
  std::uint64_t overlay_keys = 0;
  std::int32_t in_flight = 0;
  std::uint64_t history_bytes = 0;
  std::optional<Time> history_kept_since;
  bool is_space_low = false;
  Duration clock_ahead;  // of the engine's time; negative: the clock is behind
  SpaceUse space;        // as of the last flush
  log::Stats log;
  store::StoreStats store;
};

class Engine {
 public:
  struct Dependencies {
    env::Clock* clock = nullptr;
    env::FileSystem* files = nullptr;
    std::string log_dir;  // exists
    std::unique_ptr<store::Store> store;
    Dispatcher* dispatcher = nullptr;
    PushDispatcher* push_dispatcher = nullptr;  // null: pushes fail at once
    EngineListener* listener = nullptr;         // may be null
    std::vector<std::string> backup_files;      // further files that a backup copies
    std::uint64_t random_seed = 0;              // for ids; differs in every process
  };

  /// Recovers and starts the threads; ready to serve when it returns.
  /// Errors: DATA_LOSS, FAILED_PRECONDITION for damage and unknown formats.
  static StatusOr<std::unique_ptr<Engine>> Open(const Options& options, Dependencies dependencies,
                                                log::RecoveryReport* report);
  virtual ~Engine() = default;

  /// Hands a command to the lane. When the inbox is full, `done` gets RESOURCE_EXHAUSTED, or
  /// UNAVAILABLE for the calls of a subscriber, at once and on the calling thread.
  virtual void Submit(Command command, Done done) = 0;

  /// Starts sending attempts and pushes, if Options::is_dispatching was false.
  virtual void StartDispatch() = 0;

  /// Flushes the store within about a second, so that other processes can read what is committed.
  virtual void FlushSoon() {}

  /// Wakes the lane after the clock was moved by hand.
  virtual void ClockMoved() = 0;

  /// Refuses new commands (UNAVAILABLE), lets started attempts finish for at
  /// most `grace`, makes everything durable, seals the log, flushes the store.
  virtual void Stop(Duration grace) = 0;

  /// Writes a consistent copy of the data into the new directory `dir` (ARCHITECTURE.md, rule 8).
  /// Blocks the calling thread, not the lane. Errors: those of WriteBackup.
  virtual Status Backup(const std::string& dir) = 0;
  /// The same with BackupSource::is_staged, for a `dir` on the disk of the data.
  virtual Status StageBackup(const std::string& dir) { return Backup(dir); }
  /// See log::Log::CheckOpens. After damage, the engine writes such a frame. Any thread.
  virtual Status CheckLogOpens() { return {}; }

  [[nodiscard]] virtual EngineMetrics Metrics() const = 0;

  /// A random number that stays the same for a data directory. Keys for what clients keep over a
  /// restart, such as acknowledgement ids, are derived from it. Secret.
  [[nodiscard]] virtual std::uint64_t identity_key() const = 0;

  /// The time by which schedules, leases and retries are measured; at least as late as in any
  /// reply so far. After the clock was set back, it is ahead of the clock (docs/adr/0017).
  [[nodiscard]] virtual Time now() const = 0;
};

}  // namespace sluice::engine
