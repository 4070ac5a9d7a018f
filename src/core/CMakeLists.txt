set(SLUICE_NO_THREADS ON)
sluice_library(sluice_core
  SOURCES
    cold_read.cc
    error_field.cc
    id_map.cc
    missing_name.cc
    removal.cc
    responsiveness.cc
    sharing.cc
    jobs/cron.cc
    jobs/groc.cc
    jobs/job.cc
    jobs/machine.cc
    jobs/schedule.cc
    jobs/schedule_parsers.cc
    jobs/timetable.cc
    messages/acknowledgements.cc
    messages/advance.cc
    messages/batch.cc
    messages/causes.cc
    messages/dead_letter_counts.cc
    messages/letter_copies.cc
    messages/dead_letters.cc
    messages/delivery.cc
    messages/delivery_journal.cc
    messages/erasure.cc
    messages/explain.cc
    messages/filter.cc
    messages/filter_lexer.cc
    messages/key_window.cc
    messages/lookup.cc
    messages/machine.cc
    messages/maintenance.cc
    messages/map_message_ledger.cc
    messages/policy_commands.cc
    messages/push.cc
    messages/push_window.cc
    messages/receivers.cc
    messages/recovery.cc
    messages/redelivery.cc
    messages/redrive.cc
    messages/release.cc
    messages/schema.cc
    messages/schema_commands.cc
    messages/seek.cc
    messages/sequence_set.cc
    messages/snapshot_commands.cc
    messages/state.cc
    messages/subscription_ack.cc
    messages/subscription_commands.cc
    messages/subscription_failure.cc
    messages/subscription_machine.cc
    messages/subscription_pull.cc
    messages/tail.cc
    messages/topic_commands.cc
    messages/topic_messages.cc
    messages/unread_leases.cc
    messages/verify.cc
    tasks/machine.cc
    tasks/model.cc
    tasks/target.cc
    tasks/attempts/dispatch.cc
    tasks/attempts/open_attempts.cc
    tasks/attempts/outcome.cc
    tasks/attempts/past_attempts.cc
    tasks/attempts/prefetch.cc
    tasks/attempts/retry.cc
    tasks/attempts/throttle.cc
    tasks/attempts/token_bucket.cc
    tasks/commands/batch_commands.cc
    tasks/commands/dead_letter_commands.cc
    tasks/commands/erase_commands.cc
    tasks/commands/explain.cc
    tasks/commands/google_rules.cc
    tasks/commands/operation_commands.cc
    tasks/commands/queue_commands.cc
    tasks/commands/queue_config.cc
    tasks/commands/sign_header.cc
    tasks/commands/signing.cc
    tasks/commands/target_config.cc
    tasks/commands/task_commands.cc
    tasks/flows/admission.cc
    tasks/flows/destination.cc
    tasks/flows/flow_cache.cc
    tasks/flows/flow_control.cc
    tasks/flows/flow_limits.cc
    tasks/flows/flow_status.cc
    tasks/flows/flow_turns.cc
    tasks/flows/header_warnings.cc
    tasks/flows/host_line.cc
    tasks/flows/queue_flows.cc
    tasks/flows/queue_options.cc
    tasks/flows/stored_flow.cc
    tasks/flows/task_key.cc
    tasks/keys/key_commands.cc
    tasks/keys/key_records.cc
    tasks/keys/key_request.cc
    tasks/lifecycle/dead_letters.cc
    tasks/lifecycle/disk_room.cc
    tasks/lifecycle/results.cc
    tasks/lifecycle/expiry.cc
    tasks/lifecycle/history.cc
    tasks/lifecycle/lifecycle.cc
    tasks/lifecycle/purge.cc
    tasks/lifecycle/tombstones.cc
    tasks/names/task_id.cc
    tasks/names/task_lookup.cc
    tasks/state/activity.cc
    tasks/state/catalogue.cc
    tasks/state/dead_letter_index.cc
    tasks/state/minute_counter.cc
    tasks/state/operation_index.cc
    tasks/state/queue_change.cc
    tasks/state/queue_scheduler.cc
    tasks/state/verify.cc
    tasks/state/window.cc
  DEPS sluice_base absl::flat_hash_map absl::flat_hash_set absl::btree absl::function_ref
    absl::hash absl::strings)

# The world around a machine, for tests here and elsewhere.
sluice_test_library(sluice_core_testing
  SOURCES
    messages/testing/message_machine_harness.cc
    tasks/testing/machine_harness.cc
    tasks/testing/map_ledger.cc
    tasks/testing/task_model.cc
  DEPS sluice_core)

sluice_test(core_test SLOW
  SOURCES
    id_map_test.cc jobs/machine_test.cc jobs/schedule_test.cc
    messages/batch_test.cc messages/explain_test.cc messages/filter_test.cc messages/key_window_test.cc
    messages/machine_clients_test.cc
    messages/machine_delivery_test.cc messages/machine_push_test.cc messages/machine_receivers_test.cc
    messages/machine_retention_test.cc messages/machine_seek_test.cc messages/machine_subscriptions_test.cc
    messages/machine_release_test.cc messages/machine_steps_test.cc
    messages/machine_topics_test.cc messages/push_window_test.cc messages/redrive_test.cc messages/schema_test.cc
    messages/push_pace_test.cc messages/sequence_set_test.cc messages/subscription_machine_test.cc messages/subscription_order_test.cc
    tasks/machine_activity_test.cc tasks/machine_batch_test.cc tasks/machine_cold_test.cc tasks/machine_create_test.cc
    tasks/machine_dead_letters_test.cc tasks/machine_dispatch_test.cc tasks/machine_expiry_test.cc
    tasks/machine_explain_test.cc tasks/machine_flows_test.cc tasks/machine_keys_test.cc
    tasks/machine_lines_test.cc tasks/machine_purge_test.cc tasks/machine_queues_test.cc
    tasks/machine_retry_test.cc tasks/machine_run_task_test.cc tasks/machine_throttle_test.cc
    tasks/machine_full_disk_test.cc tasks/machine_key_status_test.cc tasks/machine_signing_test.cc
    tasks/attempts/retry_test.cc tasks/attempts/throttle_test.cc tasks/attempts/token_bucket_test.cc
    tasks/commands/target_config_test.cc tasks/names/task_id_test.cc tasks/state/minute_counter_test.cc
    tasks/state/verify_test.cc tasks/state/window_test.cc
  DEPS sluice_core sluice_core_testing
  DEFINITIONS SLUICE_SOURCE_DIR="${PROJECT_SOURCE_DIR}")

# With sanitizers, these three run a tenth of their seeds.
sluice_test(core_machine_model_test OPTIMISED SLOW
  SOURCES tasks/flows/flow_model_test.cc tasks/machine_model_test.cc
  DEPS sluice_core_testing
  TIMEOUT 600)

sluice_test(core_subscription_model_test OPTIMISED
  SOURCES messages/subscription_model_test.cc
  DEPS sluice_core)

sluice_test(core_message_histories_test OPTIMISED
  SOURCES messages/machine_histories_test.cc
  DEPS sluice_core_testing)
