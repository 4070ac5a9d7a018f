// SPDX-License-Identifier: Apache-2.0
#pragma once

// The responses of the admin API about a server, a cluster and its shards.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "responses/fields.h"

namespace sluice::responses {

struct UnavailableShard {
  /// The name of the shard.
  std::string name;
  /// Why its response is missing, in words.
  std::string reason;
  SLUICE_RESPONSE_FIELDS(name, reason);
};

struct Grant {
  std::vector<std::string> permissions;
  std::vector<std::string> resources;
  SLUICE_RESPONSE_FIELDS(permissions, resources);
};

/// `whoami`
struct Caller {
  bool access_control = false;
  bool all_projects = false;
  std::vector<std::string> projects;
  std::optional<std::string> identity;
  std::optional<std::vector<UnavailableShard>> unavailable_shards;
  std::optional<std::vector<Grant>> grants;
  std::optional<bool> iam_policies;
  SLUICE_RESPONSE_FIELDS(access_control, all_projects, projects, identity, unavailable_shards,
                         grants, iam_policies);
};

/// A shorthand for several settings of a queue. The values are written as in the Cloud Tasks API.
struct QueuePreset {
  std::string name;
  std::string description;
  std::int64_t max_attempts = 0;
  std::string min_backoff;
  std::string max_backoff;
  /// The value of each header override, by the header's name.
  std::map<std::string, std::string> header_overrides;
  SLUICE_RESPONSE_FIELDS(name, description, max_attempts, min_backoff, max_backoff,
                         header_overrides);
};

/// `presets`
struct QueuePresets {
  std::vector<QueuePreset> presets;
  SLUICE_RESPONSE_FIELDS(presets);
};

/// `GET history`
struct ServerHistory {
  std::int64_t step_seconds = 0;
  std::map<std::string, std::vector<std::uint64_t>> series;
  std::optional<std::string> end_time;
  std::optional<std::vector<UnavailableShard>> unavailable_shards;
  SLUICE_RESPONSE_FIELDS(step_seconds, series, end_time, unavailable_shards);
};

/// `/healthz`, `/reset` and `/shutdown`
struct ServerStatus {
  std::string status;
  std::optional<std::vector<std::string>> not_created;
  SLUICE_RESPONSE_FIELDS(status, not_created);
};

/// `backup`
struct Backup {
  std::string dir;
  SLUICE_RESPONSE_FIELDS(dir);
};

struct ClusterNode {
  std::string address;
  std::string state;
  std::string version;
  std::uint64_t format_max = 0;
  std::int64_t offset = 0;
  std::optional<std::int64_t> behind;
  std::optional<std::string> activity;
  /// The keys of the settings in which the node differs from the owner.
  std::optional<std::vector<std::string>> differences;
  SLUICE_RESPONSE_FIELDS(address, state, version, format_max, offset, behind, activity,
                         differences);
};

struct ClusterBackups {
  std::optional<double> newest_age_seconds;
  bool restorable = false;
  SLUICE_RESPONSE_FIELDS(newest_age_seconds, restorable);
};

/// `cluster`
struct Cluster {
  std::string name;
  std::string owner;
  std::uint64_t epoch = 0;
  std::uint64_t format = 0;
  std::string view_of;
  std::vector<ClusterNode> nodes;
  std::optional<std::string> problem;
  std::optional<ClusterBackups> backups;
  SLUICE_RESPONSE_FIELDS(name, owner, epoch, format, view_of, nodes, problem, backups);
};

struct RecoverySource {
  std::string name;
  std::optional<std::string> state;
  std::optional<std::int64_t> offset;
  std::optional<std::string> time;
  std::optional<std::vector<std::string>> loses;
  SLUICE_RESPONSE_FIELDS(name, state, offset, time, loses);
};

/// `cluster:recover`
struct ClusterRecovery {
  bool needed = false;
  std::uint64_t recoveries = 0;
  std::vector<RecoverySource> sources;
  SLUICE_RESPONSE_FIELDS(needed, recoveries, sources);
};

/// `cluster:hand-over`
struct HandOver {
  std::uint64_t epoch = 0;
  SLUICE_RESPONSE_FIELDS(epoch);
};

/// `cluster:raise-format`
struct RaisedFormat {
  std::uint64_t format = 0;
  SLUICE_RESPONSE_FIELDS(format);
};

struct ShardNode {
  std::string address;
  std::string state;
  std::optional<std::int64_t> version;
  std::optional<bool> confirmed;
  std::optional<std::string> problem;
  SLUICE_RESPONSE_FIELDS(address, state, version, confirmed, problem);
};

struct Shard {
  std::string name;
  std::vector<std::string> resources;
  std::vector<ShardNode> nodes;
  std::optional<std::string> problem;
  SLUICE_RESPONSE_FIELDS(name, resources, nodes, problem);
};

/// A cluster or a single server.
struct NodeGroup {
  std::optional<std::string> shard;
  std::optional<Cluster> cluster;
  std::string version;
  std::optional<double> backup_age_seconds;
  std::optional<bool> started_empty;
  /// The time from which the work of a previous server may be missing. It is present for a day
  /// after a server with `backup.restore_if_empty` has found that.
  std::optional<std::string> work_missing_since;
  SLUICE_RESPONSE_FIELDS(shard, cluster, version, backup_age_seconds, started_empty,
                         work_missing_since);
};

/// `nodes`
struct Nodes {
  std::vector<NodeGroup> groups;
  std::optional<std::vector<UnavailableShard>> unavailable_shards;
  SLUICE_RESPONSE_FIELDS(groups, unavailable_shards);
};

/// `shards:check`
struct ShardListCheck {
  std::vector<std::string> warnings;
  SLUICE_RESPONSE_FIELDS(warnings);
};

/// `shards`
struct Shards {
  std::string view_of;
  std::int64_t version = 0;
  bool confirmed = false;
  std::vector<Shard> shards;
  SLUICE_RESPONSE_FIELDS(view_of, version, confirmed, shards);
};

}  // namespace sluice::responses
