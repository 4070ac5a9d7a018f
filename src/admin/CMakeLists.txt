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
    audit.cc delivery_guard.cc handlers.cc hidden_credentials.cc http_api.cc issuer_api.cc job_handlers.cc json_response.cc routes.cc
    scrape.cc steps.cc submit_all.cc virtual_time.cc whoami.cc
    bulk/failed_entries.cc bulk/replay.cc bulk/select.cc bulk/waiting_tasks.cc
    cluster/cluster_api.cc cluster/cluster_recovery.cc
    dead_letters/dead_letter_groups.cc dead_letters/dead_letter_request.cc dead_letters/dead_letter_scan.cc
    dead_letters/dead_letters.cc dead_letters/edited_redrive.cc dead_letters/request_edit.cc
    erasure/erasure_call.cc erasure/message_erasure.cc erasure/message_family.cc
    erasure/running_erasures.cc erasure/task_erasure.cc erasure/task_family.cc
    explain/brief.cc
    explain/ended_task.cc explain/failure.cc explain/job.cc explain/key.cc explain/message_causes.cc
    explain/message_details.cc explain/message_waits.cc explain/messages.cc explain/queue.cc explain/queue_status.cc
    explain/response.cc explain/stable_words.cc explain/task.cc
    faults/injector.cc faults/queue_faults.cc faults/rule.cc
    idle/idle_check.cc idle/idle_waits.cc idle/open_calls.cc idle/time_runs.cc
    keys/key_action.cc keys/key_action_request.cc keys/key_list.cc
    messages/message_call.cc messages/message_groups.cc messages/message_handlers.cc messages/message_reading.cc
    messages/message_redrive.cc messages/message_removal.cc messages/message_selection.cc
    overview/overview.cc overview/resource_history.cc overview/resource_history_samples.cc overview/stats_scan.cc
    shards/shard_api.cc shards/shard_calls.cc shards/shard_check.cc shards/shard_keys.cc shards/shard_merge.cc
    shards/shard_time_run.cc shards/shard_wait.cc
    tasks/history_handlers.cc tasks/id_search.cc tasks/loose_match.cc tasks/queue_handlers.cc tasks/queue_search.cc
    tasks/search_progress.cc tasks/search_text.cc tasks/task_list.cc tasks/task_search.cc tasks/task_selection.cc
    tasks/webhook_ids.cc
  DEPS sluice_journal
    sluice_access sluice_api_pubsub sluice_config sluice_dispatch sluice_engine sluice_env sluice_front
    sluice_front_services sluice_listener sluice_telemetry nlohmann_json::nlohmann_json)
# In a unity build, g++ takes our sources for headers, and warns of each coroutine whose variables have file-local types.
target_compile_options(sluice_admin PRIVATE $<$<CXX_COMPILER_ID:GNU>:-Wno-subobject-linkage>)

sluice_test(admin_test
  SOURCES
    http_api_test.cc issuer_api_test.cc routes_test.cc steps_test.cc
    dead_letters/failed_tasks_test.cc
    explain/failure_test.cc explain/messages_test.cc explain/queue_status_test.cc explain/response_test.cc
    faults/injector_test.cc faults/queue_faults_test.cc
    idle/idle_waits_test.cc
    messages/message_calls_test.cc
    overview/overview_test.cc overview/resource_history_test.cc
    shards/shard_merge_test.cc
    tasks/loose_match_test.cc tasks/queue_search_test.cc tasks/task_list_test.cc
    ${config_tests} ${responses_tests} ${telemetry_tests}
  DEPS sluice_admin sluice_front_testing
  DEFINITIONS SLUICE_SOURCE_DIR="${PROJECT_SOURCE_DIR}")
