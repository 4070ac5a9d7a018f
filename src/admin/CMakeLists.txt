# Above front and dispatch, so outside the build without gRPC and RocksDB.
if(SLUICE_CORE_ONLY)
  return()
endif()

set(SLUICE_SPEAKS_API ON)
find_package(nlohmann_json REQUIRED)
find_package(spdlog REQUIRED)
find_package(yaml-cpp REQUIRED)

sluice_library(sluice_admin
  SOURCES
    access_bindings.cc
    access_option_table.cc
    access_options.cc
    attempt_log.cc
    cluster_api.cc
    cluster_option_table.cc
    config.cc
    dead_letters.cc
    delivery_guard.cc
    dispatch_option_table.cc
    engine_call.cc
    explain.cc
    explain_messages.cc
    explain_queue.cc
    fault_rule.cc
    faults.cc
    history.cc
    http_api.cc
    issuer_api.cc
    json_response.cc
    key_text.cc
    limit_options.cc
    logging.cc
    message_waits.cc
    messaging_declarations.cc
    metric_page.cc
    metric_table.cc
    metrics.cc
    option_table.cc
    overview.cc
    queue_apply.cc
    queue_faults.cc
    queue_list.cc
    queue_settings.cc
    real_timer.cc
    resource_yaml.cc
    rpc_recorder.cc
    server_options.cc
    short_declarations.cc
    stats_scan.cc
    submit_all.cc
    task_list.cc
    value_text.cc
    virtual_time.cc
    warning_limiter.cc
    yaml_reader.cc
  DEPS
    sluice_access sluice_front sluice_front_cluster sluice_front_pubsub sluice_front_net sluice_dispatch sluice_engine
    nlohmann_json::nlohmann_json spdlog::spdlog yaml-cpp)

sluice_test(admin_test
  SOURCES
    access_bindings_test.cc
    attempt_log_test.cc
    config_test.cc
    explain_messages_test.cc
    faults_test.cc
    history_test.cc
    http_api_test.cc
    issuer_api_test.cc
    logging_test.cc
    messaging_declarations_test.cc
    metrics_test.cc
    option_table_test.cc
    overview_test.cc
    queue_apply_test.cc
    queue_faults_test.cc
    short_declarations_test.cc
    task_list_test.cc
    value_text_test.cc
    warning_limiter_test.cc
  DEPS sluice_admin sluice_front_testing
  DEFINITIONS SLUICE_SOURCE_DIR="${PROJECT_SOURCE_DIR}")
