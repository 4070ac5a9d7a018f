# The values that pass between an engine and its callers, for code that does not link the engine.
sluice_library(sluice_commands SOURCES command_traits.cc commands.cc DEPS sluice_core absl::any_invocable)

sluice_library(sluice_engine
  SOURCES
    require.cc
    cluster/cluster_node.cc cluster/member_thread.cc cluster/replica.cc cluster/standby.cc
    lane/engine_time.cc lane/job_lane.cc lane/lane.cc lane/late_work.cc lane/message_lane.cc lane/outbox.cc
    lane/pending_reads.cc lane/publish_times.cc lane/queue_events.cc lane/result_lane.cc lane/task_lane.cc
    ledger/history_reads.cc ledger/key_reads.cc ledger/merged_reads.cc ledger/message_cache.cc ledger/message_ledger.cc
    ledger/message_reads.cc ledger/overlay.cc ledger/read_ahead.cc ledger/reads.cc ledger/store_ledger.cc
    ledger/recent_keys.cc ledger/task_cache.cc ledger/task_history.cc
    records/checkpoint.cc records/cluster_records.cc records/erasure_records.cc records/frame.cc
    records/history_records.cc records/id_blocks.cc
    records/job_records.cc records/key_records.cc records/message_records.cc records/task_records.cc
    recovery/backup.cc recovery/flow_repair.cc recovery/message_repair.cc recovery/recovery.cc recovery/repair.cc
    recovery/resource_copy.cc recovery/restore_messages.cc recovery/restore_tasks.cc recovery/task_repair.cc recovery/verification.cc
    space/compactor.cc space/disk_space.cc space/eraser.cc space/message_census.cc space/space_holders.cc
    threads/committer.cc threads/end_process.cc threads/frame_pacer.cc threads/housekeeper.cc threads/inbox.cc
    threads/lane_thread.cc threads/threaded_engine.cc threads/watchdog.cc
  DEPS sluice_commands sluice_core sluice_journal sluice_log sluice_store sluice_env absl::any_invocable absl::flat_hash_map
       Threads::Threads)

sluice_test(engine_test SLOW
  SOURCES
    crash_rules_test.cc
    cluster/cluster_node_test.cc
    lane/engine_time_test.cc lane/lane_test.cc lane/late_work_test.cc lane/message_lane_test.cc lane/outbox_test.cc
    ledger/message_cache_test.cc ledger/overlay_test.cc ledger/read_ahead_test.cc ledger/store_ledger_test.cc
    ledger/task_history_test.cc
    records/id_blocks_test.cc records/job_records_test.cc records/message_records_test.cc records/task_records_test.cc
    recovery/backup_content_test.cc recovery/backup_test.cc recovery/recovery_test.cc recovery/repair_rules_test.cc
    recovery/repair_test.cc recovery/restart_test.cc recovery/verification_test.cc
    space/compactor_test.cc
    threads/frame_pacer_test.cc threads/inbox_test.cc threads/watchdog_test.cc
  DEPS sluice_engine sluice_env_sim)

# The whole engine on real files and the real store.
if(NOT SLUICE_CORE_ONLY)
  sluice_test(engine_real_test
    SOURCES real_engine_test.cc real_messages_test.cc
    DEPS sluice_engine sluice_store_rocksdb)
endif()
