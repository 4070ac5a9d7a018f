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

# Everything but main, so that tests can use it.
sluice_library(sluice_cli
  SOURCES
    admin_client.cc
    admin_listing.cc
    backup.cc
    client_token.cc
    cluster.cc
    shards.cc
    command_line.cc
    consume.cc
    consume_watch.cc
    dead_letter_choice.cc
    dead_letters.cc
    dead_message_store.cc
    dead_messages.cc
    display.cc
    explain.cc
    failure_flags.cc
    group_watchdog.cc
    input_data.cc
    input_lines.cc
    messages.cc
    program.cc
    program_check.cc
    queues.cc
    resources.cc
    run_report.cc
    serve.cc
    setting_flags.cc
    short_names.cc
    signals.cc
    sink.cc
    startup_message.cc
    status_line.cc
    subscriptions.cc
    suggestion.cc
    task_listing.cc
    tasks.cc
    token.cc
    token_file.cc
    topic_tail.cc
    topics.cc
    wait.cc
    work.cc
    work_command.cc
    work_delete.cc
    work_dispatch.cc
    work_dispatcher.cc
    work_events.cc
    work_queue.cc
    work_receive.cc
    work_report.cc
    work_run.cc
    "${commit_source}"
  DEPS
    sluice_server sluice_consumer sluice_task_sink
    sluice_workqueue_cloud
    sluice_workqueue_service
    CLI11::CLI11 CURL::libcurl)
target_include_directories(sluice_cli PUBLIC "${CMAKE_CURRENT_BINARY_DIR}/gen")
add_dependencies(sluice_cli sluice_commit)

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

sluice_test(cli_test
  SOURCES
    admin_client_test.cc client_token_test.cc dead_letter_choice_test.cc display_test.cc
    consume_watch_test.cc
    program_test.cc short_names_test.cc startup_message_test.cc suggestion_test.cc token_file_test.cc
  DEPS sluice_cli sluice_env_sim)

# Starts the real binary on ephemeral ports.
sluice_test(cli_smoke_test
  SOURCES smoke_test.cc
  DEPS sluice_cli
  DEFINITIONS SLUICE_BINARY="$<TARGET_FILE:sluice>"
  PROGRAMS sluice
  LABELS smoke)
