set(SLUICE_NO_THREADS ON)
sluice_library(sluice_core
  SOURCES
    cold_read.cc
    id_map.cc
    removal.cc
    responsiveness.cc
    jobs/cron.cc
    jobs/groc.cc
    jobs/job.cc
    jobs/machine.cc
    jobs/schedule.cc
    jobs/schedule_parsers.cc
    messages/acknowledgements.cc
    messages/advance.cc
    messages/batch.cc
    messages/causes.cc
    messages/dead_letter_counts.cc
    messages/dead_letters.cc
    messages/delivery.cc
    messages/delivery_journal.cc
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
    messages/verify.cc
    tasks/activity.cc
    tasks/batch_commands.cc
    tasks/catalogue.cc
    tasks/dead_letter_commands.cc
    tasks/dead_letter_index.cc
    tasks/dead_letters.cc
    tasks/dispatch.cc
    tasks/error_field.cc
    tasks/expiry.cc
    tasks/explain.cc
    tasks/flow_cache.cc
    tasks/flow_control.cc
    tasks/flow_limits.cc
    tasks/flow_status.cc
    tasks/flow_turns.cc
    tasks/google_rules.cc
    tasks/history.cc
    tasks/lifecycle.cc
    tasks/machine.cc
    tasks/minute_counter.cc
    tasks/model.cc
    tasks/open_attempts.cc
    tasks/operation_commands.cc
    tasks/operation_index.cc
    tasks/outcome.cc
    tasks/prefetch.cc
    tasks/purge.cc
    tasks/queue_change.cc
    tasks/queue_commands.cc
    tasks/queue_config.cc
    tasks/queue_options.cc
    tasks/queue_scheduler.cc
    tasks/retry.cc
    tasks/sign_header.cc
    tasks/signing.cc
    tasks/target.cc
    tasks/target_config.cc
    tasks/task_commands.cc
    tasks/task_id.cc
    tasks/task_key.cc
    tasks/task_lookup.cc
    tasks/throttle.cc
    tasks/token_bucket.cc
    tasks/tombstones.cc
    tasks/verify.cc
    tasks/window.cc
  DEPS sluice_base absl::flat_hash_map absl::btree absl::function_ref absl::hash
    absl::strings)

# The world around a machine, for tests here and elsewhere.
sluice_test_library(sluice_core_testing
  SOURCES
    messages/testing/message_machine_harness.cc
    tasks/testing/machine_harness.cc
    tasks/testing/map_ledger.cc
    tasks/testing/task_model.cc
  DEPS sluice_core)

sluice_test(core_test
  SOURCES
    id_map_test.cc jobs/machine_test.cc
    messages/batch_test.cc messages/explain_test.cc messages/filter_test.cc messages/key_window_test.cc
    messages/machine_delivery_test.cc messages/machine_push_test.cc messages/machine_receivers_test.cc
    messages/machine_retention_test.cc messages/machine_seek_test.cc messages/machine_subscriptions_test.cc
    messages/machine_topics_test.cc messages/push_window_test.cc messages/redrive_test.cc messages/schema_test.cc
    messages/sequence_set_test.cc messages/subscription_machine_test.cc messages/subscription_order_test.cc
    tasks/machine_activity_test.cc
    tasks/machine_batch_test.cc tasks/machine_cold_test.cc tasks/machine_create_test.cc
    tasks/machine_dead_letters_test.cc tasks/machine_dispatch_test.cc tasks/machine_expiry_test.cc
    tasks/machine_explain_test.cc tasks/machine_flows_test.cc tasks/machine_purge_test.cc tasks/machine_queues_test.cc
    tasks/machine_retry_test.cc tasks/machine_run_task_test.cc tasks/machine_throttle_test.cc
    tasks/minute_counter_test.cc tasks/retry_test.cc tasks/target_config_test.cc tasks/task_id_test.cc
    tasks/throttle_test.cc tasks/token_bucket_test.cc tasks/verify_test.cc tasks/window_test.cc
  DEPS sluice_core sluice_core_testing
  DEFINITIONS SLUICE_SOURCE_DIR="${PROJECT_SOURCE_DIR}")

# With sanitizers, these three run a tenth of their seeds.
sluice_test(core_machine_model_test OPTIMISED
  SOURCES tasks/flow_model_test.cc tasks/machine_model_test.cc
  DEPS sluice_core_testing
  TIMEOUT 600)

sluice_test(core_subscription_model_test OPTIMISED
  SOURCES messages/subscription_model_test.cc
  DEPS sluice_core)

sluice_test(core_message_histories_test OPTIMISED
  SOURCES messages/machine_histories_test.cc
  DEPS sluice_core_testing)
