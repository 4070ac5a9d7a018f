if(SLUICE_CORE_ONLY)
  return()
endif()

set(SLUICE_SPEAKS_API ON)
find_package(CURL 7.88 REQUIRED GLOBAL)

sluice_library(sluice_server
  SOURCES
    access_control.cc
    access_sources.cc
    access_warnings.cc
    applied_declarations.cc
    backup/archive.cc backup/aws_credentials.cc backup/bucket.cc backup/bucket_pruner.cc backup/bucket_target.cc
      backup/choice.cc backup/empty_start.cc backup/folder_target.cc backup/gcs_bucket.cc backup/generation.cc backup/held_engine.cc
      backup/manifest.cc backup/restore.cc backup/outdated_data.cc backup/restore_at_start.cc backup/s3_address.cc backup/s3_bucket.cc
      backup/schedule.cc backup/takeover.cc backup/verify.cc
    cluster_mark.cc
    copy_fetcher.cc
    curl_trust.cc
    data_directory.cc
    data_replacement.cc
    data_warnings.cc
    declarations.cc
    declared_record.cc
    delivery_settings.cc
    descriptor_limit.cc
    engine_parts.cc
    failure_log.cc
    front_parts.cc
    http_fetch.cc
    membership.cc
    memory_engine.cc memory_plan.cc
    near_misses.cc
    process_stats.cc
    project_ids.cc
    readiness.cc
    reset.cc
    restart.cc
    scrubber.cc
    server.cc
    settings.cc
    shard_engine.cc
    shard_member.cc
    shard_parts.cc
    shard_store.cc
    shared_issuer.cc
    signing_file.cc
    start_check.cc
    start_trial.cc
    upkeep.cc
  DEPS
    sluice_access sluice_admin sluice_config sluice_telemetry sluice_dispatch sluice_env sluice_front_services sluice_journal_kafka
    sluice_gcp_rest sluice_hmac sluice_journal_postgres sluice_console sluice_store_rocksdb CURL::libcurl)

sluice_test(server_test
  SOURCES backup/archive_test.cc backup/aws_credentials_test.cc backup/bucket_pruner_test.cc backup/bucket_target_test.cc
    backup/bucket_clients_test.cc backup/bucket_test.cc backup/choice_test.cc backup/folder_target_test.cc backup/generation_test.cc
    backup/held_engine_test.cc backup/manifest_test.cc backup/restore_at_start_test.cc backup/restore_test.cc
    backup/s3_address_test.cc backup/schedule_test.cc backup/takeover_test.cc
    data_directory_test.cc data_replacement_test.cc declared_histories_test.cc descriptor_limit_test.cc
    memory_engine_test.cc memory_plan_test.cc part_list_test.cc settings_test.cc
  DEPS sluice_server sluice_env_sim sluice_env_sync_watch sluice_http_target)
