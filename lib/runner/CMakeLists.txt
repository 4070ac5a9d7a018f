# The implementation of `sluice sink`: sources, the mapping of records, checkpoints, the main loop.
find_package(nlohmann_json REQUIRED)
find_package(simdjson REQUIRED)
find_package(yaml-cpp REQUIRED)
find_package(ZLIB REQUIRED)
find_path(SLUICE_XXHASH_INCLUDE xxhash.h REQUIRED)  # header only: XXH_INLINE_ALL

sluice_library(sluice_runner
  SOURCES
    checkpoint_store.cc create_results.cc csv_header.cc csv_layout.cc csv_row.cc dead_letter_file.cc
    failure_policies.cc file_source.cc file_source_csv.cc form_body.cc framing.cc host.cc input_decoder.cc
    json_text.cc not_json.cc option_defaults.cc option_parser.cc option_rules.cc option_table.cc
    option_values.cc progress.cc record_fate.cc record_mapper.cc run_metrics.cc run_state.cc sink_settings.cc
    table_column.cc taken_messages.cc body_syntax.cc braced_names.cc template_checks.cc template_text.cc
    file_source_checksums.cc text_input.cc topic_position.cc
  DEPS sluice_env sluice_kafka_names sluice_postgres_url sluice_sink sluice_proto_messages nlohmann_json::nlohmann_json
    simdjson::simdjson sluice_yaml yaml-cpp Threads::Threads ZLIB::ZLIB)
target_include_directories(sluice_runner PUBLIC "${PROJECT_SOURCE_DIR}/lib")
target_include_directories(sluice_runner SYSTEM PRIVATE "${SLUICE_XXHASH_INCLUDE}")
if(SLUICE_SANITIZE)
  target_compile_definitions(sluice_runner PRIVATE XXH_NO_INLINE_HINTS=1)  # -Og cannot follow them
endif()

sluice_test(runner_test
  SOURCES
    body_syntax_test.cc checkpoint_store_test.cc create_results_test.cc dead_letter_file_test.cc failure_policies_test.cc
    file_source_csv_test.cc file_source_drain_test.cc file_source_test.cc framing_test.cc host_test.cc input_decoder_test.cc
    json_text_test.cc key_wait_detector_test.cc not_json_test.cc option_defaults_test.cc option_parser_test.cc progress_test.cc
    record_mapper_test.cc run_metrics_test.cc run_state_test.cc sink_settings_test.cc table_column_test.cc
    taken_messages_test.cc template_checks_test.cc topic_doubt_test.cc topic_position_test.cc
  DEPS sluice_runner sluice_env_sim sluice_env_sync_watch
  DEFINITIONS SLUICE_SOURCE_DIR="${PROJECT_SOURCE_DIR}")

if(NOT SLUICE_CORE_ONLY)
  sluice_library(sluice_task_sink  # the part with real clients
    SOURCES advice.cc dry_checks.cc eager_sink.cc failed_records.cc input_check.cc kafka_source.cc make_source.cc record_task.cc
      record_writer.cc sink_environment.cc subscription_client.cc subscription_source.cc task_sink.cc
      outbox/reader.cc outbox/relay.cc outbox/row_mapper.cc outbox/row_order.cc outbox/table.cc
    DEPS sluice_kafka sluice_postgres sluice_runner sluice_sink_client sluice_sink_staged)
endif()
