# The values that pass between an engine and its callers, for code that does not link the engine.
sluice_library(sluice_commands SOURCES commands.cc DEPS sluice_core absl::any_invocable)

sluice_library(sluice_engine
  SOURCES
    backup.cc checkpoint.cc committer.cc engine_time.cc flow_repair.cc frame.cc frame_pacer.cc inbox.cc lane.cc lane_thread.cc
    id_blocks.cc message_cache.cc message_lane.cc message_ledger.cc message_reads.cc message_records.cc
    message_repair.cc outbox.cc overlay.cc pending_reads.cc publish_times.cc reads.cc
    recovery.cc repair.cc restore_messages.cc restore_tasks.cc store_ledger.cc task_cache.cc task_lane.cc
    history_reads.cc history_records.cc merged_reads.cc task_history.cc task_records.cc task_repair.cc threaded_engine.cc
    compactor.cc job_lane.cc job_records.cc message_census.cc space_holders.cc
    cluster_node.cc cluster_records.cc member_thread.cc replica.cc standby.cc verification.cc
  DEPS sluice_commands sluice_core sluice_journal sluice_log sluice_store sluice_env absl::any_invocable absl::flat_hash_map
       Threads::Threads)

sluice_test(engine_test
  SOURCES
    backup_test.cc cluster_node_test.cc crash_rules_test.cc engine_time_test.cc frame_pacer_test.cc inbox_test.cc
    lane_test.cc message_cache_test.cc message_lane_test.cc message_records_test.cc outbox_test.cc overlay_test.cc store_ledger_test.cc
    compactor_test.cc id_blocks_test.cc job_records_test.cc repair_test.cc task_history_test.cc task_records_test.cc
  DEPS sluice_engine sluice_env_sim)

# The whole engine on real files and the real store.
if(NOT SLUICE_CORE_ONLY)
  sluice_test(engine_real_test
    SOURCES real_engine_test.cc real_messages_test.cc
    DEPS sluice_engine sluice_store_rocksdb)
endif()
