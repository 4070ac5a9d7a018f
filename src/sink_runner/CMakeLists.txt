# The implementation of `sluice sink`: sources, the mapping of records, checkpoints, the main loop.
if(NOT SLUICE_HAS_MESSAGES)
  return()
endif()
set(SLUICE_SPEAKS_API ON)
find_package(nlohmann_json REQUIRED)
find_package(simdjson REQUIRED)
find_package(yaml-cpp REQUIRED)
find_package(ZLIB REQUIRED)
find_path(SLUICE_XXHASH_INCLUDE xxhash.h REQUIRED)  # header only: XXH_INLINE_ALL

sluice_library(sluice_sink_runner
  SOURCES
    options/option_defaults.cc options/option_parser.cc options/option_rules.cc options/option_table.cc
    options/option_values.cc options/sink_settings.cc
    sources/csv_header.cc sources/csv_layout.cc sources/csv_row.cc sources/file_source.cc sources/file_source_checksums.cc
    sources/file_source_csv.cc sources/framing.cc sources/input_decoder.cc sources/taken_messages.cc sources/text_input.cc
    sources/topic_position.cc
    mapping/body_syntax.cc mapping/braced_names.cc mapping/form_body.cc mapping/json_text.cc mapping/not_json.cc
    mapping/task_template.cc mapping/table_column.cc mapping/template_checks.cc mapping/template_text.cc
    run/checkpoint_store.cc run/create_results.cc run/dead_letter_file.cc run/failure_policies.cc run/run_loop.cc
    run/progress.cc run/record_fate.cc run/run_metrics.cc run/run_state.cc
  DEPS sluice_env sluice_kafka_names sluice_postgres_url sluice_sink sluice_proto_messages nlohmann_json::nlohmann_json
    simdjson::simdjson sluice_yaml yaml-cpp Threads::Threads ZLIB::ZLIB)
target_include_directories(sluice_sink_runner PUBLIC "${PROJECT_SOURCE_DIR}/lib")
target_include_directories(sluice_sink_runner SYSTEM PRIVATE "${SLUICE_XXHASH_INCLUDE}")
if(SLUICE_SANITIZE)
  target_compile_definitions(sluice_sink_runner PRIVATE XXH_NO_INLINE_HINTS=1)  # -Og cannot follow them
endif()

sluice_test(sink_runner_test
  SOURCES
    options/option_defaults_test.cc options/option_parser_test.cc options/sink_settings_test.cc
    sources/file_source_csv_test.cc sources/file_source_drain_test.cc sources/file_source_test.cc sources/framing_test.cc
    sources/input_decoder_test.cc sources/key_wait_detector_test.cc sources/taken_messages_test.cc
    sources/topic_doubt_test.cc sources/topic_position_test.cc
    mapping/body_syntax_test.cc mapping/json_text_test.cc mapping/not_json_test.cc mapping/task_template_test.cc
    mapping/table_column_test.cc mapping/template_checks_test.cc
    run/checkpoint_store_test.cc run/create_results_test.cc run/dead_letter_file_test.cc run/failure_policies_test.cc
    run/run_loop_test.cc run/progress_test.cc run/run_metrics_test.cc run/run_state_test.cc
  DEPS sluice_sink_runner sluice_env_sim sluice_env_sync_watch)

if(NOT SLUICE_CORE_ONLY)
  sluice_library(sluice_task_sink  # the part with real clients
    SOURCES
    sources/kafka_source.cc sources/make_source.cc sources/subscription_client.cc sources/subscription_source.cc
    mapping/advice.cc
    run/dry_checks.cc run/eager_sink.cc run/failed_records.cc run/input_check.cc run/record_task.cc run/record_writer.cc
    run/sink_environment.cc run/task_sink.cc
    outbox/reader.cc outbox/relay.cc outbox/row_mapper.cc outbox/row_order.cc outbox/table.cc
    DEPS sluice_kafka sluice_postgres sluice_sink_runner sluice_sink_client sluice_sink_staged)
endif()
