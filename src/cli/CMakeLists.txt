if(SLUICE_CORE_ONLY)
  return()
endif()

set(SLUICE_SPEAKS_API ON)
find_package(CLI11 REQUIRED)
configure_file(version.h.in "${CMAKE_CURRENT_BINARY_DIR}/gen/cli/version.h" @ONLY)

set(SLUICE_COMMIT "" CACHE STRING "The commit for `sluice version`; empty: that of the git repository")
set(commit_source "${CMAKE_CURRENT_BINARY_DIR}/gen/cli/commit.cc")
add_custom_target(sluice_commit
  COMMAND "${CMAKE_COMMAND}" -D "SOURCE=${PROJECT_SOURCE_DIR}" -D "OUTPUT=${commit_source}"
    -D "COMMIT=${SLUICE_COMMIT}" -P "${PROJECT_SOURCE_DIR}/cmake/WriteCommit.cmake"
  BYPRODUCTS "${commit_source}"
  VERBATIM)

# Everything but main, so that tests can use it. The modules share one target, because each further translation unit
# would compile CLI11 again. tools/tidy keeps them apart.
sluice_library(sluice_cli
  SOURCES
    command_line.cc literal_arguments.cc suggestion.cc
    common/client_token.cc common/display.cc common/flags.cc common/help_text.cc common/input_data.cc common/input_lines.cc common/output.cc
      common/admin_client.cc common/backlog_wait.cc common/project_hint.cc common/registry.cc common/server_url.cc common/short_names.cc common/signals.cc common/status_line.cc
      common/terminal.cc
    programs/background_work.cc programs/failure_flags.cc programs/group_watchdog.cc programs/program.cc programs/program_check.cc
      programs/run_report.cc programs/sessions.cc programs/stop_of_all.cc
    remote/backup.cc remote/cluster.cc remote/dead_letter_choice.cc remote/dead_letters.cc
      remote/dead_message_store.cc remote/dead_messages.cc remote/explain.cc remote/failure_text.cc remote/messages.cc
      remote/public_api.cc remote/queue_keys.cc remote/queues.cc remote/setting_flags.cc remote/shards.cc remote/subscriptions.cc
      remote/backlog_messages.cc remote/erase.cc remote/erasure_watch.cc
    remote/header_flags.cc remote/letter_edit_flags.cc remote/lost_settings.cc remote/queue_option_flags.cc remote/queue_progress.cc
      remote/body_flags.cc remote/keys.cc remote/selection_flags.cc remote/task_bulk.cc remote/task_history.cc
      remote/jobs.cc remote/moved_target.cc remote/task_listing.cc remote/tasks.cc remote/topic_tail.cc remote/topics.cc remote/wait.cc
    remote/transfer/call_retries.cc remote/transfer/export_admin.cc remote/transfer/queue_rules.cc
      remote/transfer/task_export.cc remote/transfer/task_fields.cc remote/transfer/task_import.cc
      remote/transfer/task_importer.cc remote/transfer/task_line.cc remote/transfer/task_service.cc
      remote/transfer/transfer_commands.cc
    consume/consume.cc consume/consume_watch.cc
    work/work.cc work/work_command.cc work/work_delete.cc work/work_dispatch.cc work/work_dispatcher.cc
      work/work_events.cc work/work_keys.cc work/work_receive.cc work/work_report.cc work/work_run.cc
    sink/dry_run.cc sink/sink.cc sink/sink_help.cc sink/status_server.cc
    serve/restore.cc serve/secret.cc serve/serve.cc serve/serve_help.cc serve/startup_message.cc serve/token.cc serve/token_file.cc
    "${commit_source}"
  DEPS
    sluice_server sluice_consumer sluice_task_sink
    sluice_workqueue_cloud
    sluice_workqueue_service
    CLI11::CLI11 CURL::libcurl)
# It changes with every commit.
set_source_files_properties("${commit_source}" PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON SKIP_PRECOMPILE_HEADERS ON)
target_include_directories(sluice_cli PUBLIC "${CMAKE_CURRENT_BINARY_DIR}/gen")
add_dependencies(sluice_cli sluice_commit)

set(SLUICE_SPEAKS_API OFF)
sluice_executable(sluice
  SOURCES main.cc libcurl_on_demand.cc
  DEPS sluice_cli)
set_target_properties(sluice PROPERTIES RUNTIME_OUTPUT_DIRECTORY "${PROJECT_BINARY_DIR}")
sluice_link_archives(sluice)
sluice_link_lean(sluice)
target_link_libraries(sluice PRIVATE ${CMAKE_DL_LIBS})
install(TARGETS sluice RUNTIME COMPONENT server)
# Packages bring the libraries along (packaging/bundle). With DT_RPATH, unlike DT_RUNPATH, the loader also finds
# there what the libraries need.
target_link_options(sluice PRIVATE -Wl,--disable-new-dtags)
# Packages copy the program from the build folder, so it must have its final path there. CMake would otherwise leave
# room for it by an empty entry, which the loader takes for the working directory.
set_target_properties(sluice PROPERTIES INSTALL_RPATH "$ORIGIN/../lib/sluice" BUILD_WITH_INSTALL_RPATH ON)

# Memory is taken on the threads of connections and given back on the lane's and the
# committer's, which glibc's allocator is slow at: a create costs about a tenth
# more CPU with it. Only the server; tests and sanitizers keep the usual one.
option(SLUICE_JEMALLOC "Link jemalloc into the server" ON)
if(SLUICE_JEMALLOC AND NOT SLUICE_SANITIZE)
  find_library(SLUICE_JEMALLOC_LIBRARY jemalloc REQUIRED)
  target_link_libraries(sluice PRIVATE "${SLUICE_JEMALLOC_LIBRARY}")
endif()

set(SLUICE_SPEAKS_API ON)
sluice_test(cli_test
  SOURCES
    common/backlog_wait_test.cc common/client_token_test.cc common/display_test.cc common/registry_test.cc common/server_url_test.cc common/short_names_test.cc
    consume/consume_test.cc consume/consume_watch_test.cc
    programs/program_test.cc programs/sessions_test.cc programs/stop_of_all_test.cc remote/dead_letter_choice_test.cc remote/failure_text_test.cc
    serve/startup_message_test.cc serve/token_file_test.cc suggestion_test.cc
  DEPS sluice_cli sluice_env_sim)

# Starts the real binary on ephemeral ports.
sluice_test(cli_smoke_test
  SOURCES smoke_test.cc
  DEPS sluice_cli
  DEFINITIONS SLUICE_BINARY="$<TARGET_FILE:sluice>"
  PROGRAMS sluice
  LABELS unit)
