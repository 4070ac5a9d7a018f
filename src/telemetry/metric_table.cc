// SPDX-License-Identifier: Apache-2.0
#include "telemetry/metric_table.h"

namespace sluice::telemetry {

const std::vector<MetricDescription>& MetricTable() {
  using enum MetricType;
  static const std::vector<MetricDescription> table = {
      // Calls.
      {"sluice_rpcs_total", kCounter, "calls", "service, method, code",
       "Completed calls, by status code."},
      {"sluice_rpc_duration_seconds", kHistogram, "seconds", "service, method",
       "Latency from a call's arrival to its response, including the wait for durability."},
      {"sluice_rpcs_open", kGauge, "calls", "", "Calls in flight."},
      {"sluice_access_refused_total", kCounter, "calls", "reason",
       "Calls refused by access control: unauthenticated, permission_denied."},
      {"sluice_fault_calls_held", kGauge, "calls", "",
       "Calls currently delayed by fault injection."},

      // The engine.
      {"sluice_commands_total", kCounter, "commands", "", "Commands processed by the lane."},
      {"sluice_commands_refused_total", kCounter, "commands", "",
       "Commands refused because the inbox was full."},
      {"sluice_commands_cold_total", kCounter, "commands", "",
       "Commands that had to wait for a read from disk."},
      {"sluice_inbox_commands", kGauge, "commands", "", "Commands that wait for the lane."},
      {"sluice_overlay_keys", kGauge, "keys", "",
       "Changed keys that are in the log but not yet in the store."},
      {"sluice_frames_total", kCounter, "frames", "", "Frames written to the log."},
      {"sluice_frame_bytes_total", kCounter, "bytes", "", "Bytes of frames written to the log."},
      {"sluice_log_bytes", kGauge, "bytes", "", "Size of all log segments on disk."},
      {"sluice_log_segments", kGauge, "segments", "", "Log segments on disk."},
      {"sluice_store_memory_bytes", kGauge, "bytes", "", "Memory held by the store."},
      {"sluice_store_disk_bytes", kGauge, "bytes", "", "Size of the store on disk."},
      {"sluice_store_unflushed_bytes", kGauge, "bytes", "",
       "Changes in the store that are durable only in the log."},
      {"sluice_disk_space_low", kGauge, "0 or 1", "",
       "1 while new work is refused because the disk is nearly full."},
      {"sluice_clock_ahead_seconds", kGauge, "seconds", "",
       "How far the clock is ahead of the server's time; negative if it is behind."},
      {"sluice_work_removed_total", kCounter, "items", "kind, reason, requested",
       "Tasks, dead letters and messages that were removed without being completed."},

      // Tasks and their attempts.
      {"sluice_tasks_created_total", kCounter, "tasks", "", "Tasks created."},
      {"sluice_tasks_ended_total", kCounter, "tasks", "end",
       "Tasks ended: done, deleted, purged, expired, exhausted, queue_deleted."},
      {"sluice_dead_letters_total", kCounter, "tasks", "event",
       "Dead letters by event: kept, evicted, expired, redriven, "
       "deleted."},
      {"sluice_attempts_started_total", kCounter, "attempts", "",
       "Attempts started by the engine."},
      {"sluice_attempts_finished_total", kCounter, "attempts", "result",
       "Attempts with an outcome: success or failure."},
      {"sluice_attempts_in_flight", kGauge, "attempts", "", "Attempts in flight."},

      // Messages.
      {"sluice_messages_published_total", kCounter, "messages", "", "Messages published."},
      {"sluice_messages_published_bytes_total", kCounter, "bytes", "",
       "Stored size of published messages."},
      {"sluice_messages_delivered_total", kCounter, "messages", "",
       "Messages delivered to pulls and streams, including redeliveries."},
      {"sluice_message_loads_total", kCounter, "loads", "",
       "Reads from the log of messages that were not in memory."},
      {"sluice_pushes_total", kCounter, "requests", "outcome",
       "Requests to push endpoints: started, and how they ended: acknowledged, refused, timed_out, "
       "connection_failed."},
      {"sluice_subscriptions", kGauge, "subscriptions", "", "Subscriptions."},
      {"sluice_subscriptions_not_shown", kGauge, "subscriptions", "",
       "Subscriptions beyond the first 1000 in name order, which have no metrics of their own."},
      {"sluice_subscription_backlog_messages", kGauge, "messages", "subscription",
       "Unacknowledged messages, including those that the filter excludes."},
      {"sluice_subscription_leased_messages", kGauge, "messages", "subscription",
       "Messages currently leased to receivers."},
      {"sluice_subscription_oldest_unacked_timestamp_seconds", kGauge, "seconds", "subscription",
       "Publish time of the oldest unacknowledged message; absent when there is none."},
      {"sluice_subscription_streams", kGauge, "streams", "subscription", "Open streams."},
      {"sluice_subscription_delivered_total", kCounter, "messages", "subscription",
       "Messages delivered, including redeliveries."},
      {"sluice_subscription_redelivered_total", kCounter, "messages", "subscription",
       "Messages redelivered."},
      {"sluice_subscription_acknowledged_total", kCounter, "messages", "subscription",
       "Messages acknowledged."},
      {"sluice_subscription_failed_total", kCounter, "messages", "subscription",
       "Deliveries that ended in a nack or an expired lease."},
      {"sluice_subscription_dead_lettered_total", kCounter, "messages", "subscription",
       "Messages forwarded to the dead letter topic."},
      {"sluice_subscription_dead_lettered_unread_total", kCounter, "messages", "subscription",
       "Messages forwarded to a dead letter topic that had no subscription."},

      // Queues.
      {"sluice_queues", kGauge, "queues", "", "Queues that exist."},
      {"sluice_queues_not_shown", kGauge, "queues", "",
       "Queues beyond the first 1000 in name order, which have no metrics of their own."},
      {"sluice_queue_tasks", kGauge, "tasks", "queue", "Tasks in the queue."},
      {"sluice_queue_dead_letters", kGauge, "tasks", "queue", "Dead letters in the queue."},
      {"sluice_queue_dead_letter_bytes", kGauge, "bytes", "queue",
       "Size of the queue's dead letters."},
      {"sluice_queue_attempts_in_flight", kGauge, "attempts", "queue",
       "Attempts of the queue in flight."},
      {"sluice_queue_tokens", kGauge, "tokens", "queue",
       "Attempts that the queue's rate limit would allow to start now."},
      {"sluice_queue_effective_rate", kGauge, "attempts per second", "queue",
       "Current rate limit of the queue: the configured one, or less while it is throttled."},
      {"sluice_queue_executed_last_minute", kGauge, "attempts", "queue",
       "Attempts of the queue with an outcome during the last minute."},
      {"sluice_queue_running", kGauge, "0 or 1", "queue",
       "1 while the queue is neither paused nor disabled."},
      {"sluice_queue_next_schedule_timestamp_seconds", kGauge, "seconds since 1970", "queue",
       "Schedule time of the queue's next task; absent when it has none in memory."},

      // What leaves the process.
      {"sluice_dispatch_duration_seconds", kHistogram, "seconds", "outcome",
       "Latency of HTTP attempts by outcome: response, timed_out, connection_failed."},
      {"sluice_dispatch_responses_total", kCounter, "responses", "class",
       "Responses by class of their status: 1xx to 5xx, other."},
      {"sluice_dispatch_open", kGauge, "attempts", "", "HTTP attempts in flight."},
      {"sluice_dispatch_refused_total", kCounter, "attempts", "",
       "Attempts rejected because too many were in flight."},
      {"sluice_dispatch_abandoned_total", kCounter, "attempts", "",
       "Attempts abandoned at shutdown, without an outcome."},
      {"sluice_dispatch_connections_opened_total", kCounter, "connections", "",
       "Connections opened to targets."},

      // Connections of clients.
      {"sluice_connections_accepted_total", kCounter, "connections", "", "Connections accepted."},
      {"sluice_connections_served_total", kCounter, "connections", "protocol",
       "Connections handed to grpc or http1."},
      {"sluice_connections_closed_early_total", kCounter, "connections", "reason",
       "Connections closed before their protocol was served: refused, expired, evicted, hung_up, "
       "out_of_descriptors."},
      {"sluice_connections_open", kGauge, "connections", "", "Open connections."},
      {"sluice_connections_pending", kGauge, "connections", "",
       "Open connections whose protocol is not known yet."},

      // The cluster.
      {"sluice_cluster_is_owner", kGauge, "0 or 1", "", "1 on the owner."},
      {"sluice_cluster_has_lease", kGauge, "0 or 1", "",
       "1 on an owner that reaches its journal and may serve requests."},
      {"sluice_cluster_epoch", kGauge, "owners", "", "Owners that the cluster has had."},
      {"sluice_cluster_format", kGauge, "number", "", "The format that the cluster writes."},
      {"sluice_cluster_offset", kGauge, "records", "",
       "Offset of the last accepted record that this node has."},
      {"sluice_cluster_standbys", kGauge, "nodes", "",
       "On the owner: standbys that report and have caught up."},
      {"sluice_cluster_standby_lag_records", kGauge, "records", "standby",
       "On the owner: how far a standby was behind at its last report."},
      {"sluice_cluster_foreign_records_total", kCounter, "records", "",
       "Records of other writers in the journal, which were skipped."},
      {"sluice_cluster_forwarded_calls_total", kCounter, "calls", "",
       "Calls and HTTP requests that this node received for forwarding to the owner."},

      // Shards.
      {"sluice_shards_list_version", kGauge, "number", "", "Version of the shard list in use."},
      {"sluice_shards_list_confirmed", kGauge, "0 or 1", "", "1 once all shards have adopted it."},
      {"sluice_shards_up", kGauge, "0 or 1", "shard",
       "1 if the shard responds with the same list."},
      {"sluice_shards_forwarded_calls_total", kCounter, "calls", "",
       "Calls and HTTP requests that this node received for other shards."},

      // The process.
      {"process_resident_memory_bytes", kGauge, "bytes", "", "Resident memory of the process."},
      {"process_cpu_seconds_total", kCounter, "seconds", "", "User and system CPU time."},
      {"process_open_fds", kGauge, "descriptors", "", "Open file descriptors."},
      {"process_start_time_seconds", kGauge, "seconds since 1970", "", "When the process started."},
      {"sluice_build_info", kGauge, "always 1", "version", "Version of the running server."},
  };
  return table;
}

}  // namespace sluice::telemetry
