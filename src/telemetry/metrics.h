// SPDX-License-Identifier: Apache-2.0
#pragma once

// Renders GET /metrics in Prometheus' text format from the statistics of the parts.
//
// Pure functions; any thread.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "dispatch/stats.h"
#include "engine/engine.h"
#include "front/access/refusals.h"
#include "listener/listener.h"
#include "sluice/time.h"
#include "telemetry/rpc_recorder.h"

namespace sluice::telemetry {

/// Queues, subscriptions and jobs with metrics of their own: each is a handful of series.
inline constexpr std::size_t kQueuesShownMax = 1000;
/// How many further queues, and further subscriptions, get the gauges that alerts need.
inline constexpr std::size_t kLongestWaitingShownMax = 100;
inline constexpr std::string_view kMetricsContentType = "text/plain; version=0.0.4; charset=utf-8";

struct ProcessStats {
  std::uint64_t resident_bytes = 0;
  double cpu_seconds = 0;
  std::uint64_t open_descriptors = 0;
  Time start_time;
};

struct ClusterStats {
  bool is_owner = false;
  bool has_lease = false;
  std::uint64_t epoch = 0;
  std::uint32_t format = 0;
  std::int64_t offset = 0;
  std::uint64_t foreign_records = 0;
  std::uint64_t forwarded_calls = 0;
  bool needs_recovery = false;
  bool needs_copy = false;
  bool is_restorable = false;
  int standbys_caught_up = 0;
  std::vector<std::pair<std::string, std::int64_t>> lag_records = {};  // by address
  std::vector<std::pair<std::string, std::int64_t>> differences = {};
};

struct ShardStats {
  std::int64_t list_version = 0;
  bool is_confirmed = false;
  std::uint64_t forwarded_calls = 0;
  std::vector<std::pair<std::string, bool>> agreeing = {};  // by shard
};

struct UpkeepStats {
  std::map<std::string, bool> reload_failed;  // by source
  std::map<std::string, Time> certificate_expiry;
  std::optional<bool> backup_failed;               // unset without scheduled backups
  std::optional<bool> backup_removal_failed = {};  // likewise
  bool has_started_empty = false;
  std::optional<Time> work_missing_since = {};  // unset unless the restored data may lack work
  std::optional<Time> last_backup = {};         // unset if unknown; the epoch if there is no backup
  bool is_data_damaged = false;
  bool waits_for_space = false;
  std::optional<Time> erasure_pending_since = {};  // unset if no erased data is left on the disk
  std::uint64_t log_lines_dropped = 0;
};

struct MetricsInput {
  bool has_engine = true;  // false: `engine` and the three fields after it are not known
  bool has_load = false;   // true: `engine.load` is known even so
  engine::EngineMetrics engine;
  std::vector<engine::NamedStats> queues;
  std::vector<core::SubscriptionStats> subscriptions;  // in name order
  std::vector<core::Job> jobs;
  core::RemovalCounts removals = {};
  dispatch::DispatchStats dispatch;
  listener::ListenerStats connections;
  front::RefusalStats refusals;
  std::vector<RpcStats> rpcs;
  std::int64_t rpcs_open = 0;
  std::uint64_t fault_calls_held = 0;
  std::optional<ClusterStats> cluster;
  std::optional<ShardStats> shards;
  UpkeepStats upkeep;
  ProcessStats process;
  std::string version;
};

[[nodiscard]] std::string RenderMetrics(MetricsInput input);

}  // namespace sluice::telemetry
