// SPDX-License-Identifier: Apache-2.0
#pragma once

// Tells HTTP and gRPC health checks whether the server is ready. For example, the server is not
// ready while its disk is nearly full (docs/adr/0015). This class also logs the engine's events.
//
// Threading: any thread. The engine calls the listener methods on its own thread (the lane), and
// these calls never block.
// Ownership: the log and the writer must outlive this object. The arguments of Begin must stay
// alive until End.

#include <set>

#include "admin/http_api.h"
#include "engine/engine.h"
#include "env/executor.h"
#include "listener/port_server.h"
#include "sluice/env/mutex.h"
#include "telemetry/logging.h"
#include "telemetry/removal_log.h"
#include "telemetry/warning_limiter.h"

namespace sluice::server {

class Readiness final : public engine::EngineListener {
 public:
  /// The log lines are written on `writer`, because writing them may block.
  Readiness(telemetry::Logger& log, env::Executor& writer, const env::Clock& clock)
      : log_(log),
        writer_(writer),
        attempts_("attempts_failed", "queue", &log, &writer),
        tasks_("tasks_gave_up", "queue", &log, &writer),
        expiries_("tasks_expired", "queue", &log, &writer),
        pushes_("pushes_failed", "subscription", &log, &writer),
        keys_("key_health_changes", "key", &log, &writer),
        dropped_events_("events_dropped", "queue", &log, &writer),
        jobs_("job_warnings", "job", &log, &writer),
        job_notes_("job_warnings", "job", &log, &writer),
        removals_(&log, &writer, &clock) {}

  [[nodiscard]] telemetry::RemovalLog& removals() { return removals_; }
  /// Limits the warnings of FailureLog.
  [[nodiscard]] telemetry::WarningLimiter& attempts() { return attempts_; }

  /// Sets a callback that runs on the lane when stored messages turn out to be damaged. Call this
  /// before the engine opens.
  void set_on_damage(std::function<void()> on_damage) { on_damage_ = std::move(on_damage); }

  /// Marks the server as ready. From now on, `http` and `net` report its state to health checks.
  void Begin(admin::HttpApi* http, listener::PortServer* net);
  /// Pass false while this server is a cluster node that is not serving or does not hold the
  /// owner's lease. gRPC health checks then report that it is not serving.
  void SetActive(bool is_active);
  /// Tells the connected clients to start no more requests on their connections, so that they move
  /// to other nodes.
  void DismissClients();
  /// Pass true while this server is a new shard that may not serve yet, because not all shards have
  /// adopted its first shard list, which says which shard has which resource (shards/README.md).
  void SetShardWaiting(bool is_waiting);
  enum class Waiter : std::uint8_t { kWrite, kStandby };
  /// Pass true while a write waits for disk space, or a standby has stopped following for lack of
  /// it.
  void SetWaitsForSpace(Waiter waiter, bool is_waiting);
  [[nodiscard]] bool waits_for_space() const;
  /// Whether the server waits for space, or refuses new work for lack of it.
  [[nodiscard]] bool lacks_space() const;
  /// Marks the server as stopping. After this call, the arguments of Begin are no longer used.
  void End();
  /// Logs the counts of rate-limited warnings that have not been reported yet. Call this after the
  /// engine has stopped and before the writer is destroyed.
  void EndWarnings();

  // --- EngineListener ---
  void OnSpaceLow(bool is_low, const std::string& holders) override;
  void OnHistoryTrimmed(std::uint64_t bytes) override;
  void OnErasureSweep(const Status& status) override;
  void OnUnreadDeadLetters(const core::UnreadDeadLetters& letters) override;
  void OnUnreadableMessages(const engine::UnreadableMessages& messages) override;
  void OnSubscriptionExpired(const core::SubscriptionExpired& expired) override;
  void OnQueueWarning(const core::QueueWarning& warning) override;
  void OnKeyHealthChanged(const core::QueueEvent& event) override;
  void OnJobWarning(const core::JobWarning& warning) override;
  void OnClockSkew(Duration clock_ahead) override;
  void OnStallBegan(const engine::Stall& stall) override;
  void OnStallEnded(const engine::Stall& stall) override;
  void OnTaskGaveUp(const core::TaskGaveUp& task) override;
  void OnPushFailed(const core::FailedPush& push) override;
  void OnWorkRemoved(const core::Removal& removal) override { removals_.Record(removal); }

 private:
  void Update() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  telemetry::Logger& log_;
  env::Executor& writer_;
  telemetry::WarningLimiter attempts_;
  telemetry::WarningLimiter tasks_;
  telemetry::WarningLimiter expiries_;
  telemetry::WarningLimiter pushes_;
  telemetry::WarningLimiter keys_;
  telemetry::WarningLimiter dropped_events_;
  telemetry::WarningLimiter jobs_;
  /// Rate-limits all job warnings other than failures, separately for each job and text.
  telemetry::WarningLimiter job_notes_;
  telemetry::RemovalLog removals_;
  std::function<void()> on_damage_;
  mutable env::Mutex mutex_;
  std::set<Waiter> space_waiters_ ABSL_GUARDED_BY(mutex_);
  bool is_space_low_ ABSL_GUARDED_BY(mutex_) = false;
  bool is_active_ ABSL_GUARDED_BY(mutex_) = true;
  bool is_shard_waiting_ ABSL_GUARDED_BY(mutex_) = false;
  admin::HttpApi* http_ ABSL_GUARDED_BY(mutex_) = nullptr;
  listener::PortServer* net_ ABSL_GUARDED_BY(mutex_) = nullptr;
};

}  // namespace sluice::server
