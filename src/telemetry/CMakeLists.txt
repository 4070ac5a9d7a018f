# The server's log, metrics and history.
if(SLUICE_CORE_ONLY)
  return()
endif()

set(SLUICE_SPEAKS_API ON)
find_package(nlohmann_json REQUIRED)
sluice_library(sluice_telemetry
  SOURCES
    attempt_log.cc audit_log.cc compatibility_log.cc history.cc library_output.cc logging.cc metric_page.cc metric_table.cc
    metrics.cc output_queue.cc removal_log.cc rpc_recorder.cc warning_limiter.cc
  DEPS
    sluice_dispatch sluice_engine sluice_env sluice_front sluice_listener
    absl::flat_hash_map nlohmann_json::nlohmann_json)

# Linked into admin_test, to save a test program.
set(tests
  attempt_log_test.cc compatibility_log_test.cc history_test.cc logging_test.cc metrics_test.cc
  output_queue_test.cc removal_log_test.cc warning_limiter_test.cc)
list(TRANSFORM tests PREPEND "${CMAKE_CURRENT_SOURCE_DIR}/")
set(telemetry_tests ${tests} PARENT_SCOPE)
