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

      // Jobs.
      {"sluice_jobs", kGauge, "jobs", "",
       "Recurring jobs. At most 1000 have series of their own, failing ones first."},
      {"sluice_job_failing", kGauge, "0 or 1", "name",
       "1 if the job is enabled, and its last attempt failed or its time zone is unknown."},
      {"sluice_job_runs_succeeded_total", kCounter, "runs", "name", "Runs that succeeded."},
      {"sluice_job_runs_failed_total", kCounter, "runs", "name", "Runs whose last retry failed."},
      {"sluice_job_runs_skipped_total", kCounter, "runs", "name, reason",
       "Scheduled times without a run: missed, overlap, paused or clock_change."},
      {"sluice_job_last_success_timestamp_seconds", kGauge, "seconds", "name",
       "When a run last succeeded; 0 if none has."},

      // The engine.
      {"sluice_commands_total", kCounter, "commands", "", "Commands processed by the lane."},
      {"sluice_commands_refused_total", kCounter, "commands", "",
       "Commands refused because the inbox was full or their deadline was nearly over."},
      {"sluice_commands_dropped_total", kCounter, "commands", "",
       "Creates and publishes dropped because their client had gone."},
      {"sluice_lane_busy_seconds_total", kCounter, "seconds", "", "Time that the lane has worked."},
      {"sluice_commit_seconds_total", kCounter, "seconds", "", "Time spent making frames durable."},
      {"sluice_stalls_total", kCounter, "stalls", "cause",
       "Stalls of several seconds: disk, journal or cpu."},
      {"sluice_stall_seconds", kGauge, "seconds", "", "Length of the current stall, or 0."},
      {"sluice_commands_cold_total", kCounter, "commands", "",
       "Commands that had to wait for a read from disk."},
      {"sluice_inbox_commands", kGauge, "commands", "",
       "Commands that wait for the lane. If this stays high, calls arrive faster than the server "
       "can process them."},
      {"sluice_overlay_keys", kGauge, "keys", "",
       "Changed database keys that are in the log but not yet in the store."},
      {"sluice_frames_total", kCounter, "frames", "", "Frames written to the log."},
      {"sluice_frame_bytes_total", kCounter, "bytes", "", "Bytes of frames written to the log."},
      {"sluice_log_bytes", kGauge, "bytes", "", "Size of all log segments on disk."},
      {"sluice_log_segments", kGauge, "segments", "", "Log segments on disk."},
      {"sluice_store_memory_bytes", kGauge, "bytes", "", "Memory held by the store."},
      {"sluice_store_disk_bytes", kGauge, "bytes", "", "Size of the store on disk."},
      {"sluice_store_unflushed_bytes", kGauge, "bytes", "",
       "Changes in the store that are durable only in the log, from which a start after a crash "
       "reads them again."},
      {"sluice_disk_space_low", kGauge, "0 or 1", "",
       "1 while new work is refused because the disk is nearly full."},
      {"sluice_disk_waiting", kGauge, "0 or 1", "",
       "1 while a write waits for disk space, or a standby has stopped following for lack of it."},
      {"sluice_message_live_bytes", kGauge, "bytes", "",
       "Size of the live messages: those that a subscription, a snapshot or a retention setting "
       "can still deliver."},
      {"sluice_log_reclaimable_bytes", kGauge, "bytes", "",
       "Space in completed log segments that live messages do not need. The server frees it over "
       "time."},
      {"sluice_history_bytes", kGauge, "bytes", "", "Size of the history of finished tasks."},
      {"sluice_history_oldest_timestamp_seconds", kGauge, "seconds", "",
       "How far back the history reaches; absent while it is empty."},
      {"sluice_last_backup_timestamp_seconds", kGauge, "seconds", "",
       "When this node last wrote a backup; 0 if it never has."},
      {"sluice_backup_failed", kGauge, "0 or 1", "",
       "1 if the last scheduled backup failed or is stuck; absent without backup.to."},
      {"sluice_backup_removal_failed", kGauge, "0 or 1", "",
       "1 if old backups could not be removed; absent without backup.to."},
      {"sluice_started_empty", kGauge, "0 or 1", "",
       "1 for a day after the server started without data, although backups of another data "
       "directory exist."},
      {"sluice_work_missing_timestamp_seconds", kGauge, "seconds", "",
       "Time from which a previous server's work may be missing, for a day after that was found; "
       "otherwise 0."},
      {"sluice_data_damaged", kGauge, "0 or 1", "",
       "1 if data that this node still needs is damaged or missing on its disk."},
      {"sluice_erasure_pending_timestamp_seconds", kGauge, "seconds", "",
       "Time of the oldest erasure whose data is still on this node's disk; absent if there is "
       "none."},
      {"sluice_reload_failed", kGauge, "0 or 1", "source",
       "1 if the last reload of config, tls, access, signing_secrets or client_cert failed."},
      {"sluice_certificate_expiry_timestamp_seconds", kGauge, "seconds", "certificate",
       "When the chain in use expires: server (tls.cert) or dispatch (dispatch.client_cert)."},
      {"sluice_log_lines_dropped_total", kCounter, "lines", "",
       "Log lines that were dropped because the reader of standard error did not keep up."},
      {"sluice_clock_ahead_seconds", kGauge, "seconds", "",
       "How far the clock is ahead of the server's time; negative if it is behind."},
      {"sluice_work_removed_total", kCounter, "items", "kind, reason, requested",
       "Tasks, dead letters and messages that were removed without being completed."},

      // Tasks and their attempts.
      {"sluice_tasks_created_total", kCounter, "tasks", "", "Tasks created."},
      {"sluice_tasks_ended_total", kCounter, "tasks", "end",
       "Tasks ended: done, deleted, purged, expired, exhausted, queue_deleted. `done` means "
       "delivered, and `exhausted` means failed with no retries left."},
      {"sluice_dead_letters_total", kCounter, "tasks", "event",
       "Dead letters by event: kept, evicted, expired, redriven, deleted. `kept` counts new dead "
       "letters, and `evicted` those deleted to make room."},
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
       "connection_failed. Each push counts twice, so don't add up all outcomes."},
      {"sluice_subscriptions", kGauge, "subscriptions", "", "Subscriptions."},
      {"sluice_subscriptions_not_shown", kGauge, "subscriptions", "",
       "Subscriptions beyond the first 1000 in name order. Only the 100 whose work has waited "
       "longest have gauges for alerts."},
      {"sluice_subscription_backlog_messages", kGauge, "messages", "subscription",
       "Unacknowledged messages, including those that the filter has yet to exclude, so "
       "subscribers may receive fewer."},
      {"sluice_subscription_leased_messages", kGauge, "messages", "subscription",
       "Messages currently leased to receivers."},
      {"sluice_subscription_oldest_unacked_timestamp_seconds", kGauge, "seconds", "subscription",
       "Publish time of the oldest unacknowledged message; absent when there is none."},
      {"sluice_subscription_streams", kGauge, "streams", "subscription",
       "Open StreamingPull calls."},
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
       "Times that a message was due to go to a dead letter topic with no subscription for it. "
       "Unless that topic retains messages, Sluice keeps redelivering the message. It is lost in "
       "strict mode, or if a client other than Sluice's consumer has published it there."},

      // Queues.
      {"sluice_events_published_total", kCounter, "events", "",
       "Events that queues with the option events have published."},
      {"sluice_events_dropped_total", kCounter, "events", "",
       "Queue events that could not be published, for example because their topic is missing."},
      {"sluice_queues", kGauge, "queues", "", "Queues that exist."},
      {"sluice_queues_not_shown", kGauge, "queues", "",
       "Queues beyond the first 1000 in name order. Only the 100 whose work has waited longest "
       "have gauges for alerts."},
      {"sluice_queue_tasks", kGauge, "tasks", "queue", "Tasks in the queue."},
      {"sluice_queue_dead_letters", kGauge, "tasks", "queue", "Dead letters in the queue."},
      {"sluice_queue_dead_letter_bytes", kGauge, "bytes", "queue",
       "Size of the queue's dead letters."},
      {"sluice_queue_failing_keys", kGauge, "keys", "queue",
       "Keys whose attempts have failed for ten minutes without a success."},
      {"sluice_queue_attempts_succeeded_total", kCounter, "attempts", "queue",
       "Attempts that completed their task."},
      {"sluice_queue_attempts_failed_total", kCounter, "attempts", "queue",
       "Attempts that got no response, or a status other than 2xx."},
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
       "Schedule time of the queue's next task, or of the oldest due task of an ordered key if "
       "that is earlier; absent when it has none in memory. If this time is long past, the queue "
       "is running late."},

      // What leaves the process.
      {"sluice_dispatch_duration_seconds", kHistogram, "seconds", "outcome",
       "Latency of HTTP attempts by outcome: response, timed_out, connection_failed."},
      {"sluice_dispatch_responses_total", kCounter, "responses", "class",
       "Responses by class of their status: 1xx to 5xx, other."},
      {"sluice_dispatch_open", kGauge, "attempts", "", "HTTP attempts in flight."},
      {"sluice_dispatch_refused_total", kCounter, "attempts", "",
       "Attempts that the server itself rejected because too many were in flight."},
      {"sluice_dispatch_abandoned_total", kCounter, "attempts", "",
       "Attempts abandoned at shutdown, without an outcome."},
      {"sluice_dispatch_connections_opened_total", kCounter, "connections", "",
       "Connections opened to targets."},
      {"sluice_dispatch_local_failures_total", kCounter, "attempts", "cause",
       "Attempts and pushes that this server could not send, by cause: signing_secret, token, "
       "request_limit, file_descriptors, certificates, http_proxy, https_proxy."},

      // Connections of clients.
      {"sluice_connections_accepted_total", kCounter, "connections", "", "Connections accepted."},
      {"sluice_connections_served_total", kCounter, "connections", "protocol",
       "Connections handed to grpc or http1."},
      {"sluice_connections_closed_early_total", kCounter, "connections", "reason",
       "Connections closed before their protocol was served: refused (an unknown or forbidden "
       "protocol), expired (the client was too slow to begin), evicted (too many were pending), "
       "hung_up, out_of_descriptors."},
      {"sluice_connections_closed_for_memory_total", kCounter, "connections", "",
       "Connections and streams closed because the memory for connections ran out."},
      {"sluice_connections_open", kGauge, "connections", "", "Open connections."},
      {"sluice_connections_pending", kGauge, "connections", "",
       "Open connections whose protocol is not known yet."},

      // The cluster.
      {"sluice_cluster_is_owner", kGauge, "0 or 1", "", "1 on the owner."},
      {"sluice_cluster_has_lease", kGauge, "0 or 1", "",
       "1 on an owner that reaches its journal and may serve requests."},
      {"sluice_cluster_needs_recovery", kGauge, "0 or 1", "",
       "1 if the journal has lost confirmed records, until an operator recovers the cluster."},
      {"sluice_cluster_needs_copy", kGauge, "0 or 1", "",
       "1 while this node waits for or fetches a copy of the data."},
      {"sluice_cluster_restorable", kGauge, "0 or 1", "",
       "On the owner: 1 if a scheduled backup is younger than the journal's retention. The two are "
       "then enough to recover if all nodes lose their disks."},
      {"sluice_cluster_epoch", kGauge, "owners", "",
       "Owners that the cluster has had. It rises with each failover or hand-over."},
      {"sluice_cluster_format", kGauge, "number", "", "The format that the cluster writes."},
      {"sluice_cluster_offset", kGauge, "records", "",
       "Offset in the journal of the last accepted record that this node has."},
      {"sluice_cluster_standbys", kGauge, "nodes", "",
       "On the owner: standbys that report and have caught up."},
      {"sluice_cluster_standby_lag_records", kGauge, "records", "standby",
       "On the owner: how far a standby was behind at its last report."},
      {"sluice_cluster_differing_settings", kGauge, "settings", "standby",
       "On the owner: how many of a standby's secrets, tokens and outbound rules differ. A "
       "failover would change these settings."},
      {"sluice_cluster_foreign_records_total", kCounter, "records", "",
       "Records of other writers in the journal, which were skipped."},
      {"sluice_cluster_forwarded_calls_total", kCounter, "calls", "",
       "Calls and HTTP requests that this node received for forwarding to the owner."},

      // Shards.
      {"sluice_shards_list_version", kGauge, "number", "", "Version of the shard list in use."},
      {"sluice_shards_list_confirmed", kGauge, "0 or 1", "",
       "1 once all shards have adopted the list, and 0 while a change is in progress."},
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
