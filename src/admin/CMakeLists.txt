# The admin API, with explanations and fault injection.
if(SLUICE_CORE_ONLY)
  return()
endif()

set(SLUICE_SPEAKS_API ON)
find_package(nlohmann_json REQUIRED)
set(openapi "${CMAKE_CURRENT_BINARY_DIR}/openapi.cc")
file(GLOB openapi_inputs "${PROJECT_SOURCE_DIR}/src/responses/*.h" "${PROJECT_SOURCE_DIR}/src/responses/*.py")
add_custom_command(
  OUTPUT "${openapi}"
  COMMAND "${Python3_EXECUTABLE}" -B "${PROJECT_SOURCE_DIR}/src/responses/openapi.py" "${openapi}" "${PROJECT_VERSION}"
  DEPENDS ${openapi_inputs}
  COMMENT "Deriving the OpenAPI document"
  VERBATIM)
sluice_library(sluice_admin
  SOURCES "${openapi}"
    cluster_api.cc cluster_recovery.cc dead_letter_groups.cc dead_letter_request.cc dead_letter_scan.cc dead_letters.cc delivery_guard.cc
    explain/ended_task.cc explain/failure.cc explain/message_waits.cc explain/messages.cc explain/queue.cc
    explain/queue_status.cc explain/stable_words.cc task_search.cc whoami.cc
    explain/task.cc faults/injector.cc faults/queue_faults.cc faults/rule.cc handlers.cc http_api.cc idle_check.cc
    idle_waits.cc issuer_api.cc json_response.cc overview.cc resource_history.cc resource_history_samples.cc routes.cc stats_scan.cc submit_all.cc task_list.cc virtual_time.cc
    explain/job.cc explain/key.cc explain/response.cc job_handlers.cc queue_handlers.cc
    explain/message_causes.cc explain/message_details.cc message_call.cc message_groups.cc message_handlers.cc
    message_reading.cc message_redrive.cc message_removal.cc message_selection.cc
    audit.cc bulk/redriven_entries.cc bulk/replay.cc bulk/select.cc bulk/waiting_tasks.cc history_handlers.cc task_selection.cc
    webhook_ids.cc
    id_search.cc keys/key_action.cc keys/key_action_request.cc keys/key_list.cc
    shard_api.cc shard_calls.cc shard_check.cc shard_keys.cc shard_merge.cc shard_wait.cc
  DEPS sluice_journal
    sluice_access sluice_api_pubsub sluice_config sluice_dispatch sluice_engine sluice_env sluice_front
    sluice_front_services sluice_listener sluice_telemetry nlohmann_json::nlohmann_json)

sluice_test(admin_test
  SOURCES
    explain/failure_test.cc explain/queue_status_test.cc failed_tasks_test.cc
    explain/messages_test.cc faults/injector_test.cc faults/queue_faults_test.cc http_api_test.cc idle_waits_test.cc
    issuer_api_test.cc overview_test.cc resource_history_test.cc routes_test.cc task_list_test.cc
    explain/response_test.cc
    message_calls_test.cc shard_merge_test.cc
    ${config_tests} ${responses_tests} ${telemetry_tests}
  DEPS sluice_admin sluice_front_testing
  DEFINITIONS SLUICE_SOURCE_DIR="${PROJECT_SOURCE_DIR}")
