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
  /// Whether access control is on.
  bool access_control = false;
  /// Whether the caller has a role on all resources.
  bool all_projects = false;
  /// The projects that the caller can see.
  std::vector<std::string> projects;
  /// Who the caller is authenticated as.
  std::optional<std::string> identity;
  std::optional<std::vector<UnavailableShard>> unavailable_shards;
  /// The permissions that each of the caller's bindings gives it, with their resources.
  std::optional<std::vector<Grant>> grants;
  /// Whether stored IAM policies might give the caller further permissions in Google's APIs.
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
  /// Counts for the intervals of step_seconds up to end_time: tasks_created, attempts_succeeded,
  /// attempts_failed, tasks_gave_up, messages_published, messages_delivered and commands_refused
  /// (work that was refused because of overload).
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
  /// The newest format that the node can read.
  std::uint64_t format_max = 0;
  /// The node's position in the journal.
  std::int64_t offset = 0;
  /// The number of records by which the node trails the owner.
  std::optional<std::int64_t> behind;
  /// How a node in the state NEEDS_COPY is trying to get a copy.
  std::optional<std::string> activity;
  /// The keys of the settings in which the node differs from the owner.
  std::optional<std::vector<std::string>> differences;
  SLUICE_RESPONSE_FIELDS(address, state, version, format_max, offset, behind, activity,
                         differences);
};

struct ClusterBackups {
  std::optional<double> newest_age_seconds;
  /// Whether the newest backup and the journal would be enough to recover if all nodes lost their
  /// disks.
  bool restorable = false;
  SLUICE_RESPONSE_FIELDS(newest_age_seconds, restorable);
};

/// `cluster`
struct Cluster {
  std::string name;
  std::string owner;
  /// The number of owners so far.
  std::uint64_t epoch = 0;
  std::uint64_t format = 0;
  /// The node that has responded.
  std::string view_of;
  std::vector<ClusterNode> nodes;
  /// Why a standby cannot reach an owner. The response then lists only that standby.
  std::optional<std::string> problem;
  /// Only the owner returns this.
  std::optional<ClusterBackups> backups;
  SLUICE_RESPONSE_FIELDS(name, owner, epoch, format, view_of, nodes, problem, backups);
};

struct RecoverySource {
  std::string name;
  std::optional<std::string> state;
  std::optional<std::int64_t> offset;
  /// When the last write of this copy was made.
  std::optional<std::string> time;
  /// What continuing from this copy would lose. It is missing if the copy cannot be chosen.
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
  /// What the node does:
  /// - SERVING: it serves its shard's resources.
  /// - WAITING: it serves nothing until all shards confirm the first list that its shard has
  ///   stored.
  /// - STANDBY: it is a standby in the shard's cluster.
  /// - UNREACHABLE: it did not respond.
  std::string state;
  /// The version of the list that a SERVING or WAITING node uses.
  std::optional<std::int64_t> version;
  /// Whether the node knows that all shards have confirmed that list.
  std::optional<bool> confirmed;
  /// Why the node has refused a new list, or is unreachable.
  std::optional<std::string> problem;
  SLUICE_RESPONSE_FIELDS(address, state, version, confirmed, problem);
};

struct Shard {
  std::string name;
  /// The patterns of the resources that are assigned to the shard.
  std::vector<std::string> resources;
  std::vector<ShardNode> nodes;
  /// It is present if the shard is unreachable or has a different list.
  std::optional<std::string> problem;
  SLUICE_RESPONSE_FIELDS(name, resources, nodes, problem);
};

/// A cluster or a single server.
struct NodeGroup {
  std::optional<std::string> shard;
  std::optional<Cluster> cluster;
  /// The version of Sluice that the shard or server runs.
  std::string version;
  std::optional<double> backup_age_seconds;
  /// True for a day after the server started without data although backups exist, which means that
  /// it may have lost its disk.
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
  /// The shard that has responded.
  std::string view_of;
  /// The version of the shard list.
  std::int64_t version = 0;
  /// Whether all shards have confirmed that list.
  bool confirmed = false;
  std::vector<Shard> shards;
  SLUICE_RESPONSE_FIELDS(view_of, version, confirmed, shards);
};

}  // namespace sluice::responses
